package io.ottla.storage.segment;

import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Looks up offsets by timestamp, and timestamps by offset, using a segment's indexes. Thread-safe.
 */
public record SegmentTimestamps(Segment segment) {
  private static final long MAX_CLOCK_SKEW_MS = 60_000;

  /** A lookup in the open segment file. */
  @FunctionalInterface
  private interface FileLookup<T> {
    T apply(SegmentReader reader, SegmentIndexes indexes) throws IOException;
  }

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
   * returns empty if there is none. Reads only batch headers, and interpolates linearly within a
   * batch.
   */
  public OptionalLong estimateOffset(long timestampMs) throws IOException {
    return find((reader, indexes) -> reader.estimateOffset(indexes, timestampMs));
  }

  /**
   * Returns the base timestamp of the batch that contains an offset, or empty if there is no such
   * batch.
   */
  public OptionalLong estimateTimestamp(long offset) throws IOException {
    return find((reader, indexes) -> reader.estimateTimestamp(indexes, offset));
  }

  /**
   * Estimates the timestamp at an offset by interpolating within its batch, or returns empty if
   * there is no such batch. A batch with a timestamp in the future is decoded instead, because that
   * timestamp would distort the estimate for all its records.
   */
  public Optional<Long> interpolateTimestamp(long offset) throws IOException {
    long maxPlausibleMs = segment.summary().lastAppendTimeMs() + MAX_CLOCK_SKEW_MS;
    return find((reader, indexes) -> reader.interpolateTimestamp(indexes, offset, maxPlausibleMs));
  }

  private <T> T find(FileLookup<T> lookup) throws IOException {
    try {
      return find(lookup, segment.indexes());
    } catch (CorruptIndexException e) {
      return find(lookup, segment.rebuildIndexes(e));
    }
  }

  private <T> T find(FileLookup<T> lookup, SegmentIndexes indexes) throws IOException {
    return segment.withFile(
        file -> lookup.apply(segment.reader(file, BatchVerifier.ANY_EPOCH), indexes));
  }
}
