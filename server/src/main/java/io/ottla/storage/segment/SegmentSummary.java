package io.ottla.storage.segment;

/**
 * A snapshot of a segment's metadata. Immutable.
 *
 * @param compactions the number of times that the segment has been rewritten; see {@link
 *     SegmentNames}
 * @param sizeBytes the size of the {@code .log} file
 * @param lastAppendTimeMs the latest append time; undefined if the segment is empty. A compacted
 *     segment inherits the maximum of the segments that it replaces
 * @param maxTimestampMs the largest record timestamp, or -1 if there is none
 * @param firstAppendTimeMs the append time of the first batch; undefined if the segment is empty. A
 *     compacted segment inherits it from the first segment that it replaces
 */
public record SegmentSummary(
    long baseOffset,
    int compactions,
    long sizeBytes,
    long lastAppendTimeMs,
    long maxTimestampMs,
    long firstAppendTimeMs) {}
