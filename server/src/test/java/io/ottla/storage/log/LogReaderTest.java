package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.TimestampAndOffset;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogReaderTest {
  @TempDir private Path directory;

  @Test
  void readsBatchesIntoProvidedBuffer() throws IOException {
    try (PartitionLog log = createLog()) {
      for (int i = 0; i < 50; i++) {
        log.append(Logs.batch(i, "value " + i), 1, 1);
      }
      ByteBuffer buffer = ByteBuffer.allocateDirect(100_000);

      ReadResult result = log.reader().read(33, 500, bytes -> buffer.slice(70, bytes));

      ReadResult expected = log.read(33, 500);
      assertThat(result).isEqualTo(expected);
      assertThat(((ReadResult.Batches) result).bytes().isDirect()).isTrue();
    }
  }

  @Test
  void reportsRequiredSizeWhenTargetIsTooSmall() throws IOException {
    try (PartitionLog log = createLog()) {
      log.append(Logs.batch(1, "a".repeat(50_000)), 1, 1);
      List<Integer> requestedSizes = new ArrayList<>();
      ReadTarget smallTarget =
          bytes -> {
            requestedSizes.add(bytes);
            if (bytes > 20_000) {
              throw new ReadTarget.TargetFullException(bytes);
            }
            return ByteBuffer.allocate(bytes);
          };

      assertThatThrownBy(() -> log.reader().read(0, 1, smallTarget))
          .isInstanceOfSatisfying(
              ReadTarget.TargetFullException.class,
              e ->
                  assertThat(e.requiredBytes())
                      .isEqualTo((int) log.sizeBytes())
                      .isEqualTo(requestedSizes.getLast()));
    }
  }

  @Test
  void doesNotReadTheLargeBatchBeforeTheOffset() throws IOException {
    var instrumented = new InstrumentedDisk(new SystemDisk());
    var config = new LogConfig(1 << 20, 1_000, 4096);
    try (PartitionLog log =
        PartitionLog.create(instrumented.disk(), directory, config, new OpenFileCache(3))) {
      for (int i = 0; i < 6; i++) {
        log.append(Logs.batch(1, "a".repeat(50_000), "b".repeat(50_000)), 1, 1);
      }
      int batchBytes = (int) log.sizeBytes() / 6;

      // The first batch has no index entry, so the third is the first that follows one.
      for (long offset = 4; offset < log.endOffset(); offset++) {
        var read = (ReadResult.Batches) log.read(offset, batchBytes);

        assertThat(RecordBatches.iterate(read.bytes()))
            .extracting(RecordBatch::baseOffset)
            .containsExactly(offset - offset % 2);
        assertThat(instrumented.resetBytesRead()).isLessThan(batchBytes * 11L / 10);
      }
    }
  }

  @Test
  void estimatesSizeFromOffset() throws IOException {
    try (PartitionLog log = createLog()) {
      int batchBytes = Logs.batch(1, "0123456789").remaining();
      for (int i = 0; i < 300; i++) {
        log.append(Logs.batch(i, "0123456789"), 1, 1);
      }
      assertThat(log.segments().size()).isGreaterThan(3);
      log.advanceLogStartOffset(45);

      for (int offset = 45; offset < 300; offset++) {
        assertThat(log.reader().sizeBytesFrom(offset))
            .as("offset %d", offset)
            .isBetween((300L - offset) * batchBytes, (300L - offset) * batchBytes + 400);
      }
      assertThat(log.reader().sizeBytesFrom(44)).isZero();
      assertThat(log.reader().sizeBytesFrom(300)).isZero();
    }
  }

  @Test
  void maxTimestampIgnoresTrimmedRecords() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    try (PartitionLog log = createLog()) {
      assertThat(log.timestamps().findMaxTimestamp()).isEmpty();
      List<Long> timestamps = new ArrayList<>();
      while (timestamps.size() < 200) {
        RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
        for (int i = random.nextInt(5); i >= 0; i--) {
          timestamps.add((long) random.nextInt(1_000));
          builder.append(timestamps.getLast(), null, null, List.of());
        }
        log.append(builder.build(), 1, 1);
      }

      for (int startOffset = 0; startOffset < timestamps.size(); startOffset++) {
        log.advanceLogStartOffset(startOffset);
        assertThat(log.timestamps().findMaxTimestamp())
            .as("seed %d start %d", seed, startOffset)
            .isEqualTo(expectedMaxTimestamp(timestamps, startOffset));
      }
    }
  }

  private static Optional<TimestampAndOffset> expectedMaxTimestamp(
      List<Long> timestamps, int startOffset) {
    int maxIndex = startOffset;
    for (int i = startOffset; i < timestamps.size(); i++) {
      maxIndex = timestamps.get(i) > timestamps.get(maxIndex) ? i : maxIndex;
    }
    return Optional.of(new TimestampAndOffset(maxIndex, timestamps.get(maxIndex)));
  }

  private PartitionLog createLog() throws IOException {
    return PartitionLog.create(
        new SystemDisk(),
        directory.resolve("p-0"),
        new LogConfig(2_000, 1_000, 100),
        new OpenFileCache(3));
  }
}
