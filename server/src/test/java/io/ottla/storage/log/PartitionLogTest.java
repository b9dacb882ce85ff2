package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.storage.segment.TestOpenFiles;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartitionLogTest {
  private static final LogConfig SMALL_SEGMENTS = new LogConfig(400, 1000, 100);

  private final Disk disk = new SystemDisk();
  private final OpenFileCache openFiles = new OpenFileCache(2);
  @TempDir private Path tempDir;
  private Path directory;

  @BeforeEach
  void setUp() {
    directory = tempDir.resolve("liked-0");
  }

  @Test
  void readsAppendedRecordsAtTheirOffsets() throws IOException {
    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      assertThat(log.append(Logs.batch(5, "a", "b"), 3, 10)).isZero();
      assertThat(log.append(Logs.batch(6, "c"), 4, 11)).isEqualTo(2);

      assertThat(Logs.readAll(log, 1)).containsExactly("0=a", "1=b", "2=c");
      assertThat(Logs.readAll(log, 1 << 20)).containsExactly("0=a", "1=b", "2=c");
      assertThat(log.endOffset()).isEqualTo(3);
      assertThat(log.latestEpoch()).isEqualTo(4);
      RecordBatch secondBatch = firstBatch(log.read(2, 1));
      assertThat(secondBatch.baseOffset()).isEqualTo(2);
      assertThat(secondBatch.leaderEpoch()).isEqualTo(4);
    }
  }

  @Test
  void appendDoesNotModifyInputBuffer() throws IOException {
    ByteBuffer batch = Logs.batch(5, "a");
    ByteBuffer readOnly = batch.asReadOnlyBuffer();
    ByteBuffer before = ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();

    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      log.append(Logs.batch(5, "x"), 1, 1);
      log.append(readOnly, 1, 1);
    }

    assertThat(batch).isEqualTo(before);
    assertThat(readOnly.position()).isZero();
  }

  @Test
  void readReturnsCompleteBatchesUpToLimitButAtLeastOne() throws IOException {
    try (PartitionLog log = createLog(new LogConfig(1 << 20, 1000, 100))) {
      int batchBytes = Logs.batch(1, "a").remaining();
      for (int i = 0; i < 10; i++) {
        log.append(Logs.batch(1, "a"), 1, 1);
      }

      assertThat(bytes(log.read(4, 0)).remaining()).isEqualTo(batchBytes);
      assertThat(bytes(log.read(4, 3 * batchBytes)).remaining()).isEqualTo(3 * batchBytes);
      assertThat(bytes(log.read(4, 3 * batchBytes + 60)).remaining()).isEqualTo(3 * batchBytes);
      assertThat(firstBatch(log.read(4, 3 * batchBytes)).baseOffset()).isEqualTo(4);
      assertThat(bytes(log.read(8, Integer.MAX_VALUE)).remaining()).isEqualTo(2 * batchBytes);
    }
  }

  @Test
  void returnsOversizedBatchInFull() throws IOException {
    ByteBuffer largeBatch = Logs.batch(1, "x".repeat(300_000));
    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      log.append(Logs.batch(1, "a"), 1, 1);
      log.append(largeBatch, 1, 1);
      log.append(Logs.batch(1, "b"), 1, 1);

      assertThat(bytes(log.read(1, 1)).remaining()).isEqualTo(largeBatch.remaining());
      assertThat(Logs.readAll(log, 1000)).hasSize(3);
    }
  }

  @Test
  void readOutsideLogReturnsOutOfRange() throws IOException {
    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      log.append(Logs.batch(1, "a", "b", "c"), 1, 1);
      log.advanceLogStartOffset(1);

      assertThat(log.read(0, 100)).isEqualTo(new ReadResult.OutOfRange(1, 3));
      assertThat(log.read(4, 100)).isEqualTo(new ReadResult.OutOfRange(1, 3));
      assertThat(log.read(-1, 100)).isEqualTo(new ReadResult.OutOfRange(1, 3));
      assertThat(bytes(log.read(3, 100)).hasRemaining()).isFalse();
      assertThat(firstBatch(log.read(1, 100)).baseOffset()).isZero();
    }
  }

  @Test
  void rollsSegmentBySizeOrAge() throws IOException {
    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      log.append(Logs.batch(1, "x".repeat(150)), 1, 5_000);
      log.append(Logs.batch(1, "x".repeat(150)), 1, 5_100);
      log.append(Logs.batch(1, "small"), 1, 5_200);
      log.append(Logs.batch(1, "small"), 1, 6_099);
      log.append(Logs.batch(1, "small"), 1, 6_100);

      assertThat(log.segments()).extracting(SegmentSummary::baseOffset).containsExactly(0L, 1L, 4L);
      assertThat(log.segments())
          .extracting(SegmentSummary::lastAppendTimeMs)
          .containsExactly(5_000L, 6_099L, 6_100L);
      log.updateConfig(new LogConfig(1, 1000, 100));
      log.append(Logs.batch(1, "small"), 1, 6_100);
      assertThat(log.segments()).hasSize(4);
    }
  }

  @Test
  void findsOffsetForTimestampAcrossSegments() throws IOException {
    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      for (int i = 0; i < 60; i++) {
        RecordBatchBuilder builder = new RecordBatchBuilder(Compression.LZ4);
        builder.append(1000 + 10 * i, null, null, List.of());
        builder.append(1005 + 10 * i, null, null, List.of());
        log.append(builder.build(), 1, 1);
      }

      assertThat(log.segments().size()).isGreaterThan(5);
      for (int time = 990; time <= 1595; time++) {
        long expected = Math.max(0, (time - 1000 + 4) / 5);
        assertThat(Logs.offsetForTimestamp(log, time)).as("time %d", time).hasValue(expected);
      }
      assertThat(Logs.offsetForTimestamp(log, 1596)).isEqualTo(OptionalLong.empty());
      log.advanceLogStartOffset(31);
      assertThat(Logs.offsetForTimestamp(log, 0)).hasValue(31);
    }
  }

  @Test
  void findsFirstMatchingOffsetWithOutOfOrderTimestamps() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    List<Integer> timestamps = new ArrayList<>();
    try (PartitionLog log = createLog(new LogConfig(2_000, 1000, 100))) {
      for (int i = 0; i < 300; i++) {
        timestamps.add(random.nextInt(500));
        log.append(Logs.batch(timestamps.get(i), "v"), 1, 1);
      }
      log.capture().flush();

      for (int time = 0; time <= 500; time++) {
        int expected = -1;
        for (int i = timestamps.size() - 1; i >= 0; i--) {
          expected = timestamps.get(i) >= time ? i : expected;
        }
        assertThat(Logs.offsetForTimestamp(log, time).orElse(-1))
            .as("seed %d time %d", seed, time)
            .isEqualTo(expected);
      }
    }
  }

  @Test
  void keepsTrimmedFilesUntilNextCheckpointIsDurable() throws IOException {
    try (PartitionLog log = createLog(new LogConfig(1, 1000, 100))) {
      for (int i = 0; i < 5; i++) {
        log.append(Logs.batch(1, "v" + i), 1, 1);
      }
      LogCapture before = log.capture();
      before.flush();
      log.advanceLogStartOffset(3);
      LogCapture after = log.capture();
      after.flush();

      Logs.deleteObsoleteFiles(before);
      assertThat(logFiles()).hasSize(5);
      Logs.deleteObsoleteFiles(after);
      Logs.deleteObsoleteFiles(after);

      assertThat(logFiles()).containsExactly(segmentName(3), segmentName(4));
      assertThat(disk.list(directory)).hasSize(6);
      assertThat(Logs.readAll(log, 100)).containsExactly("3=v3", "4=v4");
      assertThat(log.sizeBytes()).isEqualTo(2L * Logs.batch(1, "v0").remaining());
    }
  }

  @Test
  void trimmingToEndOffsetLeavesEmptySegment() throws IOException {
    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      log.append(Logs.batch(1, "a", "b"), 7, 1);
      log.advanceLogStartOffset(2);
      LogCapture capture = log.capture();
      capture.flush();
      Logs.deleteObsoleteFiles(capture);

      assertThat(log.startOffset()).isEqualTo(2);
      assertThat(log.sizeBytes()).isZero();
      assertThat(logFiles()).containsExactly(segmentName(2));
      assertThat(log.latestEpoch()).isEqualTo(7);
      assertThat(log.append(Logs.batch(1, "c"), 7, 2)).isEqualTo(2);
      assertThatThrownBy(() -> log.advanceLogStartOffset(9))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void closedLogDeletesNoFiles() throws IOException {
    PartitionLog log = createLog(new LogConfig(1, 1000, 100));
    log.append(Logs.batch(1, "a"), 1, 1);
    log.append(Logs.batch(1, "b"), 1, 1);
    log.advanceLogStartOffset(1);
    LogCapture capture = log.capture();
    capture.flush();
    log.close();

    Logs.deleteObsoleteFiles(capture);

    assertThat(logFiles()).hasSize(2);
  }

  @Test
  void restoreRollsBackToCheckpoint() throws IOException {
    LogCheckpoint checkpoint;
    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      for (int i = 0; i < 20; i++) {
        log.append(Logs.batch(i, "v" + i), i / 5, i);
      }
      log.advanceLogStartOffset(3);
      LogCapture capture = log.capture();
      capture.flush();
      checkpoint = roundTrip(capture.checkpoint());
      for (int i = 20; i < 50; i++) {
        log.append(Logs.batch(i, "v" + i), 9, i);
      }
    }
    Files.writeString(directory.resolve("partition.metadata"), "kept");

    try (PartitionLog log =
        PartitionLog.restore(disk, directory, SMALL_SEGMENTS, openFiles, checkpoint)) {
      assertThat(log.startOffset()).isEqualTo(3);
      assertThat(log.endOffset()).isEqualTo(20);
      assertThat(log.latestEpoch()).isEqualTo(3);
      assertThat(Logs.readAll(log, 200)).hasSize(17).startsWith("3=v3").endsWith("19=v19");
      assertThat(log.capture().checkpoint()).isEqualTo(checkpoint);
      assertThat(log.append(Logs.batch(1, "again"), 4, 1)).isEqualTo(20);
    }
    assertThat(directory.resolve("partition.metadata")).hasContent("kept");
  }

  @Test
  void truncatedOrMissingFileFailsOnlyReadsOfLostBatches() throws IOException {
    LogCheckpoint checkpoint;
    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      log.append(Logs.batch(1, "a"), 1, 1);
      log.append(Logs.batch(2, "b"), 1, 2);
      checkpoint = log.capture().checkpoint();
    }
    Path file = directory.resolve(segmentName(0));
    byte[] bytes = Files.readAllBytes(file);
    Files.write(file, java.util.Arrays.copyOf(bytes, bytes.length - 3));

    try (PartitionLog log =
        PartitionLog.restore(disk, directory, SMALL_SEGMENTS, openFiles, checkpoint)) {
      assertThat(log.read(0, 1)).isInstanceOf(ReadResult.Batches.class);
      assertThatThrownBy(() -> log.read(1, 1))
          .isInstanceOf(CorruptBatchException.class)
          .hasMessageContaining(file.getParent().getFileName() + "/" + file.getFileName());
      assertThat(log.append(Logs.batch(3, "c"), 1, 3)).isEqualTo(2);
      assertThat(log.read(2, 1)).isInstanceOf(ReadResult.Batches.class);
    }
    Files.delete(file);
    try (PartitionLog log =
        PartitionLog.restore(disk, directory, SMALL_SEGMENTS, openFiles, checkpoint)) {
      assertThatThrownBy(() -> log.read(0, 1)).isInstanceOf(CorruptBatchException.class);
      assertThat(log.append(Logs.batch(3, "c"), 1, 3)).isEqualTo(2);
      assertThat(log.read(2, 1)).isInstanceOf(ReadResult.Batches.class);
    }
  }

  @Test
  void createDeletesExistingSegments() throws IOException {
    try (PartitionLog log = createLog(new LogConfig(1, 1000, 100))) {
      log.append(Logs.batch(1, "a"), 1, 1);
      log.append(Logs.batch(1, "b"), 1, 1);
      log.capture().flush();
    }

    try (PartitionLog log = createLog(SMALL_SEGMENTS)) {
      assertThat(log.endOffset()).isZero();
      assertThat(disk.list(directory)).containsExactly(directory.resolve(segmentName(0)));
    }
  }

  @Test
  void limitsOpenFilesRegardlessOfSegmentCount() throws IOException {
    try (PartitionLog log = createLog(new LogConfig(1, 1000, 100))) {
      for (int i = 0; i < 40; i++) {
        log.append(Logs.batch(1, "v" + i), 1, 1);
      }

      assertThat(Logs.readAll(log, 10)).hasSize(40);

      assertThat(TestOpenFiles.openCount(openFiles)).isLessThanOrEqualTo(2);
    }
    assertThat(TestOpenFiles.openCount(openFiles)).isZero();
  }

  private PartitionLog createLog(LogConfig config) throws IOException {
    return PartitionLog.create(disk, directory, config, openFiles);
  }

  private List<String> logFiles() throws IOException {
    return List.copyOf(Logs.readFiles(disk, directory, ".log").keySet());
  }

  private static String segmentName(long baseOffset) {
    return SegmentNames.stem(baseOffset, 0) + SegmentNames.LOG_SUFFIX;
  }

  private static ByteBuffer bytes(ReadResult result) {
    return ((ReadResult.Batches) result).bytes();
  }

  private static RecordBatch firstBatch(ReadResult result) {
    return RecordBatches.iterate(bytes(result)).iterator().next();
  }

  private static LogCheckpoint roundTrip(LogCheckpoint checkpoint) throws IOException {
    return LogCheckpointTest.CODEC.decode(
        ByteBuffer.wrap(LogCheckpointTest.CODEC.encode(checkpoint)));
  }
}
