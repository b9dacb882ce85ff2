package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogTimestampsTest {
  @TempDir private Path directory;

  @Test
  void estimatedOffsetIsExactForEvenlySpacedTimestamps() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    try (PartitionLog log = createLog()) {
      long timeMs = 1_000;
      for (int i = 0; i < 100; i++) {
        timeMs += random.nextInt(50);
        log.append(evenlySpacedBatch(timeMs, 1 + random.nextInt(20)), 1, 1);
        timeMs += 100;
      }
      assertThat(log.segments().size()).isGreaterThan(2);

      for (boolean synced : new boolean[] {false, true}) {
        for (long time = 990; time <= timeMs; time += 1 + random.nextInt(20)) {
          assertThat(log.timestamps().estimateOffset(time))
              .as("seed %d time %d synced %s", seed, time, synced)
              .isEqualTo(Logs.offsetForTimestamp(log, time));
        }
        log.capture().flush();
      }
    }
  }

  @Test
  void firstTimestampIgnoresTrimmedRecords() throws IOException {
    try (PartitionLog log = createLog()) {
      assertThat(log.timestamps().firstTimestampMs(0)).isEmpty();
      for (int i = 0; i < 100; i++) {
        log.append(evenlySpacedBatch(1_000 + i, 1), 1, 1);
      }
      assertThat(log.timestamps().firstTimestampMs(0)).hasValue(1_000);
      assertThat(log.timestamps().firstTimestampMs(77)).hasValue(1_077);
      assertThat(log.timestamps().firstTimestampMs(1_000_000)).isEmpty();

      log.advanceLogStartOffset(77);

      assertThat(log.timestamps().firstTimestampMs(0)).hasValue(1_077);
      assertThat(log.timestamps().estimateOffset(0)).hasValue(77);
      assertThat(log.timestamps().estimateOffset(1_078)).hasValue(78);
      assertThat(log.timestamps().estimateOffset(1_100)).isEmpty();
    }
  }

  @Test
  void corruptBatchOnlyReducesEstimateAccuracy() throws IOException {
    try (PartitionLog log = createLog()) {
      for (int i = 0; i < 100; i++) {
        log.append(evenlySpacedBatch(1_000 + i, 1), 1, 1);
      }
      int segmentCount = log.segments().size();
      log.capture().flush();
      Path firstSegment = directory.resolve("p-0/00000000000000000000.log");
      try (DiskFile file = new SystemDisk().open(firstSegment, Disk.OpenMode.READ_WRITE)) {
        file.write(ByteBuffer.wrap(new byte[300]), 0);
      }

      assertThat(segmentCount).isGreaterThan(3);
      assertThat(log.timestamps().estimateOffset(1_001).orElseThrow())
          .isBetween(0L, log.segments().get(1).baseOffset());
      assertThat(log.timestamps().estimateOffset(1_099)).hasValue(99);
      assertThat(log.timestamps().firstTimestampMs(0)).isPresent();
    }
  }

  private PartitionLog createLog() throws IOException {
    return PartitionLog.create(
        new SystemDisk(),
        directory.resolve("p-0"),
        new LogConfig(2_000, 1_000, 100),
        new OpenFileCache(3));
  }

  /** Returns a batch whose records are 5 ms apart. */
  private static ByteBuffer evenlySpacedBatch(long timeMs, int recordCount) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.LZ4);
    for (int i = 0; i < recordCount; i++) {
      builder.append(timeMs + 5L * i, null, null, List.of());
    }
    return builder.build();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  void histogramCountsRecordsAfterTimestampInTheFuture(int recordsPerBatch) throws IOException {
    try (PartitionLog log = createLog()) {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
      for (int i = 0; i < 10; i++) {
        builder.append(i == 5 ? 4_102_444_800_000L : 1_000 + i, null, null, List.of());
        if (builder.recordCount() == recordsPerBatch) {
          log.append(builder.build(), 1, 1_010);
        }
      }

      assertThat(log.timestamps().histogram(List.of(1_000L, 1_005L, 1_010L), 100))
          .containsExactly(5L, 4L);
    }
  }

  @Test
  void histogramCountsUnevenTimestampsWithinABatch() throws IOException {
    long hourMs = 3_600_000;
    try (PartitionLog log = createLog()) {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
      for (long hour : List.of(0, 1, 4, 4, 4, 5, 5, 5, 5, 5)) {
        builder.append(hour * hourMs, null, null, List.of());
      }
      log.append(builder.build(), 1, 6 * hourMs);
      List<Long> hours = Stream.of(1, 2, 3, 4, 5, 6).map(hour -> hour * hourMs).toList();

      assertThat(log.timestamps().histogram(hours, 100)).containsExactly(1L, 0L, 0L, 3L, 5L);
    }
  }
}
