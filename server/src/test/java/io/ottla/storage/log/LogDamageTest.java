package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests recovery from corrupt or missing files: torn tails are truncated, indexes are rebuilt, and
 * a corrupt record is never returned.
 */
class LogDamageTest {
  private static final LogConfig CONFIG = new LogConfig(500, 1_000_000, 90);
  private static final int RECORDS = 20;

  private final Disk disk = new SimulatedDisk();
  private final OpenFileCache openFiles = new OpenFileCache(3);
  private final Path directory = Path.of("/broker/liked-0");
  private LogCheckpoint checkpoint;
  private List<String> values;
  private List<OptionalLong> expectedOffsetsByTime;

  @BeforeEach
  void populateLog() throws IOException {
    try (PartitionLog log = PartitionLog.create(disk, directory, CONFIG, openFiles)) {
      for (int i = 0; i < RECORDS; i++) {
        log.append(Logs.batch(10L * i, "value-" + i), 1, i);
      }
      LogCapture capture = log.capture();
      capture.flush();
      checkpoint = capture.checkpoint();
      values = Logs.readAll(log, 1000);
      expectedOffsetsByTime = offsetsByTime(log);
      assertThat(log.segments().size()).isGreaterThan(3);
    }
  }

  @Test
  void recoveryTruncatesAnyTailAfterCheckpoint() throws IOException {
    Random random = new Random(7);
    SegmentSummary active = checkpoint.segments().getLast();
    Path file = logFile(active.baseOffset());
    byte[] checkpointed = disk.readAll(file);
    ByteBuffer nextBatch = Logs.batch(9, "never checkpointed");
    for (int length = 0; length <= nextBatch.remaining(); length++) {
      byte[] garbage = new byte[length];
      random.nextBytes(garbage);
      byte[] torn = new byte[length];
      nextBatch.get(0, torn);
      for (byte[] tail : List.of(garbage, torn, new byte[length])) {
        byte[] withTail = Arrays.copyOf(checkpointed, checkpointed.length + length);
        System.arraycopy(tail, 0, withTail, checkpointed.length, length);
        Logs.overwrite(disk, file, withTail);

        try (PartitionLog log = restore()) {
          assertThat(disk.readAll(file)).isEqualTo(checkpointed);
          assertThat(Logs.readAll(log, 500)).isEqualTo(values);
          assertThat(log.append(nextBatch, 1, 9)).isEqualTo(RECORDS);
          assertThat(Logs.readAll(log, 500)).hasSize(RECORDS + 1);
        }
      }
    }
  }

  @Test
  void rebuildsMissingIndexesIdentically() throws IOException {
    var originalIndexes = Logs.readFiles(disk, directory, "index");
    for (Path path : disk.list(directory)) {
      if (path.toString().endsWith("index")) {
        disk.delete(path);
      }
    }

    try (PartitionLog log = restore()) {
      assertThat(Logs.readAll(log, 500)).isEqualTo(values);
      log.capture().flush();
      assertThat(Logs.readFiles(disk, directory, "index")).isEqualTo(originalIndexes);
    }
  }

  @Test
  @Tag("soak")
  void toleratesAnyBitFlipInIndex() throws IOException {
    for (Path path : disk.list(directory)) {
      if (!path.toString().endsWith("index")) {
        continue;
      }
      byte[] intact = disk.readAll(path);
      for (int bit = 0; bit < intact.length * 8; bit++) {
        Logs.overwrite(disk, path, flipBit(intact, bit));

        try (PartitionLog log = restore()) {
          for (int offset = 0; offset < RECORDS; offset++) {
            assertReadable(log, offset);
          }
          assertThat(offsetsByTime(log))
              .as("%s bit %d", path, bit)
              .isEqualTo(expectedOffsetsByTime);
        }
      }
      Logs.overwrite(disk, path, intact);
    }
  }

  @Test
  void toleratesIndexTruncatedAtAnyPosition() throws IOException {
    for (Path path : disk.list(directory)) {
      if (!path.toString().endsWith("index")) {
        continue;
      }
      byte[] intact = disk.readAll(path);
      for (int length = 0; length < intact.length; length++) {
        Logs.overwrite(disk, path, Arrays.copyOf(intact, length));

        try (PartitionLog log = restore()) {
          assertThat(Logs.readAll(log, 200)).isEqualTo(values);
          assertThat(offsetsByTime(log)).isEqualTo(expectedOffsetsByTime);
        }
      }
      Logs.overwrite(disk, path, intact);
    }
  }

  @Test
  @Tag("merge")
  void detectsAnyBitFlipInSegment() throws IOException {
    for (long baseOffset :
        new long[] {
          0, checkpoint.segments().get(1).baseOffset(), checkpoint.segments().getLast().baseOffset()
        }) {
      Path path = logFile(baseOffset);
      byte[] intact = disk.readAll(path);
      // A stride of 7 bits covers every byte and every bit position.
      for (int bit = 0; bit < intact.length * 8; bit += TestScale.of(7, 1)) {
        Logs.overwrite(disk, path, flipBit(intact, bit));
        int failedReads = 0;
        try (PartitionLog log = restore()) {
          for (int offset = 0; offset < RECORDS; offset++) {
            failedReads += isReadable(log, offset, path) ? 0 : 1;
          }
        }
        assertThat(failedReads).as("%s bit %d", path, bit).isPositive();
      }
      Logs.overwrite(disk, path, intact);
    }
  }

  @Test
  void corruptBatchLeavesOtherBatchesReadable() throws IOException {
    Path path = logFile(0);
    byte[] intact = disk.readAll(path);
    int batchBytes = Logs.batch(0, "value-0").remaining();
    Logs.overwrite(disk, path, flipBit(intact, (3 * batchBytes + batchBytes - 2) * 8));

    try (PartitionLog log = restore()) {
      for (int offset = 0; offset < RECORDS; offset++) {
        assertThat(isReadable(log, offset, path)).isEqualTo(offset != 3);
      }
    }
  }

  /**
   * Returns true if a read returns the expected records, and false if it reports corruption at this
   * file and offset. Any other outcome fails the test.
   */
  private boolean isReadable(PartitionLog log, int offset, Path file) throws IOException {
    try {
      assertReadable(log, offset);
      return true;
    } catch (CorruptBatchException e) {
      assertThat(e)
          .hasMessageContaining(file.getParent().getFileName() + "/" + file.getFileName())
          .hasMessageContaining("offset=" + offset);
      return false;
    }
  }

  private void assertReadable(PartitionLog log, int offset) throws IOException {
    var batches = (ReadResult.Batches) log.read(offset, 100);
    List<String> actual = new ArrayList<>();
    for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
      assertThat(batch.leaderEpoch()).isEqualTo(1);
      for (StoredRecord record : TestRecords.of(batch)) {
        actual.add(record.offset() + "=" + Logs.text(record.value()));
      }
    }
    assertThat(actual).isEqualTo(values.subList(offset, offset + actual.size())).isNotEmpty();
  }

  private static List<OptionalLong> offsetsByTime(PartitionLog log) throws IOException {
    List<OptionalLong> offsets = new ArrayList<>();
    for (int time = 0; time <= 10 * RECORDS; time += 5) {
      offsets.add(Logs.offsetForTimestamp(log, time));
    }
    return offsets;
  }

  private static byte[] flipBit(byte[] intact, int bit) {
    byte[] corrupted = intact.clone();
    corrupted[bit / 8] ^= (byte) (1 << (bit % 8));
    return corrupted;
  }

  private PartitionLog restore() throws IOException {
    return PartitionLog.restore(disk, directory, CONFIG, openFiles, checkpoint);
  }

  private Path logFile(long baseOffset) {
    return directory.resolve(SegmentNames.stem(baseOffset, 0) + SegmentNames.LOG_SUFFIX);
  }
}
