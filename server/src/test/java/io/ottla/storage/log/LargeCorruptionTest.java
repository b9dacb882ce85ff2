package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.CorruptRange;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the cost of handling large corrupt regions of a segment. Cost is measured in bytes read and
 * batches copied, not in time.
 */
class LargeCorruptionTest {
  private static final LogConfig CONFIG = new LogConfig(1 << 30, 1_000_000, 4096);
  private static final Path DIRECTORY = Path.of("/broker-1/liked-0");

  private final Disk rawDisk = new SimulatedDisk();
  private final InstrumentedDisk instrumented = new InstrumentedDisk(rawDisk);

  @Test
  @Tag("merge")
  void zeroedSegmentHasBoundedReadAmplification() throws IOException {
    assertBoundedReadAmplification(new byte[2 << 20]);
  }

  @Test
  @Tag("merge")
  void garbageSegmentHasBoundedReadAmplification() throws IOException {
    byte[] garbage = new byte[2 << 20];
    new Random(15).nextBytes(garbage);
    assertBoundedReadAmplification(garbage);
  }

  private void assertBoundedReadAmplification(byte[] garbage) throws IOException {
    try (PartitionLog log = createLog(instrumented.disk())) {
      fill(log, garbage.length + (8 << 10), 1000);
      long segmentBytes = log.sizeBytes();
      overwrite(4 << 10, garbage);
      long lastOffset = log.endOffset() - 1;
      instrumented.resetBytesRead();

      assertThat(log.read(lastOffset, 1)).isInstanceOf(ReadResult.Batches.class);
      assertThatThrownBy(() -> log.read(lastOffset - 100, 1))
          .isInstanceOf(CorruptBatchException.class);
      assertThat(log.repair().retryRepairs()).isZero();
      assertThat(log.repair().scrub(Optional.empty(), Long.MAX_VALUE).corruptCount()).isEqualTo(1);

      assertThat(instrumented.resetBytesRead()).isLessThan(16 * segmentBytes);
    }
  }

  @Test
  void corruptRangeCoversOnlyOffsetsOfCorruptBatches() throws IOException {
    try (PartitionLog log = createLog(rawDisk)) {
      fill(log, 100_000, 1000);
      int batchBytes = Logs.batch(0, "x".repeat(1000)).remaining();
      overwrite(3L * batchBytes + BatchFormat.LENGTH, new byte[] {0x7f});
      overwrite(4L * batchBytes + BatchFormat.LENGTH, new byte[] {0x7f});

      log.repair().scrub(Optional.empty(), Long.MAX_VALUE);

      assertThat(log.repair().knownCorruptRanges())
          .singleElement()
          .returns(3L, CorruptRange::startOffset)
          .returns(5L, CorruptRange::nextOffset);
    }
  }

  @Test
  @Tag("soak")
  void limitsRepairWorkPerRead() throws IOException {
    Path peerDir = Path.of("/broker-2/liked-0");
    LogCheckpoint checkpoint;
    AtomicInteger copyRequests = new AtomicInteger();
    try (PartitionLog peerLog =
        PartitionLog.create(rawDisk, peerDir, CONFIG, new OpenFileCache(3))) {
      fill(peerLog, 40 << 20, 1 << 20);
      try (PartitionLog log = createLog(rawDisk)) {
        fill(log, 40 << 20, 1 << 20);
        checkpoint = log.capture().checkpoint();
      }
      overwrite(0, new byte[(int) peerLog.sizeBytes()]);
      try (PartitionLog log =
          PartitionLog.restore(rawDisk, DIRECTORY, CONFIG, new OpenFileCache(3), checkpoint)) {
        log.repair()
            .setSource((position, validator) -> {
              copyRequests.incrementAndGet();
              return batchAt(peerLog, position).filter(validator);
            });
        long lastOffset = log.endOffset() - 1;

        int failedReads = 0;
        while (readFails(log, lastOffset)) {
          failedReads++;
          assertThat(copyRequests.getAndSet(0)).isBetween(1, 17);
          assertThat(log.repair().knownCorruptRanges()).hasSize(1);
        }

        assertThat(failedReads).isEqualTo(2);
        assertThat(log.repair().knownCorruptRanges()).isEmpty();
      }
    }
  }

  @Test
  void stopsRepairingFileThatStaysCorrupt() throws IOException {
    try (PartitionLog log = createLog(instrumented.disk())) {
      fill(log, 100_000, 1000);
      ByteBuffer intactBatch = Logs.batch(0, "x".repeat(1000));
      intactBatch.putLong(BatchFormat.BASE_OFFSET, 0).putInt(BatchFormat.LEADER_EPOCH, 1);
      instrumented.afterRead((bytes, positionBytes) -> {
        if (positionBytes == 0) {
          bytes.put(500, (byte) 1);
        }
      });
      AtomicInteger copyRequests = new AtomicInteger();
      log.repair()
          .setSource((_, validator) -> {
            assertThat(copyRequests.incrementAndGet()).isLessThan(10);
            return Optional.of(intactBatch.duplicate()).filter(validator);
          });

      assertThatThrownBy(() -> log.read(0, 1)).isInstanceOf(CorruptBatchException.class);
    }
  }

  private static boolean readFails(PartitionLog log, long offset) throws IOException {
    try {
      log.read(offset, 1);
      return false;
    } catch (CorruptBatchException e) {
      return true;
    }
  }

  private static Optional<ByteBuffer> batchAt(PartitionLog log, BatchPosition position) {
    try {
      return log.repair().batchAt(position);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static PartitionLog createLog(Disk disk) throws IOException {
    return PartitionLog.create(disk, DIRECTORY, CONFIG, new OpenFileCache(3));
  }

  /** Appends records of {@code recordBytes} each until the log reaches {@code sizeBytes}. */
  private static void fill(PartitionLog log, long sizeBytes, int recordBytes) throws IOException {
    while (log.sizeBytes() < sizeBytes) {
      log.append(Logs.batch(log.endOffset(), "x".repeat(recordBytes)), 1, 1);
    }
  }

  private void overwrite(long positionBytes, byte[] bytes) throws IOException {
    Path file = DIRECTORY.resolve(SegmentNames.stem(0, 0) + SegmentNames.LOG_SUFFIX);
    try (DiskFile segmentFile = rawDisk.open(file, Disk.OpenMode.READ_WRITE)) {
      segmentFile.write(ByteBuffer.wrap(bytes), positionBytes);
    }
  }
}
