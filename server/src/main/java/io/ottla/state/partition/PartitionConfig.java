package io.ottla.state.partition;

import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.log.LogConfig;
import java.time.Duration;

/**
 * The configuration of a partition, on which all replicas must agree. Immutable.
 *
 * @param segmentBytes the size limit of a segment, which is closed before it grows beyond this
 * @param segmentMs the age limit of a segment, which is closed once its first append is older than
 *     this
 * @param retentionMs the time for which records are kept after they were appended, -1 = for ever
 * @param retentionBytes the number of bytes that are kept, -1 = all
 * @param compacted whether only the newest record of each key must be kept
 * @param retained whether records are removed by age and size. If not, {@code retentionMs} and
 *     {@code retentionBytes} have no effect.
 * @param stamped whether appended records get the time of their entry
 */
public record PartitionConfig(
    long segmentBytes,
    long segmentMs,
    long retentionMs,
    long retentionBytes,
    boolean compacted,
    boolean retained,
    boolean stamped) {
  private static final long LONGEST_SEGMENT_MS = Duration.ofDays(7).toMillis();
  private static final long SHORTEST_SEGMENT_MS = 1_000;

  /**
   * The size limit of a compacted partition's segments. The group's entries wait while compaction
   * rewrites a segment, so this must not take long.
   */
  private static final long LARGEST_COMPACTED_SEGMENT_BYTES = 16 << 20;

  /** The smallest size limit that a retention by size gives to segments. Each one costs files. */
  private static final long SMALLEST_RETAINED_SEGMENT_BYTES = 256 << 10;

  private static final int SEGMENTS_PER_RETENTION = 4;
  private static final int INDEX_INTERVAL_BYTES = 4096;

  /**
   * Returns the configuration that the metadata wants. Records are removed by whole segments, so a
   * segment covers at most a fraction of the retention time and size. A compacted partition has
   * small segments.
   */
  public static PartitionConfig of(TopicConfig config) {
    long retentionMs = config.retentionMs();
    long segmentMs =
        retentionMs < 0
            ? LONGEST_SEGMENT_MS
            : Math.clamp(
                retentionMs / SEGMENTS_PER_RETENTION, SHORTEST_SEGMENT_MS, LONGEST_SEGMENT_MS);
    long segmentBytes =
        config.compacted()
            ? Math.min(config.segmentBytes(), LARGEST_COMPACTED_SEGMENT_BYTES)
            : config.segmentBytes();
    if (config.retained() && config.retentionBytes() >= 0) {
      long fraction = config.retentionBytes() / SEGMENTS_PER_RETENTION;
      segmentBytes = Math.min(segmentBytes, Math.max(fraction, SMALLEST_RETAINED_SEGMENT_BYTES));
    }
    return new PartitionConfig(
        segmentBytes,
        segmentMs,
        retentionMs,
        config.retentionBytes(),
        config.compacted(),
        config.retained(),
        config.stamped());
  }

  /** Creates a configuration by which records keep their times. */
  public PartitionConfig(
      long segmentBytes,
      long segmentMs,
      long retentionMs,
      long retentionBytes,
      boolean compacted,
      boolean retained) {
    this(segmentBytes, segmentMs, retentionMs, retentionBytes, compacted, retained, false);
  }

  /**
   * Creates a configuration that either compacts the partition, or removes records by age and size.
   */
  public PartitionConfig(
      long segmentBytes, long segmentMs, long retentionMs, long retentionBytes, boolean compacted) {
    this(segmentBytes, segmentMs, retentionMs, retentionBytes, compacted, !compacted);
  }

  LogConfig logConfig() {
    return new LogConfig(segmentBytes, segmentMs, INDEX_INTERVAL_BYTES);
  }
}
