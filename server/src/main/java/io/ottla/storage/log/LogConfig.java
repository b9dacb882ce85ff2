package io.ottla.storage.log;

import io.ottla.storage.segment.OffsetIndex;

/**
 * The rules by which a log cuts its bytes into files. Immutable.
 *
 * @param segmentBytes the size beyond which a segment does not grow: it is closed and the next one
 *     begins
 * @param segmentMs the age, since its first append, at which the next append closes a segment;
 *     measured in append times
 * @param indexIntervalBytes bytes of batches between two entries of an index
 */
public record LogConfig(long segmentBytes, long segmentMs, int indexIntervalBytes) {
  /** Kafka's default interval. */
  public static final int DEFAULT_INDEX_INTERVAL_BYTES = OffsetIndex.USUAL_INTERVAL_BYTES;

  public LogConfig {
    if (segmentBytes < 1 || segmentMs < 1 || indexIntervalBytes < 1) {
      throw new IllegalArgumentException(
          "not positive: segmentBytes=%d segmentMs=%d indexIntervalBytes=%d"
              .formatted(segmentBytes, segmentMs, indexIntervalBytes));
    }
  }
}
