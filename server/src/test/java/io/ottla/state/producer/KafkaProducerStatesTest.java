package io.ottla.state.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.state.producer.SequenceCheckResult.AppendedBefore;
import io.ottla.state.producer.SequenceCheckResult.Fenced;
import io.ottla.state.producer.SequenceCheckResult.Forgotten;
import io.ottla.state.producer.SequenceCheckResult.Gap;
import io.ottla.state.producer.SequenceCheckResult.Next;
import io.ottla.state.producer.SequenceCheckResult.Repeated;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class KafkaProducerStatesTest {
  private static final int MAX = Integer.MAX_VALUE;

  private final ProducerMemory memory = ProducerMemory.unlimited();
  private final ProducerMemory.StoreMemory share = memory.open();
  private KafkaProducerStates producers =
      new KafkaProducerStates(KafkaProducerStates.Snapshot.EMPTY, share);
  private final ForgottenProducers forgotten = new ForgottenProducers();
  private long offset;

  @Test
  void aBatchBeforeItsPredecessorIsRefusedAndThenInItsTurnAppended() {
    assertThat(judge(0, 10, 5)).isEqualTo(new Gap());

    append(0, 0, 10);
    append(0, 10, 5);

    assertThat(judge(0, 15, 1)).isEqualTo(new Next());
  }

  @Test
  void aRepetitionGetsItsOffsetAgainAndAnOlderOneIsKnown() {
    for (int i = 0; i < 6; i++) {
      append(0, 10 * i, 10);
    }

    assertThat(judge(0, 50, 10)).isEqualTo(new Repeated(50));
    assertThat(judge(0, 10, 10)).isEqualTo(new Repeated(10));
    assertThat(judge(0, 0, 10)).isEqualTo(new AppendedBefore());
    assertThat(judge(0, 61, 1)).as("a gap").isEqualTo(new Gap());
    assertThat(judge(0, 55, 10)).as("half there").isEqualTo(new Gap());
    assertThat(judge(0, 52, 3)).as("there in other batches").isEqualTo(new AppendedBefore());
  }

  @Test
  void aHigherEpochBeginsAgainAndFencesTheLowerOne() {
    append(3, 0, 10);

    assertThat(judge(4, 10, 1)).isEqualTo(new Gap());
    append(4, 0, 1);

    assertThat(judge(3, 10, 1)).isEqualTo(new Fenced());
    assertThat(judge(3, 0, 10)).as("no repetition of another epoch").isEqualTo(new Fenced());
    assertThat(judge(4, 1, 1)).isEqualTo(new Next());
  }

  @Test
  void sequencesBeginAgainBehindTheLargestNumber() {
    append(0, 0, MAX);
    append(0, MAX, 1);
    assertThat(judge(0, 0, 7)).isEqualTo(new Next());
    append(0, 0, 7);
    append(0, 7, MAX - 7);
    append(0, MAX, 3); // the numbers MAX, 0 and 1

    assertThat(judge(0, MAX, 3)).isInstanceOf(Repeated.class);
    assertThat(judge(0, 2, 1)).isEqualTo(new Next());
  }

  /** By its numbers the batch looks old, and to call it appended would lose it. */
  @Test
  void aBatchBehindTheLargestNumberIsNotTakenForAnOldOne() {
    append(0, 0, MAX - 9);

    assertThat(judge(0, 0, 10)).isEqualTo(new Gap());
    append(0, MAX - 9, 10);
    assertThat(judge(0, 0, 10)).isEqualTo(new Next());
  }

  @Test
  void aForgottenProducerIsToldSoAndBeginsANewEpoch() {
    append(0, 0, 10);
    assertThat(producers.hasIdle(0)).isFalse();
    assertThat(producers.hasIdle(1)).isTrue();

    forgotten.addKafka(producers.forgetIdle(1));

    assertThat(memory.heldBytes()).isZero();
    assertThat(judge(0, 10, 1)).isEqualTo(new Forgotten());
    append(1, 0, 1);
    assertThat(judge(1, 1, 1)).isEqualTo(new Next());
  }

  @Test
  void theOldestBatchOfAStrangerBeginsAnywhereAndNothingBeforeItIsCalledAppended()
      throws IOException {
    assertThat(producers.judge(batch(0, 10, 5), true, forgotten.kafka())).isEqualTo(new Next());
    producers.appended(batch(0, 10, 5), offset++, 0);
    append(0, 15, 1);
    restart("after a beginning in the middle");

    assertThat(judge(0, 10, 5)).isEqualTo(new Repeated(0));
    assertThat(judge(0, 5, 5)).isEqualTo(new Gap());
    assertThat(producers.judge(batch(0, 17, 1), true, forgotten.kafka())).isEqualTo(new Gap());
    assertThat(producers.judge(batch(1, 16, 1), true, forgotten.kafka())).isEqualTo(new Gap());
    forgotten.addKafka(producers.forgetIdle(Long.MAX_VALUE));
    assertThat(producers.judge(batch(0, 15, 1), true, forgotten.kafka()))
        .isEqualTo(new Forgotten());
  }

  @Test
  void forgottenIdsTakeLimitedMemory() throws IOException {
    for (long id = 0; id < 30_000; id += 3) {
      forgotten.addKafka(List.of(id));
    }

    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    forgotten.kafka().writeTo(new DataOutputStream(bytes));
    assertThat(bytes.size()).isEqualTo(4 + 1_000 * 16);
    assertThat(forgotten.kafka().contains(29_997)).isTrue();
    assertThat(forgotten.kafka().contains(29_998)).isFalse();
    assertThat(forgotten.kafka().contains(1)).as("between two of the oldest").isTrue();
  }

  @Test
  void aBatchOutOfItsOrderIsNeverRecorded() {
    append(0, 0, 10);

    for (BatchSequence wrong : List.of(batch(0, 11, 1), batch(0, 0, 10), batch(1, 5, 1))) {
      assertThatThrownBy(() -> producers.appended(wrong, 99, 99))
          .isInstanceOf(IllegalStateException.class);
    }
    assertThatThrownBy(() -> producers.appended(batch(0, 10, 1), 0, 99))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void damagedStatesAreRefused() throws IOException {
    append(0, 0, 10);
    append(0, 10, 10);
    byte[] good = bytes(producers.snapshot());
    int accepted = 0;
    for (int bit = 32; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << bit % 8);
      try {
        KafkaProducerStates.Snapshot.readFrom(new DataInputStream(new ByteArrayInputStream(bad)));
        accepted++;
      } catch (IOException e) {
        assertThat(e).isNotNull();
      }
    }
    assertThat(accepted).as("ids, times, offsets and outer sequences").isLessThan(8 * 8 * 5);
  }

  /** What a partition has of one producer, with numbers that never begin again. */
  private static final class Truth {
    private record Batch(long from, long to, long offset) {}

    private int epoch;
    private final List<Batch> batches = new ArrayList<>();

    long next() {
      return batches.isEmpty() ? 0 : batches.getLast().to();
    }

    void add(Batch batch) {
      batches.add(batch);
      if (batches.size() > 2 * KafkaProducerState.BATCHES) {
        batches.removeFirst();
      }
    }

    void check(SequenceCheckResult verdict, int asked, long from, long to, Supplier<String> hint) {
      boolean isNext = asked == epoch ? from == next() : asked > epoch && from == 0;
      int recent = Math.max(0, batches.size() - KafkaProducerState.BATCHES);
      boolean isRecent =
          asked == epoch
              && batches.subList(recent, batches.size()).stream()
                  .anyMatch(batch -> batch.from() == from && batch.to() == to);
      assertThat(verdict instanceof Next).as(hint).isEqualTo(isNext);
      assertThat(verdict instanceof Repeated).as(hint).isEqualTo(isRecent);
      assertThat(verdict instanceof Fenced).as(hint).isEqualTo(asked < epoch);
      if (verdict instanceof Repeated(long offset)) {
        assertThat(batches).as(hint).contains(new Batch(from, to, offset));
      }
      if (verdict instanceof AppendedBefore) {
        assertThat(asked).as(hint).isEqualTo(epoch);
        assertThat(to).as(hint).isLessThanOrEqualTo(next());
      }
    }
  }

  /**
   * Random batches near the right one, with sequences that often begin again, and checkpoints. No
   * record is ever called appended that is not.
   */
  @Test
  void aVerdictIsAlwaysTrue() throws IOException {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    Map<Long, Truth> truths = new HashMap<>();
    for (int step = 0; step < 50_000; step++) {
      long id = random.nextInt(4);
      Truth truth = truths.computeIfAbsent(id, _ -> new Truth());
      int asked = truth.epoch + (random.nextInt(50) == 0 ? random.nextInt(3) - 1 : 0);
      long next = truth.next();
      int count = 1 + random.nextInt(random.nextInt(4) == 0 ? 1 << 28 : 9);
      long from = Math.max(0, next + (random.nextInt(3) - 1L) * random.nextInt(20));
      if (asked > truth.epoch && random.nextBoolean()) {
        from = 0;
      } else if (!truth.batches.isEmpty() && random.nextInt(3) == 0) {
        int back = Math.min(truth.batches.size(), 1 + random.nextInt(8));
        Truth.Batch old = truth.batches.get(truth.batches.size() - back);
        from = old.from();
        count = (int) (old.to() - from);
      }
      if (asked < 0 || next - from > 1 << 30) {
        continue;
      }
      BatchSequence batch = batch(id, asked, (int) (from & MAX), count);
      SequenceCheckResult verdict = producers.judge(batch, false, forgotten.kafka());
      int at = step;
      truth.check(
          verdict,
          asked,
          from,
          from + count,
          () -> "seed %d step %d: %s %s".formatted(seed, at, batch, verdict));
      if (verdict instanceof Next) {
        producers.appended(batch, offset, step);
        if (asked > truth.epoch) {
          truth.epoch = asked;
          truth.batches.clear();
        }
        truth.add(new Truth.Batch(from, from + count, offset));
        offset += count;
      }
      if (random.nextInt(500) == 0) {
        restart("seed %d step %d".formatted(seed, step));
      }
    }
    assertThat(truths.values()).anyMatch(truth -> truth.next() > 3L * MAX);
  }

  private void restart(String hint) throws IOException {
    byte[] saved = bytes(producers.snapshot());
    long held = memory.heldBytes();
    producers.release();
    assertThat(memory.heldBytes()).as(hint).isZero();
    producers =
        new KafkaProducerStates(
            KafkaProducerStates.Snapshot.readFrom(
                new DataInputStream(new ByteArrayInputStream(saved))),
            share);
    assertThat(memory.heldBytes()).as(hint).isEqualTo(held);
    assertThat(bytes(producers.snapshot())).as(hint).isEqualTo(saved);
  }

  private static byte[] bytes(KafkaProducerStates.Snapshot snapshot) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    snapshot.writeTo(new DataOutputStream(bytes));
    return bytes.toByteArray();
  }

  private SequenceCheckResult judge(int epoch, int first, int count) {
    return producers.judge(batch(epoch, first, count), false, forgotten.kafka());
  }

  private void append(int epoch, int first, int count) {
    assertThat(judge(epoch, first, count)).isEqualTo(new Next());
    producers.appended(batch(epoch, first, count), offset, offset);
    offset += count;
  }

  private static BatchSequence batch(int epoch, int first, int count) {
    return batch(7, epoch, first, count);
  }

  private static BatchSequence batch(long id, int epoch, int first, int count) {
    return new BatchSequence(id, (short) epoch, first, BatchSequence.after(first, count - 1));
  }
}
