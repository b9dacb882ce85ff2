package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RawBatches;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

/** Tests the output of a single compaction, and that it does not affect other segments. */
class CompactionTest {
  private static final LogConfig CONFIG = new LogConfig(500, 1_000_000, 90);

  private final Disk disk = new SimulatedDisk();
  private final Path directory = Path.of("/broker/liked-0");

  @Test
  void mergesSmallBatchesAndPreservesOffsets() throws IOException {
    try (PartitionLog log = createLog(20)) {
      int closedSegments = log.segments().size() - 1;
      long nextOffset = log.segments().getLast().baseOffset();
      assertThat(closedSegments).isGreaterThan(2);

      assertThat(compact(log, closedSegments, offset -> offset % 3 == 0)).isTrue();

      SegmentSummary compacted = log.segments().getFirst();
      assertThat(log.segments()).hasSize(2);
      assertThat(compacted.baseOffset()).isZero();
      assertThat(compacted.compactions()).isEqualTo(1);
      assertThat(compacted.firstAppendTimeMs()).isZero();
      assertThat(compacted.lastAppendTimeMs()).isEqualTo(nextOffset - 1);
      assertThat(compacted.maxTimestampMs()).isEqualTo(10 * ((nextOffset - 1) / 3 * 3));
      List<RecordBatch> batches = readBatches(log);
      assertThat(batches.getFirst().recordCount()).isEqualTo((int) (nextOffset + 2) / 3);
      assertThat(batches.getFirst().nextOffset()).isEqualTo(nextOffset);
      assertThat(Logs.readAll(log, 100)).contains("0=value-0", "3=value-3").endsWith("19=value-19");
      assertThat(Logs.readAll(log, 100)).doesNotContain("1=value-1");
    }
  }

  @Test
  void recordsOfForgottenEpochsAreReadAndCompacted() throws IOException {
    int epochs = 3 * LeaderEpochCache.MAX_EPOCHS;
    try (PartitionLog log = PartitionLog.create(disk, directory, CONFIG, new OpenFileCache(3))) {
      for (int epoch = 1; epoch <= epochs; epoch++) {
        log.append(Logs.batch(epoch, "value-" + epoch), epoch, 0);
      }
      assertThat(log.epochs().epochs()).hasSize(LeaderEpochCache.MAX_EPOCHS);
      assertThat(log.epochs().endOffsetFor(5, log.endOffset()).endOffset())
          .as("no truncation is reported")
          .isGreaterThanOrEqualTo(5);
      List<String> values = Logs.readAll(log, 100);
      assertThat(values).hasSize(epochs);

      assertThat(compact(log, 3, _ -> true)).isTrue();
      log.append(Logs.batch(0, "last"), epochs + 1, 0);

      assertThat(Logs.readAll(log, 100).subList(0, epochs)).isEqualTo(values);
    }
  }

  @Test
  void preservesLogAppendTimestamps() throws IOException {
    try (PartitionLog log = PartitionLog.create(disk, directory, CONFIG, new OpenFileCache(3))) {
      for (int i = 0; i < 20; i++) {
        ByteBuffer batch = Logs.batch(i, "value-" + i);
        log.append(i == 2 || i == 3 ? batch : BatchPatch.withLogAppendTime(batch, 1_000 + i), 0, i);
      }

      compact(log, 1, offset -> offset > 0 && offset < 5);

      List<RecordBatch> remaining = readBatches(log).subList(0, 3);
      assertThat(remaining)
          .extracting(RecordBatch::logAppendTimeMs)
          .containsExactly(1_001L, RecordBatch.NO_LOG_APPEND_TIME, 1_004L);
      assertThat(remaining).extracting(RecordBatch::recordCount).containsExactly(1, 2, 1);
      assertThat(Logs.offsetForTimestamp(log, 1_002)).hasValue(4);
    }
  }

  @Test
  void removingAllRecordsLeavesOneEmptyBatchPerEpoch() throws IOException {
    try (PartitionLog log = PartitionLog.create(disk, directory, CONFIG, new OpenFileCache(3))) {
      for (int i = 0; i < 20; i++) {
        log.append(Logs.batch(10L * i, "value-" + i), i / 4, i);
      }
      int closedSegments = log.segments().size() - 1;
      long nextOffset = log.segments().getLast().baseOffset();

      compact(log, closedSegments, offset -> false);

      assertThat(log.segments().getFirst().maxTimestampMs()).isEqualTo(-1);
      List<RecordBatch> batches = readBatches(log);
      for (int i = 0; batches.get(i).nextOffset() <= nextOffset; i++) {
        assertThat(batches.get(i).recordCount()).isZero();
        assertThat(batches.get(i).baseOffset()).isEqualTo(4L * i);
        assertThat(batches.get(i).leaderEpoch()).isEqualTo(i);
        assertThat(TestRecords.of(batches.get(i))).isEmpty();
      }
      assertThat(Logs.offsetForTimestamp(log, 0)).hasValue(nextOffset);
      assertThat(Logs.readAll(log, 1000)).hasSize((int) (20 - nextOffset));
    }
  }

  @Test
  void limitsMergedBatchSizeAndCopiesFullyRetainedLargeBatch() throws IOException {
    LogConfig largeSegments = new LogConfig(1 << 20, 1_000_000, 4096);
    ByteBuffer largeBatch = Logs.batch(7, "x".repeat(SegmentRewriter.MIN_COPY_BYTES), "y");
    try (PartitionLog log =
        PartitionLog.create(disk, directory, largeSegments, new OpenFileCache(3))) {
      for (int i = 0; i < 40; i++) {
        log.append(Logs.batch(1, "z".repeat(20_000)), 1, 1);
      }
      log.append(largeBatch, 1, 1);
      log.append(Logs.batch(1, "y".repeat(600_000)), 1, 1);

      assertThat(compact(log, 1, offset -> offset != 3)).isTrue();

      List<RecordBatch> batches = readBatches(log);
      assertThat(batches.size()).isEqualTo(5);
      assertThat(batches.subList(0, 3))
          .allSatisfy(batch ->
              assertThat(batch.sizeBytes())
                  .isBetween(250_000, SegmentRewriter.MAX_MERGED_BYTES + 100));
      RecordBatch copied = batches.get(3);
      assertThat(copied.baseOffset()).isEqualTo(40);
      assertThat(copied.bytes().position(BatchFormat.MAGIC))
          .isEqualTo(largeBatch.duplicate().position(BatchFormat.MAGIC));
    }
  }

  @Test
  void oversizedBatchFailsNeitherARewriteNorATimestampLookup() throws IOException {
    try (PartitionLog log = createLog(0)) {
      log.append(RawBatches.of(Compression.ZSTD, 11, 3 << 20, 0), 1, 0);
      log.rollIfNotEmpty();

      assertThat(compact(log, 1, _ -> false)).isTrue();
      assertThat(readBatches(log).getFirst().recordCount()).isEqualTo(11);

      log.advanceLogStartOffset(1);
      log.eraser().start(Logs.prefixErasure(log, 1));
      log.eraser().advance(1);
      assertThat(log.eraser().takeFailure()).isPresent();
      assertThat(log.eraser().hasCopy()).isFalse();
      assertThat(log.timestamps().findMaxTimestamp().orElseThrow().offset()).isEqualTo(1);
    }
  }

  @Test
  void dropsRecordsBelowStartOffsetWithoutReadingThem() throws IOException {
    try (PartitionLog log = createLog(20)) {
      log.advanceLogStartOffset(1);
      assertThat(log.segments().getFirst().baseOffset()).isZero();
      Path file = directory.resolve("00000000000000000000.log");
      byte[] corrupted = disk.readAll(file);
      // corrupts the batch below the log start offset
      corrupted[BatchFormat.HEADER_BYTES + 5] ^= 1;
      try (DiskFile segmentFile = disk.open(file, Disk.OpenMode.READ_WRITE)) {
        segmentFile.write(ByteBuffer.wrap(corrupted), 0);
      }

      assertThat(compact(log, 1, offset -> true)).isTrue();

      assertThat(log.startOffset()).isEqualTo(1);
      assertThat(log.read(0, 100)).isInstanceOf(ReadResult.OutOfRange.class);
      assertThat(TestRecords.of(readBatches(log).getFirst()).getFirst().offset()).isEqualTo(1);
      assertThat(readBatches(log).getFirst().baseOffset()).isZero();
      assertThat(Logs.readAll(log, 100)).hasSize(19);
    }
  }

  @Test
  void ignoresRangeNotAlignedWithClosedSegments() throws IOException {
    try (PartitionLog log = createLog(20)) {
      List<SegmentSummary> before = log.segments();
      long secondBaseOffset = before.get(1).baseOffset();
      long activeBaseOffset = before.getLast().baseOffset();
      RetainedOffsets retainNone = retainedOffsets(0, 20, false);

      for (long[] range :
          new long[][] {
            {0, 20},
            {1, secondBaseOffset},
            {0, secondBaseOffset + 1},
            {secondBaseOffset, secondBaseOffset},
            {secondBaseOffset, 0},
            {activeBaseOffset, 20}
          }) {
        Compaction invalid = new Compaction(range[0], range[1], Compression.NONE, retainNone);
        assertThat(log.compact(invalid)).as("%d to %d", range[0], range[1]).isFalse();
      }
      assertThat(log.segments()).isEqualTo(before);
      log.advanceLogStartOffset(secondBaseOffset);
      assertThat(log.compact(new Compaction(0, secondBaseOffset, Compression.NONE, retainNone)))
          .isFalse();
      assertThat(Logs.readAll(log, 100)).hasSize((int) (20 - secondBaseOffset));
    }
  }

  @Test
  void keepsReplacedFilesUntilNextCheckpointIsDurable() throws IOException {
    try (PartitionLog log = createLog(20)) {
      LogCapture before = log.capture();
      before.flush();
      int closedSegments = log.segments().size() - 1;
      String activeFileName =
          SegmentNames.fileName(log.segments().getLast(), SegmentNames.LOG_SUFFIX);
      compact(log, closedSegments, offset -> offset % 2 == 0);
      compact(log, 1, offset -> offset % 4 == 0);
      List<String> values = Logs.readAll(log, 100);

      Logs.deleteObsoleteFiles(before);
      assertThat(logFiles()).hasSize(closedSegments + 3);
      LogCapture after = log.capture();
      after.flush();
      Logs.deleteObsoleteFiles(after);

      assertThat(logFiles()).containsExactly("00000000000000000000.2.log", activeFileName);
      assertThat(after.files().getFirst().path()).hasToString("00000000000000000000.2.log");
      assertThat(Logs.readAll(log, 100)).isEqualTo(values);
    }
  }

  @Test
  void restoringEarlierCheckpointUndoesCompaction() throws IOException {
    LogCheckpoint checkpoint;
    List<String> values;
    try (PartitionLog log = createLog(20)) {
      LogCapture capture = log.capture();
      capture.flush();
      checkpoint = capture.checkpoint();
      values = Logs.readAll(log, 100);
      compact(log, log.segments().size() - 1, offset -> false);
      log.capture().flush();
    }

    try (PartitionLog log = restore(checkpoint)) {
      assertThat(Logs.readAll(log, 100)).isEqualTo(values);
      assertThat(logFiles()).hasSize(checkpoint.segments().size());
      assertThat(compact(log, 1, offset -> true)).isTrue();
      assertThat(Logs.readAll(log, 100)).isEqualTo(values);
    }
  }

  @Test
  void checkpointedCompactionSurvivesPowerFailure() throws IOException {
    for (int seed = 0; seed < 20; seed++) {
      SimulatedDisk volatileDisk = new SimulatedDisk();
      LogCheckpoint checkpoint;
      List<String> values;
      try (PartitionLog log = createLog(volatileDisk, 20)) {
        volatileDisk.forceDirectory(Path.of("/"));
        log.capture().flush();
        compact(log, log.segments().size() - 1, offset -> offset % 2 == 0);
        LogCapture capture = log.capture();
        capture.flush();
        checkpoint = capture.checkpoint();
        values = Logs.readAll(log, 100);
      }

      volatileDisk.powerCycle(new Random(seed));

      try (PartitionLog log =
          PartitionLog.restore(volatileDisk, directory, CONFIG, new OpenFileCache(3), checkpoint)) {
        assertThat(Logs.readAll(log, 100)).isEqualTo(values);
      }
    }
  }

  /**
   * The segment is replaced and its file deleted after the reader has looked it up, but before the
   * file is opened.
   */
  @Test
  void readerRetriesLookupWhenSegmentIsReplaced() throws IOException {
    AtomicReference<Runnable> onOpen = new AtomicReference<>(() -> {});
    OpenFileCache openFiles = new OpenFileCache(1);
    try (PartitionLog log =
        PartitionLog.create(diskWithOpenHook(onOpen), directory, CONFIG, openFiles)) {
      for (int i = 0; i < 20; i++) {
        log.append(Logs.batch(10L * i, "value-" + i), 1, i);
      }
      Runnable compaction =
          () -> {
            onOpen.set(() -> {});
            compactAndDeleteOldFiles(log);
          };

      onOpen.set(compaction);
      ReadResult.Batches result = (ReadResult.Batches) log.read(1, 1000);
      assertThat(log.segments().getFirst().compactions()).isEqualTo(1);
      assertThat(RecordBatches.iterate(result.bytes()).iterator().next().recordCount())
          .isPositive();

      log.read(19, 1); // evicts the first segment from the open-file cache
      onOpen.set(compaction);
      assertThat(Logs.offsetForTimestamp(log, 15)).hasValue(2);
      assertThat(log.segments().getFirst().compactions()).isEqualTo(2);

      log.read(19, 1);
      onOpen.set(() -> {
        onOpen.set(() -> {});
        throw new UncheckedIOException(new IOException("injected disk failure"));
      });
      assertThatThrownBy(() -> log.read(1, 1000)).hasMessageContaining("injected disk failure");
    }
  }

  private static void compactAndDeleteOldFiles(PartitionLog log) {
    try {
      compact(log, 1, offset -> offset != 1);
      LogCapture capture = log.capture();
      capture.flush();
      Logs.deleteObsoleteFiles(capture);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Wraps the disk so that a hook runs before a segment file is opened for a read. */
  private Disk diskWithOpenHook(AtomicReference<Runnable> onOpen) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("open") && arguments[1] == Disk.OpenMode.READ_WRITE) {
                onOpen.get().run();
              }
              try {
                return method.invoke(disk, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  @Test
  void bitFlipInSourceSegmentFailsCompactionAndLaterAppends() throws IOException {
    LogCheckpoint checkpoint;
    try (PartitionLog log = createLog(8)) {
      LogCapture capture = log.capture();
      capture.flush();
      checkpoint = capture.checkpoint();
      assertThat(checkpoint.segments()).hasSizeGreaterThan(1);
    }
    SegmentSummary firstSegment = checkpoint.segments().getFirst();
    Path file = directory.resolve(SegmentNames.fileName(firstSegment, SegmentNames.LOG_SUFFIX));
    byte[] intact = disk.readAll(file);
    for (int bit = 0; bit < 8 * intact.length; bit += 3) {
      byte[] corrupted = intact.clone();
      corrupted[bit / 8] ^= (byte) (1 << (bit % 8));
      Logs.overwrite(disk, file, corrupted);

      try (PartitionLog log = restore(checkpoint)) {
        assertThatThrownBy(() -> compact(log, 1, offset -> offset > 0))
            .as("bit %d", bit)
            .isInstanceOf(CorruptBatchException.class)
            .hasMessageContaining(file.getParent().getFileName() + "/" + file.getFileName());
        assertThatThrownBy(() -> log.append(Logs.batch(1, "more"), 9, 9))
            .isInstanceOf(IOException.class);
      }
    }
  }

  private PartitionLog createLog(int recordCount) throws IOException {
    return createLog(disk, recordCount);
  }

  private PartitionLog createLog(Disk disk, int recordCount) throws IOException {
    PartitionLog log = PartitionLog.create(disk, directory, CONFIG, new OpenFileCache(3));
    for (int i = 0; i < recordCount; i++) {
      log.append(Logs.batch(10L * i, "value-" + i), 1, i);
    }
    return log;
  }

  private PartitionLog restore(LogCheckpoint checkpoint) throws IOException {
    return PartitionLog.restore(disk, directory, CONFIG, new OpenFileCache(3), checkpoint);
  }

  private static boolean compact(PartitionLog log, int segmentCount, LongPredicate retained)
      throws IOException {
    return Logs.compact(log, 0, segmentCount, Compression.NONE, retained);
  }

  private static RetainedOffsets retainedOffsets(long baseOffset, long nextOffset, boolean retain) {
    RetainedOffsets.Builder builder = new RetainedOffsets.Builder(baseOffset);
    for (long offset = baseOffset; offset < nextOffset; offset++) {
      if (retain) {
        builder.retain(offset);
      } else {
        builder.remove(offset);
      }
    }
    return builder.build();
  }

  private List<String> logFiles() throws IOException {
    return List.copyOf(Logs.readFiles(disk, directory, ".log").keySet());
  }

  private static List<RecordBatch> readBatches(PartitionLog log) throws IOException {
    List<RecordBatch> batches = new ArrayList<>();
    long offset = log.startOffset();
    while (offset < log.endOffset()) {
      ReadResult.Batches result = (ReadResult.Batches) log.read(offset, 1 << 20);
      for (RecordBatch batch : RecordBatches.iterate(result.bytes())) {
        assertThat(batch.baseOffset()).isLessThanOrEqualTo(offset);
        batches.add(batch);
        offset = batch.nextOffset();
      }
    }
    return batches;
  }
}
