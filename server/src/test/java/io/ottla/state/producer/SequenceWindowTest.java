package io.ottla.state.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.security.authorization.Owner;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SequenceWindowTest {
  private static final Class<CorruptEntryException> CORRUPT = CorruptEntryException.class;

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);

  /**
   * Reference model: a sorted map that evicts its lowest sequence when it exceeds the window size.
   */
  private static final class Model {
    final TreeMap<Long, SequenceProgress> sequences = new TreeMap<>();
    long maxEvicted = SequenceWindow.NO_SEQUENCE;

    void put(long sequence, SequenceProgress progress) {
      sequences.put(sequence, progress);
      if (sequences.size() > SequenceWindow.MAX_SEQUENCES) {
        maxEvicted = sequences.pollFirstEntry().getKey();
      }
    }

    void keepLast(int count) {
      while (sequences.size() > count) {
        maxEvicted = sequences.pollFirstEntry().getKey();
      }
    }
  }

  @Test
  void retainsHighestSequencesRegardlessOfArrivalOrder() throws IOException {
    for (int run = 0; run < TestScale.of(3, 16); run++) {
      SequenceWindow window = new SequenceWindow(Owner.ANONYMOUS);
      Model model = new Model();
      long newest = 0;
      SequenceWindow.Snapshot snapshot = window.snapshot();
      byte[] snapshotBytes = serialize(snapshot);
      for (int step = 0; step < 4_000; step++) {
        newest += random.nextInt(3);
        long sequence = Math.max(0, newest - (random.nextInt(4) == 0 ? random.nextInt(1500) : 0));
        assertThat(window.isEvicted(sequence)).isEqualTo(sequence <= model.maxEvicted);
        if (sequence > model.maxEvicted) {
          SequenceProgress progress = random.nextBoolean() ? randomProgress() : singleEvent(step);
          window.put(sequence, progress);
          model.put(sequence, progress);
        }
        long lookupSequence = Math.max(0, newest - random.nextInt(2500));
        assertThat(window.find(lookupSequence))
            .as("seed %d sequence %d", seed, lookupSequence)
            .isEqualTo(model.sequences.get(lookupSequence));
        if (random.nextInt(300) == 0) {
          assertThat(serialize(snapshot)).as("seed %d", seed).isEqualTo(snapshotBytes);
          snapshot = window.snapshot();
          snapshotBytes = serialize(snapshot);
        }
        if (random.nextInt(1500) == 0) {
          int count = random.nextBoolean() ? random.nextInt(3) : random.nextInt(1100);
          window.keepLast(count);
          model.keepLast(count);
        }

        if (random.nextInt(700) == 0) {
          window = new SequenceWindow(deserialize(serialize(window.snapshot())));
        }
      }
    }
  }

  @Test
  void retainsExactlyLast1024Sequences() {
    SequenceWindow window = new SequenceWindow(Owner.ANONYMOUS);

    for (long sequence = 0; sequence < 10_000; sequence++) {
      window.put(sequence, randomProgress());
    }

    assertThat(window.isEvicted(10_000 - 1_024)).isFalse();
    assertThat(window.find(10_000 - 1_024)).isNotNull();
    assertThat(window.isEvicted(10_000 - 1_025)).isTrue();
    assertThat(window.find(10_000 - 1_025)).isNull();
  }

  @Test
  void evictedSequenceCannotBeReinserted() {
    SequenceWindow window = new SequenceWindow(Owner.ANONYMOUS);
    for (long sequence = 0; sequence < 2_000; sequence++) {
      window.put(sequence, randomProgress());
    }

    assertThatThrownBy(() -> window.put(3, randomProgress()))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void corruptSnapshotThrowsOnlyCorruptEntryOrEofException() throws IOException {
    SequenceWindow window = new SequenceWindow(Owner.ANONYMOUS);
    for (long sequence = 0; sequence < 300; sequence++) {
      window.put(sequence, singleEvent(sequence));
    }
    byte[] bytes = serialize(window.snapshot());
    int accepted = 0;
    for (int i = 0; i < 3_000; i++) {
      byte[] corrupt = bytes.clone();
      corrupt[random.nextInt(corrupt.length)] ^= (byte) (1 << random.nextInt(8));
      try {
        SequenceWindow.Snapshot restored =
            deserialize(
                random.nextBoolean() ? corrupt : Arrays.copyOf(corrupt, corrupt.length - 1));
        new SequenceWindow(restored).find(random.nextInt(300));
        accepted++;
      } catch (IOException e) {
        assertThat(e).as("seed %d", seed).isInstanceOf(CORRUPT);
      }
    }
    assertThat(accepted)
        .as("corrupt checksums and offsets are left to the file-level check")
        .isPositive();
  }

  @Test
  void blockBoundariesAreIndependentOfArrivalOrder() throws IOException {
    List<Long> sequences = new ArrayList<>();
    for (long sequence = 0; sequence < 1_000; sequence++) {
      sequences.add(sequence);
    }
    SequenceWindow inOrder = new SequenceWindow(Owner.ANONYMOUS);
    sequences.forEach(sequence -> inOrder.put(sequence, singleEvent(sequence)));
    Collections.shuffle(sequences, random);
    SequenceWindow shuffled = new SequenceWindow(Owner.ANONYMOUS);
    sequences.forEach(sequence -> shuffled.put(sequence, singleEvent(sequence)));

    assertThat(serialize(shuffled.snapshot()))
        .as("seed %d", seed)
        .isEqualTo(serialize(inOrder.snapshot()));
    SequenceWindow restored = new SequenceWindow(deserialize(serialize(inOrder.snapshot())));
    SequenceBlock[] blocks = inOrder.snapshot().blocks();
    assertThat(blocks.length).isGreaterThan(8);
    for (int i = 0; i < blocks.length; i++) {
      assertThat(shuffled.snapshot().blocks()[i]).isSameAs(blocks[i]);
      assertThat(restored.snapshot().blocks()[i]).isSameAs(blocks[i]);
    }
  }

  @Test
  void storesSingleEventSequencesCompactly() {
    SequenceWindow window = new SequenceWindow(Owner.ANONYMOUS);
    window.put(1_000_000, singleEvent(1_000_000));
    assertThat(window.sizeBytes()).isLessThan(250);

    for (long sequence = 1_000_001; sequence < 1_010_000; sequence++) {
      window.put(sequence, singleEvent(sequence));
    }

    assertThat(window.sizeBytes()).isLessThan(20_000);
  }

  @Test
  void memoryIsBoundedWhenNoSequenceEndsBlock() {
    SequenceWindow window = new SequenceWindow(Owner.ANONYMOUS);
    long sequence = 0;
    for (int i = 0; i < 5_000; i++) {
      do {
        sequence++;
      } while (endsBlock(sequence));
      window.put(sequence, singleEvent(sequence));
      assertThat(window.find(sequence)).isEqualTo(singleEvent(sequence));
    }

    assertThat(window.sizeBytes()).isLessThan(40_000);
  }

  @Test
  void updatingStreamProgressDoesNotReencodeOtherSequences() throws IOException {
    for (boolean atBlockEnd : new boolean[] {false, true}) {
      SequenceWindow window = new SequenceWindow(Owner.ANONYMOUS);
      long sequence = 0;
      for (int i = 0; i < 1_000 || endsBlock(sequence) != atBlockEnd; i++) {
        sequence++;
        if (!endsBlock(sequence) || i >= 1_000) {
          window.put(sequence, singleEvent(sequence));
        }
      }
      SequenceWindow.Snapshot snapshot = window.snapshot();
      byte[] snapshotBytes = serialize(snapshot);
      var threadBean = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

      long allocatedBefore = threadBean.getCurrentThreadAllocatedBytes();
      for (int batch = 0; batch < 1_000; batch++) {
        window.put(sequence, streamProgress(sequence, batch));
      }
      long allocatedBytes = threadBean.getCurrentThreadAllocatedBytes() - allocatedBefore;

      assertThat(allocatedBytes / 1_000).as("ends a block: %s", atBlockEnd).isLessThan(1_000);
      assertThat(window.find(sequence)).isEqualTo(streamProgress(sequence, 999));
      assertThat(window.find(sequence - 1)).isEqualTo(singleEvent(sequence - 1));
      assertThat(serialize(snapshot)).isEqualTo(snapshotBytes);
    }
  }

  private static boolean endsBlock(long sequence) {
    return (sequence * 0x9e3779b97f4a7c15L) >>> 58 == 0;
  }

  /**
   * Returns the progress of a stream after its first batch and {@code extraBatches} more, with ten
   * lines each.
   */
  private static SequenceProgress streamProgress(long sequence, int extraBatches) {
    long count = 10L * (1 + extraBatches);
    return new SequenceProgress(
        new Mark(count - 1, extraBatches * 0x9e3779b97f4a7c15L),
        2_000_000,
        2_000_000 + count - 1,
        count,
        1_700_000_000_000L + sequence,
        3);
  }

  @Test
  void storesExpiredProducerIdsAsRanges() throws IOException {
    ProducerIdSet expired = new ProducerIdSet();
    Set<Long> model = new HashSet<>();
    for (int i = 0; i < 2_000; i++) {
      long id = random.nextLong(3_000);
      expired.add(id);
      model.add(id);
    }
    byte[] bytes = ProducerIdSet.CODEC.encode(expired.copy());

    ProducerIdSet restored = ProducerIdSet.CODEC.decode(ByteBuffer.wrap(bytes));

    for (long id = -1; id < 3_001; id++) {
      assertThat(restored.contains(id)).as("seed %d id %d", seed, id).isEqualTo(model.contains(id));
    }
    for (long id = 0; id < 3_000; id++) {
      expired.add(id);
    }
    assertThat(ProducerIdSet.CODEC.sizeBytes(expired)).isEqualTo(Integer.BYTES + 2 * Long.BYTES);
  }

  /**
   * Returns the progress of a single-event request in a partition that other producers also write
   * to.
   */
  private static SequenceProgress singleEvent(long sequence) {
    long offset = 1_000_000 + sequence * 17;
    return new SequenceProgress(
        new Mark(0, sequence * 0x9e3779b97f4a7c15L),
        offset,
        offset,
        1,
        1_700_000_000_000L + sequence,
        3);
  }

  private SequenceProgress randomProgress() {
    return new SequenceProgress(
        new Mark(random.nextLong(), random.nextLong()),
        random.nextLong(),
        random.nextLong(),
        random.nextLong(),
        random.nextLong(),
        random.nextBoolean() ? 3 : random.nextInt());
  }

  private static byte[] serialize(SequenceWindow.Snapshot snapshot) {
    return SequenceWindow.Snapshot.CODEC.encode(snapshot);
  }

  private static SequenceWindow.Snapshot deserialize(byte[] bytes) throws IOException {
    return SequenceWindow.Snapshot.CODEC.read(ByteBuffer.wrap(bytes));
  }
}
