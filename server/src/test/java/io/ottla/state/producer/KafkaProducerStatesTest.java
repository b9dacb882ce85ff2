package io.ottla.state.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.producer.SequenceCheckResult.Duplicate;
import io.ottla.state.producer.SequenceCheckResult.Expired;
import io.ottla.state.producer.SequenceCheckResult.Fenced;
import io.ottla.state.producer.SequenceCheckResult.Gap;
import io.ottla.state.producer.SequenceCheckResult.InOrder;
import io.ottla.state.producer.SequenceCheckResult.OldDuplicate;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * Checks that no batch is appended before its predecessor, and that a duplicate returns its
 * original offset.
 */
class KafkaProducerStatesTest {
  private static final int MAX_SEQUENCE = Integer.MAX_VALUE;

  private final UsageCounter usage = new UsageCounter(StateKind.KAFKA_PRODUCER_STATE);
  private KafkaProducerStates producers =
      new KafkaProducerStates(KafkaProducerStates.Snapshot.EMPTY, usage);
  private final ExpiredProducerIds expired = new ExpiredProducerIds();
  private long offset;

  @Test
  void rejectsBatchUntilItsPredecessorIsAppended() {
    assertThat(checkSequence(0, 10, 5)).isEqualTo(new Gap());

    append(0, 0, 10);
    append(0, 10, 5);

    assertThat(checkSequence(0, 15, 1)).isEqualTo(new InOrder());
  }

  @Test
  void detectsDuplicatesAndReturnsOffsetsOfRecentOnes() {
    for (int i = 0; i < 6; i++) {
      append(0, 10 * i, 10);
    }

    assertThat(checkSequence(0, 50, 10)).isEqualTo(new Duplicate(50));
    assertThat(checkSequence(0, 10, 10)).isEqualTo(new Duplicate(10));
    assertThat(checkSequence(0, 0, 10)).isEqualTo(new OldDuplicate());
    assertThat(checkSequence(0, 61, 1)).as("skips a sequence").isEqualTo(new Gap());
    assertThat(checkSequence(0, 55, 10))
        .as("partially overlaps the last batch")
        .isEqualTo(new Gap());
    assertThat(checkSequence(0, 52, 3))
        .as("already appended with different batch boundaries")
        .isEqualTo(new OldDuplicate());
  }

  @Test
  void higherEpochResetsSequenceAndFencesLowerEpoch() {
    append(3, 0, 10);

    assertThat(checkSequence(4, 10, 1)).isEqualTo(new Gap());
    append(4, 0, 1);

    assertThat(checkSequence(3, 10, 1)).isEqualTo(new Fenced());
    assertThat(checkSequence(3, 0, 10)).as("duplicate from an older epoch").isEqualTo(new Fenced());
    assertThat(checkSequence(4, 1, 1)).isEqualTo(new InOrder());
  }

  @Test
  void sequenceWrapsAroundAfterMaxValue() {
    append(0, 0, MAX_SEQUENCE);
    append(0, MAX_SEQUENCE, 1);
    assertThat(checkSequence(0, 0, 7)).isEqualTo(new InOrder());
    append(0, 0, 7);
    append(0, 7, MAX_SEQUENCE - 7);
    append(0, MAX_SEQUENCE, 3); // Wraps around to sequences 0 and 1.

    assertThat(checkSequence(0, MAX_SEQUENCE, 3)).isInstanceOf(Duplicate.class);
    assertThat(checkSequence(0, 2, 1)).isEqualTo(new InOrder());
  }

  /**
   * After the wraparound, the batch's sequences look old. Treating it as a duplicate would lose it.
   */
  @Test
  void outOfOrderBatchAfterWraparoundIsNotTreatedAsDuplicate() {
    append(0, 0, MAX_SEQUENCE - 9);

    assertThat(checkSequence(0, 0, 10)).isEqualTo(new Gap());
    append(0, MAX_SEQUENCE - 9, 10);
    assertThat(checkSequence(0, 0, 10)).isEqualTo(new InOrder());
  }

  @Test
  void rejectsExpiredProducerUntilItBumpsEpoch() {
    append(0, 0, 10);
    assertThat(producers.lastUsedMs(Optional.empty(), _ -> false)).containsExactly(0L);
    assertThat(producers.lastUsedMs(Optional.empty(), _ -> true)).as("in a transaction").isEmpty();

    expired.addKafka(producers.expireIdle(1, Optional.empty(), _ -> false));

    assertThat(usage.used()).isZero();
    assertThat(checkSequence(0, 10, 1)).isEqualTo(new Expired());
    append(1, 0, 1);
    assertThat(checkSequence(1, 1, 1)).isEqualTo(new InOrder());
  }

  @Test
  void oldestBatchOfUnknownProducerMayStartAtAnySequence() throws IOException {
    assertThat(producers.checkSequence(batch(0, 10, 5), true, expired.kafka()))
        .isEqualTo(new InOrder());
    producers.recordAppend(batch(0, 10, 5), Owner.ANONYMOUS, offset++, 0);
    append(0, 15, 1);
    restart("producer that started at a nonzero sequence");

    assertThat(checkSequence(0, 10, 5)).isEqualTo(new Duplicate(0));
    assertThat(checkSequence(0, 5, 5)).isEqualTo(new Gap());
    assertThat(producers.checkSequence(batch(0, 17, 1), true, expired.kafka()))
        .isEqualTo(new Gap());
    assertThat(producers.checkSequence(batch(1, 16, 1), true, expired.kafka()))
        .isEqualTo(new Gap());
    expired.addKafka(producers.expireIdle(Long.MAX_VALUE, Optional.empty(), _ -> false));
    assertThat(producers.checkSequence(batch(0, 15, 1), true, expired.kafka()))
        .isEqualTo(new Expired());
  }

  @Test
  void expiredProducerIdsUseBoundedMemory() throws IOException {
    for (long id = 0; id < 30_000; id += 3) {
      expired.addKafka(List.of(id));
    }

    assertThat(ProducerIdSet.CODEC.sizeBytes(expired.kafka())).isEqualTo(4 + 1_000 * 16);
    assertThat(expired.kafka().contains(29_997)).isTrue();
    assertThat(expired.kafka().contains(29_998)).isFalse();
    assertThat(expired.kafka().contains(1)).as("the oldest ranges are merged").isTrue();
  }

  @Test
  void recordingOutOfOrderBatchThrows() {
    append(0, 0, 10);

    for (BatchSequence outOfOrder : List.of(batch(0, 11, 1), batch(0, 0, 10), batch(1, 5, 1))) {
      assertThatThrownBy(() -> producers.recordAppend(outOfOrder, Owner.ANONYMOUS, 99, 99))
          .isInstanceOf(IllegalStateException.class);
    }
    assertThatThrownBy(() -> producers.recordAppend(batch(0, 10, 1), Owner.ANONYMOUS, 0, 99))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void rejectsInconsistentSnapshot() throws IOException {
    append(0, 0, 10);
    append(0, 10, 10);
    byte[] intact = serialize(producers.snapshot());
    int accepted = 0;
    int ownerBytes = Short.BYTES + Owner.ANONYMOUS.id().length();
    for (int bit = 32; bit < (intact.length - ownerBytes) * 8; bit++) {
      byte[] corrupt = intact.clone();
      corrupt[bit / 8] ^= (byte) (1 << bit % 8);
      try {
        KafkaProducerStates.Snapshot.CODEC.read(ByteBuffer.wrap(corrupt));
        accepted++;
      } catch (IOException e) {
        assertThat(e).isNotNull();
      }
    }
    assertThat(accepted)
        .as("undetected bit flips (ids, timestamps, offsets, first and last sequence)")
        .isLessThan(8 * 8 * 5);
  }

  /**
   * Reference model of one producer's state in a partition, with 64-bit sequences that never wrap
   * around.
   */
  private static final class ProducerModel {
    private record Batch(long from, long to, long offset) {}

    private int epoch;
    private final List<Batch> batches = new ArrayList<>();

    long nextSequence() {
      return batches.isEmpty() ? 0 : batches.getLast().to();
    }

    void add(Batch batch) {
      batches.add(batch);
      if (batches.size() > 2 * KafkaProducerState.MAX_BATCHES) {
        batches.removeFirst();
      }
    }

    void assertResult(
        SequenceCheckResult result,
        int batchEpoch,
        long from,
        long to,
        Supplier<String> description) {
      boolean isNext =
          batchEpoch == epoch ? from == nextSequence() : batchEpoch > epoch && from == 0;
      int firstRecent = Math.max(0, batches.size() - KafkaProducerState.MAX_BATCHES);
      boolean isRecent =
          batchEpoch == epoch
              && batches.subList(firstRecent, batches.size()).stream()
                  .anyMatch(batch -> batch.from() == from && batch.to() == to);
      assertThat(result instanceof InOrder).as(description).isEqualTo(isNext);
      assertThat(result instanceof Duplicate).as(description).isEqualTo(isRecent);
      assertThat(result instanceof Fenced).as(description).isEqualTo(batchEpoch < epoch);
      if (result instanceof Duplicate(long offset)) {
        assertThat(batches).as(description).contains(new Batch(from, to, offset));
      }
      if (result instanceof OldDuplicate) {
        assertThat(batchEpoch).as(description).isEqualTo(epoch);
        assertThat(to).as(description).isLessThanOrEqualTo(nextSequence());
      }
    }
  }

  /**
   * Checks random batches near the expected sequence, with frequent wraparounds and restarts from a
   * checkpoint. A batch that was never appended must never be reported as a duplicate.
   */
  @Test
  void sequenceChecksMatchModel() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    Map<Long, ProducerModel> models = new HashMap<>();
    for (int step = 0; step < 50_000; step++) {
      long id = random.nextInt(4);
      ProducerModel model = models.computeIfAbsent(id, _ -> new ProducerModel());
      int batchEpoch = model.epoch + (random.nextInt(50) == 0 ? random.nextInt(3) - 1 : 0);
      long nextSequence = model.nextSequence();
      int count = 1 + random.nextInt(random.nextInt(4) == 0 ? 1 << 28 : 9);
      long from = Math.max(0, nextSequence + (random.nextInt(3) - 1L) * random.nextInt(20));
      if (batchEpoch > model.epoch && random.nextBoolean()) {
        from = 0;
      } else if (!model.batches.isEmpty() && random.nextInt(3) == 0) {
        int batchesAgo = Math.min(model.batches.size(), 1 + random.nextInt(8));
        ProducerModel.Batch old = model.batches.get(model.batches.size() - batchesAgo);
        from = old.from();
        count = (int) (old.to() - from);
      }
      if (batchEpoch < 0 || nextSequence - from > 1 << 30) {
        continue;
      }
      BatchSequence batch = batch(id, batchEpoch, (int) (from & MAX_SEQUENCE), count);
      SequenceCheckResult result = producers.checkSequence(batch, false, expired.kafka());
      int currentStep = step;
      model.assertResult(
          result,
          batchEpoch,
          from,
          from + count,
          () -> "seed %d step %d: %s %s".formatted(seed, currentStep, batch, result));
      if (result instanceof InOrder) {
        producers.recordAppend(batch, Owner.ANONYMOUS, offset, step);
        if (batchEpoch > model.epoch) {
          model.epoch = batchEpoch;
          model.batches.clear();
        }
        model.add(new ProducerModel.Batch(from, from + count, offset));
        offset += count;
      }
      if (random.nextInt(500) == 0) {
        restart("seed %d step %d".formatted(seed, step));
      }
    }
    assertThat(models.values()).anyMatch(model -> model.nextSequence() > 3L * MAX_SEQUENCE);
  }

  private void restart(String description) throws IOException {
    byte[] saved = serialize(producers.snapshot());
    long heldBytes = usage.used();
    producers.release();
    assertThat(usage.used()).as(description).isZero();
    producers =
        new KafkaProducerStates(
            KafkaProducerStates.Snapshot.CODEC.read(ByteBuffer.wrap(saved)), usage);
    assertThat(usage.used()).as(description).isEqualTo(heldBytes);
    assertThat(serialize(producers.snapshot())).as(description).isEqualTo(saved);
  }

  private static byte[] serialize(KafkaProducerStates.Snapshot snapshot) {
    return KafkaProducerStates.Snapshot.CODEC.encode(snapshot);
  }

  private SequenceCheckResult checkSequence(int epoch, int baseSequence, int count) {
    return producers.checkSequence(batch(epoch, baseSequence, count), false, expired.kafka());
  }

  private void append(int epoch, int baseSequence, int count) {
    assertThat(checkSequence(epoch, baseSequence, count)).isEqualTo(new InOrder());
    producers.recordAppend(batch(epoch, baseSequence, count), Owner.ANONYMOUS, offset, offset);
    offset += count;
  }

  private static BatchSequence batch(int epoch, int baseSequence, int count) {
    return batch(7, epoch, baseSequence, count);
  }

  private static BatchSequence batch(long id, int epoch, int baseSequence, int count) {
    return new BatchSequence(
        id, (short) epoch, baseSequence, BatchSequence.increment(baseSequence, count - 1));
  }
}
