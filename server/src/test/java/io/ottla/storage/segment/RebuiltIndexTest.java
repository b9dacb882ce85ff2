package io.ottla.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.log.InstrumentedDisk;
import io.ottla.storage.log.LogCapture;
import io.ottla.storage.log.LogCheckpoint;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.log.Logs;
import io.ottla.storage.log.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests indexes that are rebuilt during a read, including while the segment is being appended to.
 */
class RebuiltIndexTest {
  private static final LogConfig CONFIG = new LogConfig(1 << 20, 1_000_000, 4096);
  private static final Path DIRECTORY = Path.of("/broker-1/liked-0");

  private final Disk rawDisk = new SimulatedDisk();
  private final InstrumentedDisk instrumented = new InstrumentedDisk(rawDisk);
  private boolean rolled;

  @Test
  void indexIsCompleteWhenSegmentRollsDuringRebuild() throws IOException {
    try (PartitionLog log = openWithCorruptIndex()) {
      instrumented.afterRead((_, positionBytes) -> {
        if (!rolled && positionBytes == 0) {
          rolled = true;
          fill(log, 2);
        }
      });
      log.read(150, 1);
      assertThat(rolled).isTrue();
      instrumented.afterRead((_, _) -> {});
      long lastOffset = log.segments().get(1).baseOffset() - 1;
      log.read(lastOffset, 1);
      instrumented.resetBytesRead();

      log.read(lastOffset, 1);

      assertThat(instrumented.resetBytesRead()).isLessThan(32 << 10);
    }
  }

  @Test
  @Tag("merge")
  void rebuildsClosedSegmentIndexTruncatedAtEntryBoundary() throws IOException {
    assertRebuilt(
        SegmentNames.OFFSET_INDEX_SUFFIX, IndexType.OFFSET.entryBytes(), Lookup.BY_OFFSET);
    assertRebuilt(SegmentNames.TIME_INDEX_SUFFIX, IndexType.TIME.entryBytes(), Lookup.BY_TIMESTAMP);
  }

  /** The kind of index lookup. In these tests, the timestamp of each batch equals its offset. */
  private enum Lookup {
    BY_OFFSET {
      @Override
      void read(PartitionLog log, long offset) throws IOException {
        log.read(offset, 1);
      }
    },
    BY_TIMESTAMP {
      @Override
      void read(PartitionLog log, long offset) throws IOException {
        assertThat(Logs.offsetForTimestamp(log, offset)).hasValue(offset);
      }
    };

    abstract void read(PartitionLog log, long offset) throws IOException;
  }

  private void assertRebuilt(String suffix, int entryBytes, Lookup lookup) throws IOException {
    for (int keptEntries : new int[] {0, 1, 20}) {
      Path directory = DIRECTORY.resolveSibling("cut-" + keptEntries + suffix);
      LogCheckpoint checkpoint;
      long lastOffset;
      try (PartitionLog log =
          PartitionLog.create(rawDisk, directory, CONFIG, new OpenFileCache(3))) {
        fill(log, 2);
        lastOffset = log.segments().get(1).baseOffset() - 1;
        LogCapture capture = log.capture();
        capture.flush();
        checkpoint = capture.checkpoint();
      }
      Path index = directory.resolve(SegmentNames.stem(0, 0) + suffix);
      byte[] intact = rawDisk.readAll(index);
      assertThat(intact.length).isGreaterThan(21 * entryBytes);
      Logs.overwrite(rawDisk, index, Arrays.copyOf(intact, keptEntries * entryBytes));

      try (PartitionLog log =
          PartitionLog.restore(
              instrumented.disk(), directory, CONFIG, new OpenFileCache(3), checkpoint)) {
        lookup.read(log, lastOffset);
        instrumented.resetBytesRead();
        lookup.read(log, lastOffset);

        assertThat(instrumented.resetBytesRead())
            .as("%s, entries kept: %d", suffix, keptEntries)
            .isLessThan(32 << 10);
      }
    }
  }

  /**
   * Opens a log whose offset index has corrupt middle entries. The last entry is valid, so only a
   * read detects the corruption.
   */
  private PartitionLog openWithCorruptIndex() throws IOException {
    LogCheckpoint checkpoint;
    try (PartitionLog log = PartitionLog.create(rawDisk, DIRECTORY, CONFIG, new OpenFileCache(3))) {
      for (int i = 0; i < 300; i++) {
        append(log);
      }
      LogCapture capture = log.capture();
      capture.flush();
      checkpoint = capture.checkpoint();
    }
    Path index = DIRECTORY.resolve(SegmentNames.stem(0, 0) + SegmentNames.OFFSET_INDEX_SUFFIX);
    byte[] bytes = rawDisk.readAll(index);
    int entries = bytes.length / IndexType.OFFSET.entryBytes();
    assertThat(entries).isGreaterThan(20);
    for (int entry = 1; entry < entries - 1; entry++) {
      bytes[entry * IndexType.OFFSET.entryBytes() + 7] ^= 1;
    }
    Logs.overwrite(rawDisk, index, bytes);
    return PartitionLog.restore(
        instrumented.disk(), DIRECTORY, CONFIG, new OpenFileCache(3), checkpoint);
  }

  private static void fill(PartitionLog log, int segmentCount) throws IOException {
    while (log.segments().size() < segmentCount) {
      append(log);
    }
  }

  private static void append(PartitionLog log) throws IOException {
    log.append(Logs.batch(log.endOffset(), "x".repeat(500)), 1, 1);
  }
}
