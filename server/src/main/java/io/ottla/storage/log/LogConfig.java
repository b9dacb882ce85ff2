package io.ottla.storage.log;

import io.ottla.storage.segment.Segment;

/**
 * The settings for rolling and indexing the segments of a log. Immutable.
 *
 * @param segmentBytes the segment size limit; an append that would exceed it rolls a new segment
 * @param segmentMs the age at which the next append rolls a new segment, measured in append time
 *     since the segment's first append
 * @param indexIntervalBytes the number of log bytes between two index entries
 */
public record LogConfig(long segmentBytes, long segmentMs, int indexIntervalBytes) {
  /** The default of Kafka's {@code index.interval.bytes}. */
  public static final int DEFAULT_INDEX_INTERVAL_BYTES = Segment.DEFAULT_INDEX_INTERVAL_BYTES;

  public LogConfig {
    if (segmentBytes < 1 || segmentMs < 1 || indexIntervalBytes < 1) {
      throw new IllegalArgumentException(
          "log settings must be positive: segmentBytes=%d segmentMs=%d indexIntervalBytes=%d"
              .formatted(segmentBytes, segmentMs, indexIntervalBytes));
    }
  }
}
