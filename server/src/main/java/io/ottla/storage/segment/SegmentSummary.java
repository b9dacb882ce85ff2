package io.ottla.storage.segment;

/**
 * One segment at one moment. Immutable.
 *
 * @param compactions how often the segment was compacted; part of its files' names
 * @param sizeBytes the size of its {@code .log} file
 * @param lastAppendTimeMs the latest append time; meaningless while the segment is empty. A
 *     compacted segment has the latest append time of those that it replaces
 * @param maxTimestampMs the largest time of its records; -1 while it has none
 * @param firstAppendTimeMs the append time of its first batch; meaningless while the segment is
 *     empty. A compacted segment has that of the first segment that it replaces
 */
public record SegmentSummary(
    long baseOffset,
    int compactions,
    long sizeBytes,
    long lastAppendTimeMs,
    long maxTimestampMs,
    long firstAppendTimeMs) {}
