package io.ottla.storage.segment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The two indexes of one segment, in memory. New entries follow Kafka's rule, which depends only on
 * the batches and the interval.
 *
 * <p>One writer; any thread may look up entries.
 */
final class SegmentIndexes {
  private final long baseOffset;
  private final OffsetIndex offsets;
  private final TimeIndex times;
  private final boolean proven;
  private boolean partial;
  private long bytesSinceEntry;
  private long maxTimestampMs = -1;
  private long offsetOfMaxTimestamp;

  private SegmentIndexes(long baseOffset, OffsetIndex offsets, TimeIndex times, boolean proven) {
    this.baseOffset = baseOffset;
    this.offsets = offsets;
    this.times = times;
    this.proven = proven;
  }

  /** Returns the indexes of an empty segment. */
  static SegmentIndexes empty(long baseOffset) {
    return new SegmentIndexes(baseOffset, new OffsetIndex(), new TimeIndex(), true);
  }

  /**
   * Loads the indexes of an open segment's files, as far as they belong to the segment, and adds
   * the batches behind them. The result is empty if the indexes are not certainly right.
   *
   * <p>They are right if the last entries lead to the batches that they describe. From there the
   * headers must lead to the segment's end, without requiring an entry that does not exist. The
   * latest time must also be the segment's.
   */
  static Optional<SegmentIndexes> loadTail(Disk disk, Path directory, IndexTail tail)
      throws IOException {
    SegmentVerifier.SurveyBounds bounds = tail.bounds();
    SegmentSummary segment = bounds.summary();
    Path offsetFile = directory.resolve(SegmentNames.name(segment, SegmentNames.OFFSET_INDEX));
    Path timeFile = directory.resolve(SegmentNames.name(segment, SegmentNames.TIME_INDEX));
    if (!disk.exists(offsetFile) || !disk.exists(timeFile)) {
      return Optional.empty();
    }
    Optional<OffsetIndex> offsets =
        OffsetIndex.decode(disk.readAll(offsetFile), Long.MAX_VALUE, Long.MAX_VALUE);
    Optional<TimeIndex> times =
        TimeIndex.decode(disk.readAll(timeFile), Long.MAX_VALUE, Long.MAX_VALUE);
    if (offsets.isEmpty() || times.isEmpty()) {
      return Optional.empty();
    }
    long baseOffset = segment.baseOffset();
    OffsetIndex kept = offsets.get().cutTo(bounds.nextOffset() - baseOffset, segment.sizeBytes());
    int last = kept.count() - 1;
    if (last < 0) {
      return Optional.empty();
    }
    SegmentIndexes made =
        new SegmentIndexes(baseOffset, kept, times.get().cutTo(kept.relativeOffset(last)), false);
    return tail.leadsTo(made) && made.takeTail(tail) ? Optional.of(made) : Optional.empty();
  }

  /**
   * Walks from the last entry to the end; returns false if the batches do not produce exactly these
   * indexes.
   */
  private boolean takeTail(IndexTail tail) throws IOException {
    int last = offsets.count() - 1;
    int latest = times.count() - 1;
    if (latest >= 0) {
      maxTimestampMs = times.timestampMs(latest);
      offsetOfMaxTimestamp = baseOffset + times.relativeOffset(latest);
    }
    long positionBytes = offsets.positionBytes(last);
    boolean isWhole = tail.walk(this, positionBytes, tail.baseOffset());
    return isWhole
        && offsets.count() == last + 1
        && maxTimestampMs == tail.bounds().summary().maxTimestampMs();
  }

  /**
   * Loads the indexes of a closed segment's files. The result is empty if an index is missing,
   * cannot belong to the segment, or ends early. An index ends early if a later batch requires an
   * entry, or if the latest time has none.
   */
  static Optional<SegmentIndexes> load(Disk disk, Path directory, IndexTail tail)
      throws IOException {
    SegmentVerifier.SurveyBounds bounds = tail.bounds();
    SegmentSummary segment = bounds.summary();
    long baseOffset = segment.baseOffset();
    Path offsetFile = directory.resolve(SegmentNames.name(segment, SegmentNames.OFFSET_INDEX));
    Path timeFile = directory.resolve(SegmentNames.name(segment, SegmentNames.TIME_INDEX));
    if (!disk.exists(offsetFile) || !disk.exists(timeFile)) {
      return Optional.empty();
    }
    long offsetCount = bounds.nextOffset() - baseOffset;
    Optional<OffsetIndex> offsets =
        OffsetIndex.decode(disk.readAll(offsetFile), offsetCount, segment.sizeBytes());
    Optional<TimeIndex> times =
        TimeIndex.decode(disk.readAll(timeFile), offsetCount, segment.maxTimestampMs());
    if (offsets.isEmpty()
        || times.isEmpty()
        || times.get().latestTimestampMs() != segment.maxTimestampMs()) {
      return Optional.empty();
    }
    SegmentIndexes made = new SegmentIndexes(baseOffset, offsets.get(), times.get(), false);
    return tail.isMissing(made) ? Optional.empty() : Optional.of(made);
  }

  /**
   * Returns whether the indexes were built from the batches themselves. If not, a mismatch between
   * an entry and its batch is the index's fault.
   */
  boolean proven() {
    return proven;
  }

  /**
   * Returns whether damaged batches are missing in the indexes. Such indexes serve to find whole
   * batches, but are never written.
   */
  boolean isPartial() {
    return partial;
  }

  /** Notes that some of the segment's batches could not be read. */
  void lacksDamaged() {
    partial = true;
  }

  OffsetIndex offsets() {
    return offsets;
  }

  TimeIndex times() {
    return times;
  }

  /** Notes a batch that was written. */
  void append(
      long lastOffset, long batchTimestampMs, long positionBytes, int sizeBytes, int interval) {
    if (batchTimestampMs > maxTimestampMs) {
      maxTimestampMs = batchTimestampMs;
      offsetOfMaxTimestamp = lastOffset;
    }
    if (bytesSinceEntry > interval) {
      offsets.append((int) (lastOffset - baseOffset), (int) positionBytes);
      appendTime();
      bytesSinceEntry = 0;
    }
    bytesSinceEntry += sizeBytes;
  }

  /** Adds an entry for the latest time, since the segment is closed. */
  void close() {
    appendTime();
  }

  /**
   * Writes the first entries to both files.
   *
   * @param segment the segment of these indexes
   * @param force whether to make the files' bytes durable; their names are not
   */
  void write(
      Disk disk,
      Path directory,
      SegmentSummary segment,
      int offsetCount,
      int timeCount,
      boolean force)
      throws IOException {
    Path offsetFile = directory.resolve(SegmentNames.name(segment, SegmentNames.OFFSET_INDEX));
    write(disk, offsetFile, offsets.encode(offsetCount), force);
    Path timeFile = directory.resolve(SegmentNames.name(segment, SegmentNames.TIME_INDEX));
    write(disk, timeFile, times.encode(timeCount), force);
  }

  private void appendTime() {
    times.append(maxTimestampMs, (int) (offsetOfMaxTimestamp - baseOffset));
  }

  private static void write(Disk disk, Path path, ByteBuffer bytes, boolean force)
      throws IOException {
    Path beside = path.resolveSibling(path.getFileName() + ".tmp");
    disk.delete(beside);
    try (DiskFile file = disk.open(beside, Disk.OpenMode.CREATE)) {
      file.write(bytes, 0);
      if (force) {
        file.force();
      }
    }
    disk.rename(beside, path);
  }
}
