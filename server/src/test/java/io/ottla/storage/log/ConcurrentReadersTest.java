package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reads that run concurrently with appends, checkpoints, retention and compaction. */
class ConcurrentReadersTest {
  private static final int RECORDS = 6_000;

  @TempDir private Path tempDir;

  @Test
  void readersSeeEachRecordOnceOrGetOutOfRange() throws Exception {
    OpenFileCache openFiles = new OpenFileCache(3);
    AtomicBoolean writerDone = new AtomicBoolean();
    try (PartitionLog log =
            PartitionLog.create(
                new SystemDisk(),
                tempDir.resolve("t-0"),
                new LogConfig(9_000, 50, 500),
                openFiles);
        ExecutorService executor = Executors.newFixedThreadPool(3)) {
      List<Future<Integer>> readers = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        readers.add(executor.submit(tailingReader(log, writerDone)));
      }

      for (int i = 0; i < RECORDS; i++) {
        log.append(Logs.batch(i, "v" + i), i / 1000, i);
        if (i % 300 == 299) {
          log.advanceLogStartOffset(i - 1500);
          LogCapture capture = log.capture();
          executor
              .submit(() -> {
                capture.flush();
                Logs.deleteObsoleteFiles(capture);
                return null;
              })
              .get();
        }
      }
      writerDone.set(true);

      for (Future<Integer> reader : readers) {
        assertThat(reader.get()).isPositive();
      }
    }
  }

  @Test
  void readersSeeAllRetainedRecordsDuringCompaction() throws Exception {
    OpenFileCache openFiles = new OpenFileCache(3);
    AtomicBoolean writerDone = new AtomicBoolean();
    try (PartitionLog log =
            PartitionLog.create(
                new SystemDisk(),
                tempDir.resolve("t-0"),
                new LogConfig(9_000, 50, 500),
                openFiles);
        ExecutorService executor = Executors.newFixedThreadPool(4)) {
      List<Future<Integer>> readers = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        readers.add(executor.submit(rescanningReader(log, writerDone)));
      }
      Future<Integer> searcher = executor.submit(timestampSearcher(log, writerDone));

      for (int i = 0; i < RECORDS; i++) {
        log.append(Logs.batch(i, "v" + i), i / 1000, i);
        if (i % 100 == 99) {
          int closedSegments = log.segments().size() - 1;
          int firstSegment = Math.max(0, closedSegments - 5);
          Logs.compact(
              log, firstSegment, closedSegments - firstSegment, Compression.NONE, o -> o % 10 == 0);
          LogCapture capture = log.capture();
          capture.flush();
          Logs.deleteObsoleteFiles(capture);
        }
      }
      writerDone.set(true);

      for (Future<Integer> reader : readers) {
        assertThat(reader.get()).isPositive();
      }
      assertThat(searcher.get()).isPositive();
    }
  }

  /**
   * Scans the entire log repeatedly and verifies that every tenth record, which compaction retains,
   * is present.
   */
  private static Callable<Integer> rescanningReader(PartitionLog log, AtomicBoolean writerDone) {
    return () -> {
      int passes = 0;
      while (!writerDone.get() || passes == 0) {
        long nextOffset = 0;
        long nextRetainedOffset = 0;
        while (nextOffset < log.endOffset()) {
          ReadResult.Batches batches = (ReadResult.Batches) log.read(nextOffset, 3_000);
          for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
            for (StoredRecord record : TestRecords.of(batch)) {
              if (record.offset() >= nextOffset) {
                assertThat(Logs.text(record.value())).isEqualTo("v" + record.offset());
                assertThat(record.offset()).isLessThanOrEqualTo(nextRetainedOffset);
                nextRetainedOffset = record.offset() / 10 * 10 + 10;
              }
            }
            nextOffset = batch.nextOffset();
          }
        }
        passes++;
      }
      return passes;
    };
  }

  private static Callable<Integer> timestampSearcher(PartitionLog log, AtomicBoolean writerDone) {
    return () -> {
      int passes = 0;
      while (!writerDone.get() || passes == 0) {
        long endOffset = log.endOffset();
        for (long timestampMs = 0; timestampMs < endOffset; timestampMs += 170) {
          assertThat(Logs.offsetForTimestamp(log, timestampMs).orElseThrow())
              .isEqualTo(timestampMs);
        }
        passes++;
      }
      return passes;
    };
  }

  private static Callable<Integer> tailingReader(PartitionLog log, AtomicBoolean writerDone) {
    return () -> {
      long nextOffset = 0;
      int recordsRead = 0;
      while (!writerDone.get() || nextOffset < log.endOffset()) {
        switch (log.read(nextOffset, 3_000)) {
          case ReadResult.OutOfRange outOfRange -> {
            assertThat(outOfRange.startOffset()).isGreaterThan(nextOffset);
            nextOffset = outOfRange.startOffset();
          }
          case ReadResult.Batches batches -> {
            long fetchOffset = nextOffset;
            nextOffset = verifyRecords(batches, nextOffset);
            recordsRead += (int) (nextOffset - fetchOffset);
            if (nextOffset == fetchOffset) {
              Thread.onSpinWait();
            }
          }
        }
      }
      return recordsRead;
    };
  }

  private static long verifyRecords(ReadResult.Batches batches, long fromOffset)
      throws IOException {
    long nextOffset = fromOffset;
    for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
      for (StoredRecord record : TestRecords.of(batch)) {
        assertThat(record.offset()).isEqualTo(nextOffset);
        assertThat(Logs.text(record.value())).isEqualTo("v" + nextOffset);
        nextOffset++;
      }
    }
    assertThat(batches.endOffset()).isGreaterThanOrEqualTo(nextOffset);
    return nextOffset;
  }
}
