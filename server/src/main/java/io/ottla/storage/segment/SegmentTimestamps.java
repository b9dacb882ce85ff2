package io.ottla.storage.segment;

import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Looks up offsets by timestamp, and timestamps by offset, using a segment's indexes. Thread-safe.
 *
 * <p>Estimates never read from the bucket, because monitoring repeats them. They assume that the
 * records of an offloaded segment are spread evenly over the time in which it was written.
 */
public record SegmentTimestamps(Segment segment) {
  private static final long MAX_CLOCK_SKEW_MS = 60_000;

  /**
   * Finds the first record at or after {@code fromOffset} whose timestamp is at least {@code
   * timestampMs}. Returns empty if there is none.
   */
  public Optional<TimestampAndOffset> findFirstAtOrAfter(long timestampMs, long fromOffset)
      throws IOException {
    return find((reader, indexes) -> reader.findFirstAtOrAfter(indexes, timestampMs, fromOffset));
  }

  /**
   * Returns the largest timestamp of the records at or after {@code fromOffset}, or -1 if there are
   * none. Scans all batch headers in that range.
   */
  public long maxTimestamp(long fromOffset) throws IOException {
    return find((reader, indexes) -> reader.maxTimestamp(indexes, fromOffset));
  }

  /**
   * Estimates the offset of the first record whose timestamp is at least {@code timestampMs}, or
   * returns empty if there is none. Interpolates linearly within a batch, unless it is small and
   * spans a long time.
   */
  public OptionalLong estimateOffset(long timestampMs) throws IOException {
    if (segment.isRemote()) {
      return OptionalLong.of(assumedOffset(timestampMs));
    }
    return find((reader, indexes) -> reader.estimateOffset(indexes, timestampMs));
  }

  /**
   * Returns the base timestamp of the batch that contains an offset, or empty if there is no such
   * batch.
   */
  public OptionalLong estimateTimestamp(long offset) throws IOException {
    if (segment.isRemote()) {
      return OptionalLong.of(assumedTimestampMs(offset));
    }
    return find((reader, indexes) -> reader.estimateTimestamp(indexes, offset));
  }

  /**
   * Estimates the timestamp at an offset by interpolating within its batch, or returns empty if
   * there is no such batch. A batch with a timestamp in the future is decoded instead, because that
   * timestamp would distort the estimate for all its records. So is a small one that spans a long
   * time.
   */
  public Optional<Long> interpolateTimestamp(long offset) throws IOException {
    if (segment.isRemote()) {
      return Optional.of(assumedTimestampMs(offset));
    }
    long maxPlausibleMs = segment.summary().lastAppendTimeMs() + MAX_CLOCK_SKEW_MS;
    return find((reader, indexes) -> reader.interpolateTimestamp(indexes, offset, maxPlausibleMs));
  }

  /**
   * Returns the assumed timestamp of an offloaded segment's last record. A timestamp in the future
   * is disregarded.
   */
  private long assumedEndMs() {
    SegmentSummary summary = segment.summary();
    return summary.maxTimestampMs() < 0
        ? summary.lastAppendTimeMs()
        : Math.min(summary.maxTimestampMs(), summary.lastAppendTimeMs());
  }

  private double assumedMsPerOffset() {
    SegmentSummary summary = segment.summary();
    double spanMs = Math.max(1, summary.lastAppendTimeMs() - summary.firstAppendTimeMs());
    return spanMs / (segment.nextOffset() - segment.baseOffset());
  }

  private long assumedTimestampMs(long offset) {
    return assumedEndMs() - (long) ((segment.nextOffset() - 1 - offset) * assumedMsPerOffset());
  }

  private long assumedOffset(long timestampMs) {
    long laterOffsets = (long) (((double) assumedEndMs() - timestampMs) / assumedMsPerOffset());
    long lastOffset = segment.nextOffset() - 1;
    return lastOffset - Math.clamp(laterOffsets, 0, lastOffset - segment.baseOffset());
  }

  private <T> T find(Segment.Lookup<T> lookup) throws IOException {
    return segment.lookUp(BatchVerifier.ANY_EPOCH, true, lookup);
  }
}
