package io.ottla.storage.segment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The in-memory offset and time indexes of one segment. Entries are added as in Kafka, so they
 * depend only on the batches and the index interval.
 *
 * <p>A single writer appends; any thread may look up entries.
 */
final class SegmentIndexes {
  private final long baseOffset;
  private final OffsetIndex offsetIndex;
  private final TimeIndex timeIndex;
  private final boolean trusted;
  private boolean partial;
  private long bytesSinceLastEntry;
  private long maxTimestampMs = -1;
  private long offsetOfMaxTimestamp;

  SegmentIndexes(long baseOffset, OffsetIndex offsetIndex, TimeIndex timeIndex, boolean trusted) {
    this.baseOffset = baseOffset;
    this.offsetIndex = offsetIndex;
    this.timeIndex = timeIndex;
    this.trusted = trusted;
  }

  /** Returns the indexes of an empty segment. */
  static SegmentIndexes empty(long baseOffset) {
    return new SegmentIndexes(baseOffset, new OffsetIndex(), new TimeIndex(), true);
  }

  /**
   * Loads the index files of the active segment, drops entries past its end, and replays the
   * batches after the last entry. Returns empty unless all of the following hold:
   *
   * <ul>
   *   <li>The last entry of each index matches its batch.
   *   <li>The batch headers after it are contiguous up to the end of the segment, and need no
   *       further entry.
   *   <li>The resulting maximum timestamp equals that of the segment.
   * </ul>
   */
  static Optional<SegmentIndexes> loadActive(Disk disk, Path directory, IndexScanner scanner)
      throws IOException {
    SegmentVerifier.Bounds bounds = scanner.bounds();
    SegmentSummary segment = bounds.summary();
    Path offsetFile =
        directory.resolve(SegmentNames.fileName(segment, SegmentNames.OFFSET_INDEX_SUFFIX));
    Path timeFile =
        directory.resolve(SegmentNames.fileName(segment, SegmentNames.TIME_INDEX_SUFFIX));
    if (!disk.exists(offsetFile) || !disk.exists(timeFile)) {
      return Optional.empty();
    }
    Optional<OffsetIndex> offsetIndex =
        OffsetIndex.decode(disk.readAll(offsetFile), Long.MAX_VALUE, Long.MAX_VALUE);
    Optional<TimeIndex> timeIndex =
        TimeIndex.decode(disk.readAll(timeFile), Long.MAX_VALUE, Long.MAX_VALUE);
    if (offsetIndex.isEmpty() || timeIndex.isEmpty()) {
      return Optional.empty();
    }
    long baseOffset = segment.baseOffset();
    OffsetIndex truncated =
        offsetIndex.get().truncatedTo(bounds.nextOffset() - baseOffset, segment.sizeBytes());
    int lastEntry = truncated.count() - 1;
    if (lastEntry < 0) {
      return Optional.empty();
    }
    SegmentIndexes indexes =
        new SegmentIndexes(
            baseOffset,
            truncated,
            timeIndex.get().truncatedTo(truncated.relativeOffset(lastEntry)),
            false);
    return scanner.lastEntriesMatch(indexes) && indexes.replayTail(scanner)
        ? Optional.of(indexes)
        : Optional.empty();
  }

  /**
   * Replays the batches from the last entry to the end of the segment. Returns false if they are
   * inconsistent with these indexes.
   */
  private boolean replayTail(IndexScanner scanner) throws IOException {
    int lastEntry = offsetIndex.count() - 1;
    int lastTimeEntry = timeIndex.count() - 1;
    if (lastTimeEntry >= 0) {
      maxTimestampMs = timeIndex.timestampMs(lastTimeEntry);
      offsetOfMaxTimestamp = baseOffset + timeIndex.relativeOffset(lastTimeEntry);
    }
    long positionBytes = offsetIndex.positionBytes(lastEntry);
    boolean reachedEnd = scanner.indexFrom(this, positionBytes, scanner.lastIndexedBaseOffset());
    return reachedEnd
        && offsetIndex.count() == lastEntry + 1
        && maxTimestampMs == scanner.bounds().summary().maxTimestampMs();
  }

  /**
   * Loads the index files of a closed segment. Returns empty if either is missing, inconsistent
   * with the segment, or truncated. An index is truncated if it lacks an entry for a later batch or
   * for the maximum timestamp.
   */
  static Optional<SegmentIndexes> loadClosed(Disk disk, Path directory, IndexScanner scanner)
      throws IOException {
    SegmentVerifier.Bounds bounds = scanner.bounds();
    SegmentSummary segment = bounds.summary();
    long baseOffset = segment.baseOffset();
    Path offsetFile =
        directory.resolve(SegmentNames.fileName(segment, SegmentNames.OFFSET_INDEX_SUFFIX));
    Path timeFile =
        directory.resolve(SegmentNames.fileName(segment, SegmentNames.TIME_INDEX_SUFFIX));
    if (!disk.exists(offsetFile) || !disk.exists(timeFile)) {
      return Optional.empty();
    }
    long offsetCount = bounds.nextOffset() - baseOffset;
    Optional<OffsetIndex> offsetIndex =
        OffsetIndex.decode(disk.readAll(offsetFile), offsetCount, segment.sizeBytes());
    Optional<TimeIndex> timeIndex =
        TimeIndex.decode(disk.readAll(timeFile), offsetCount, segment.maxTimestampMs());
    if (offsetIndex.isEmpty()
        || timeIndex.isEmpty()
        || timeIndex.get().lastTimestampMs() != segment.maxTimestampMs()) {
      return Optional.empty();
    }
    SegmentIndexes indexes =
        new SegmentIndexes(baseOffset, offsetIndex.get(), timeIndex.get(), false);
    return scanner.hasMissingEntries(indexes) ? Optional.empty() : Optional.of(indexes);
  }

  /**
   * Returns whether the indexes were built from the batches rather than loaded from disk. For
   * loaded indexes, a mismatch between an entry and its batch is attributed to the index.
   */
  boolean isTrusted() {
    return trusted;
  }

  /**
   * Returns whether the indexes omit corrupt batches. Partial indexes can locate intact batches,
   * but are never written to disk.
   */
  boolean isPartial() {
    return partial;
  }

  /** Records that some batches could not be read, and are not indexed. */
  void markPartial() {
    partial = true;
  }

  OffsetIndex offsetIndex() {
    return offsetIndex;
  }

  TimeIndex timeIndex() {
    return timeIndex;
  }

  long heapBytes() {
    return 2L * Integer.BYTES * offsetIndex.count()
        + (long) (Long.BYTES + Integer.BYTES) * timeIndex.count();
  }

  /** Accounts for an appended batch, adding index entries if the interval has been exceeded. */
  void append(
      long lastOffset,
      long batchTimestampMs,
      long positionBytes,
      int sizeBytes,
      int intervalBytes) {
    if (batchTimestampMs > maxTimestampMs) {
      maxTimestampMs = batchTimestampMs;
      offsetOfMaxTimestamp = lastOffset;
    }
    if (bytesSinceLastEntry > intervalBytes) {
      offsetIndex.append((int) (lastOffset - baseOffset), (int) positionBytes);
      appendTimeEntry();
      bytesSinceLastEntry = 0;
    }
    bytesSinceLastEntry += sizeBytes;
  }

  /** Adds the final time index entry, for the maximum timestamp, when the segment is closed. */
  void seal() {
    appendTimeEntry();
  }

  /**
   * Replaces both index files with the given numbers of leading entries.
   *
   * @param segment the segment that these indexes belong to
   * @param fsync whether to fsync the files; the directory is not fsynced
   */
  void write(
      Disk disk,
      Path directory,
      SegmentSummary segment,
      int offsetEntries,
      int timeEntries,
      boolean fsync)
      throws IOException {
    Path offsetFile =
        directory.resolve(SegmentNames.fileName(segment, SegmentNames.OFFSET_INDEX_SUFFIX));
    writeAtomically(disk, offsetFile, offsetIndex.encode(offsetEntries), fsync);
    Path timeFile =
        directory.resolve(SegmentNames.fileName(segment, SegmentNames.TIME_INDEX_SUFFIX));
    writeAtomically(disk, timeFile, timeIndex.encode(timeEntries), fsync);
  }

  private void appendTimeEntry() {
    timeIndex.maybeAppend(maxTimestampMs, (int) (offsetOfMaxTimestamp - baseOffset));
  }

  private static void writeAtomically(Disk disk, Path path, ByteBuffer bytes, boolean fsync)
      throws IOException {
    Path tempFile = path.resolveSibling(path.getFileName() + ".tmp");
    disk.delete(tempFile);
    try (DiskFile file = disk.open(tempFile, Disk.OpenMode.CREATE)) {
      file.write(bytes, 0);
      if (fsync) {
        file.force();
      }
    }
    disk.rename(tempFile, path);
  }
}
