package io.ottla.storage.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.platform.memory.DecodingMemory;
import io.ottla.testkit.Seeds;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how large batches are divided, shared and waited for. */
@Isolated("uses the memory for decoding, which the process shares")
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

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  @Tag("merge")
  void batchThatExceedsTheBufferHasTheSamePartsAndIsNeverHeldAsAWhole(Compression compression)
      throws Exception {
    var random = new Random(1);
    var builder = new RecordBatchBuilder(compression);
    for (int i = 0; i < 600; i++) {
      var value = ByteBuffer.allocate(i % 200 == 70 ? 3 << 20 : 8 + random.nextInt(60_000));
      builder.append(2 * i + 1, 0, null, value.putLong(0, random.nextLong()), List.of());
    }
    RecordBatch batch = RecordBatch.wrap(builder.buildSparse(1300).putLong(0, 1000));
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    for (long offset : List.of(999L, 1141L, 1700L, 2190L, 2300L)) {
      long allocatedBefore = threads.getCurrentThreadAllocatedBytes();
      BatchPart.Content part = BatchSplitter.split(batch, offset, 10 << 20);

      assertThat(threads.getCurrentThreadAllocatedBytes() - allocatedBefore).isLessThan(18 << 20);
      assertThat(part).isEqualTo(batch.partAt(offset).content());
    }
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
  void readerOfALargeBatchWaitsInItsTurnUntilTheMemoryIsFree() throws Exception {
    RecordBatch small = RecordBatch.wrap(RawBatches.of(Compression.ZSTD, 3, 1_000_003, 0));
    RecordBatch large = RecordBatch.wrap(RawBatches.of(Compression.ZSTD, 5, 1_000_003, 0));
    FutureTask<BatchPart> retried;

    try (var _ = DecodingMemory.reserve(Long.MAX_VALUE)) {
      assertThat(start(() -> small.tryPartAt(0)).get().records()).hasSize(3);
      assertThatThrownBy(start(() -> large.tryPartAt(0))::get)
          .hasCauseInstanceOf(DecompressionBusyException.class);
      retried = start(() -> DecompressionBusyException.retry(() -> large.tryPartAt(4)));
      await().until(BatchSplitterTest::isMemoryAwaited);
    }

    assertThat(retried.get().records()).hasSize(1);
  }

  @Test
  void onlyALargeProducedBatchWaitsForTheMemoryOfReaders() throws Exception {
    var rules =
        new BatchValidator.Rules(false, 1 << 20, RecordBatch.MAX_BYTES, true, TimestampRange.ALL);
    ByteBuffer small = RawBatches.of(Compression.GZIP, 3, 1_000_004, 0);
    ByteBuffer large = RawBatches.of(Compression.GZIP, 5, 1_000_004, 0);
    FutureTask<BatchValidationResult> waiting;

    try (var _ = DecodingMemory.reserve(Long.MAX_VALUE)) {
      waiting = start(() -> BatchValidator.validate(large, rules));
      await().until(BatchSplitterTest::isMemoryAwaited);
      assertThat(BatchValidator.validate(small, rules))
          .isInstanceOf(BatchValidationResult.Valid.class);
    }

    assertThat(waiting.get()).isInstanceOf(BatchValidationResult.Valid.class);
  }

  /** The holder of the memory is a conversion that needs a processor to finish. */
  @Test
  void scansThatWaitForMemoryGiveUpTheirProcessors() throws Exception {
    RecordBatch large = RecordBatch.wrap(RawBatches.of(Compression.ZSTD, 5, 1_000_005, 0));
    int scanCount = Runtime.getRuntime().availableProcessors() + 1;
    var gotProcessor = new CountDownLatch(scanCount);
    List<FutureTask<BatchPart>> scans = new ArrayList<>();

    try (var _ = DecodingMemory.reserve(Long.MAX_VALUE)) {
      for (int i = 0; i < scanCount; i++) {
        scans.add(
            start(() -> {
              new FilterThrottle().beforeEvaluating(RecordBatch.MAX_BYTES);
              gotProcessor.countDown();
              return large.partAt(4);
            }));
      }
      await().until(() -> gotProcessor.getCount() == 0);
    }

    for (FutureTask<BatchPart> scan : scans) {
      assertThat(scan.get().records()).hasSize(1);
    }
  }

  private static boolean isMemoryAwaited() {
    try (var nothing = DecodingMemory.tryReserve(0)) {
      return nothing == null;
    }
  }

  private static <T> FutureTask<T> start(DecompressionBusyException.Read<T> read) {
    var task = new FutureTask<>(read::run);
    Thread.ofVirtual().start(task);
    return task;
  }
}
