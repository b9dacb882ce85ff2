package io.ottla.storage.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how large batches are divided, shared and waited for. */
class BatchSplitterTest {
  @Test
  void partsCoverAllOffsetsOfACompactedBatch() throws Exception {
    var builder = new RecordBatchBuilder(Compression.ZSTD);
    for (int i = 1; i <= 9; i++) {
      builder.append(10 * i, 0, null, ByteBuffer.allocate(1_000_000), List.of());
    }
    RecordBatch batch = RecordBatch.wrap(builder.buildSparse(200).putLong(0, 1000));

    List<String> parts = new ArrayList<>();
    for (long offset = 1000; offset < 1200; offset = batch.partAt(offset).nextOffset()) {
      BatchPart part = batch.partAt(offset);
      parts.add(part.baseOffset() + "-" + part.nextOffset() + ":" + part.records().size());
    }

    assertThat(parts).containsExactly("1000-1050:4", "1050-1090:4", "1090-1200:1");
  }

  @Test
  void prefixOfAGzipBatchHasExactlyTheRecordsBelowItsEnd() {
    Seeds.tryEach(
        20,
        seed -> {
          var random = new Random(seed);
          var builder = new RecordBatchBuilder(Compression.GZIP);
          int delta = 0;
          for (int i = 0; i < 500; i++) {
            delta += 1 + random.nextInt(3);
            var value = ByteBuffer.allocate(random.nextInt(i % 100 == 0 ? 40_000 : 100));
            builder.append(delta, random.nextLong(1L << 40), null, value, List.of());
          }
          builder.append(delta + 1, 0, null, ByteBuffer.allocate(100), List.of());
          RecordBatch batch = RecordBatch.wrap(builder.buildSparse(delta + 2).putLong(0, 1000));
          List<StoredRecord> all = TestRecords.of(batch);

          for (long end : List.of(1001L, 1001L + random.nextInt(delta), batch.lastOffset())) {
            BatchPart prefix = batch.tryPartAt(1000, end);

            assertThat(prefix.nextOffset()).isEqualTo(end);
            assertThat(prefix.records())
                .isEqualTo(all.stream().filter(record -> record.offset() < end).toList());
          }
        });
  }

  @ParameterizedTest
  @CsvSource({"9, 1000001", "20000, 1"})
  void prefixThatExceedsAPartIsSplit(int recordCount, int valueBytes) throws Exception {
    RecordBatch batch =
        RecordBatch.wrap(RawBatches.of(Compression.GZIP, recordCount, valueBytes, 0));
    int endOffset = recordCount * 9 / 10;

    BatchPart part = DecompressionBusyException.retry(() -> batch.tryPartAt(0, endOffset));

    assertThat(part.nextOffset()).isLessThan(endOffset).isEqualTo(batch.partAt(0).nextOffset());
  }

  @Test
  void readersOfOneBatchShareItsParts() throws Exception {
    ByteBuffer bytes = RawBatches.of(Compression.ZSTD, 5, 1_000_001, 0);
    ByteBuffer copy = ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();

    byte[] first = RecordBatch.wrap(bytes).partAt(0).scanner().array();

    assertThat(RecordBatch.wrap(copy).partAt(0).scanner().array()).isSameAs(first);
  }

  @Test
  void batchWithTheChecksumOfAnotherDoesNotGetItsRecords() throws Exception {
    ByteBuffer foreign = RawBatches.of(Compression.ZSTD, 5, 1_000_002, 0);
    ByteBuffer own = RawBatches.of(Compression.ZSTD, 5, 1, 0);
    own.putInt(BatchFormat.CRC, foreign.getInt(BatchFormat.CRC));
    RecordBatch.wrap(foreign).partAt(0);

    assertThat(TestRecords.of(RecordBatch.wrap(own)))
        .extracting(StoredRecord::value)
        .containsOnly(ByteBuffer.wrap(new byte[] {' '}));
  }

  @Test
  void readerOfALargeBatchRetriesOnceTheSlotIsFree() throws Exception {
    RecordBatch small = RecordBatch.wrap(RawBatches.of(Compression.ZSTD, 3, 1_000_003, 0));
    RecordBatch large = RecordBatch.wrap(RawBatches.of(Compression.ZSTD, 5, 1_000_003, 0));
    ReentrantLock slot = BatchSplitter.slotOf(large);
    FutureTask<BatchPart> retried;

    slot.lock();
    try {
      assertThat(start(() -> small.tryPartAt(0)).get().records()).hasSize(3);
      assertThatThrownBy(start(() -> large.tryPartAt(0))::get)
          .hasCauseInstanceOf(DecompressionBusyException.class);
      retried = start(() -> DecompressionBusyException.retry(() -> large.tryPartAt(4)));
      await().until(slot::hasQueuedThreads);
    } finally {
      slot.unlock();
    }

    assertThat(retried.get().records()).hasSize(1);
  }

  private static FutureTask<BatchPart> start(DecompressionBusyException.Read<BatchPart> read) {
    var task = new FutureTask<>(read::run);
    Thread.ofVirtual().start(task);
    return task;
  }
}
