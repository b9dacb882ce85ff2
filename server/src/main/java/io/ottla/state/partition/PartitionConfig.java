package io.ottla.state.partition;

import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.log.LogConfig;

/**
 * The configuration of a partition, which must be identical on all replicas. Immutable.
 *
 * @param segmentBytes a segment is rolled before it would exceed this size
 * @param segmentMs a segment is rolled once its first append is older than this
 * @param retentionMs how long records are retained after being appended, or -1 for unlimited
 * @param retentionBytes the number of bytes retained, or -1 for unlimited
 * @param compacted whether the log is compacted to the latest record for each key
 * @param retentionEnabled whether records are deleted by age and size. If false, {@code
 *     retentionMs} and {@code retentionBytes} are ignored
 * @param usesLogAppendTime whether record timestamps are overwritten with the append time of their
 *     entry
 * @param minIdWindowMs see {@link TopicConfig#minIdWindowMs}
 */
public record PartitionConfig(
    long segmentBytes,
    long segmentMs,
    long retentionMs,
    long retentionBytes,
    boolean compacted,
    boolean retentionEnabled,
    boolean usesLogAppendTime,
    long minIdWindowMs) {
  private static final long MIN_RETENTION_SEGMENT_MS = 1_000;

  /**
   * The maximum segment size of a compacted partition. It is small because the group applies no
   * other entries while compaction rewrites a segment.
   */
  private static final long MAX_COMPACTED_SEGMENT_BYTES = 16 << 20;

  /**
   * The lower bound on a segment size derived from size-based retention, which limits the number of
   * files.
   */
  private static final long MIN_RETENTION_SEGMENT_BYTES = 256 << 10;

  private static final int SEGMENTS_PER_RETENTION = 4;
  private static final int INDEX_INTERVAL_BYTES = 4096;

  public PartitionConfig {
    if (!compacted && !retentionEnabled) {
      throw new IllegalArgumentException("a partition needs compaction or retention");
    }
  }

  /**
   * Derives the partition configuration from a topic configuration. Retention deletes entire
   * segments, so a segment is limited to a fraction of the retention time and size. Compacted
   * partitions use small segments.
   */
  public static PartitionConfig of(TopicConfig config) {
    if (config.cleanupPolicy() == CleanupPolicy.NONE) {
      // A partition cannot have this policy, but unlimited retention is equivalent.
      return of(
          config
              .withCleanupPolicy(CleanupPolicy.DELETE)
              .withRetentionMs(-1)
              .withRetentionBytes(-1));
    }
    var requested =
        new PartitionConfig(
            config.segmentBytes(),
            config.segmentMs(),
            config.retentionMs(),
            config.retentionBytes(),
            config.compacted(),
            config.retentionEnabled(),
            config.usesLogAppendTime(),
            config.minIdWindowMs());
    return requested.withSegmentsUpTo(config.segmentBytes(), config.segmentMs());
  }

  /**
   * Returns a copy with the largest segments that retention and compaction allow, whatever the
   * topic has asked for.
   */
  public PartitionConfig withLargestSegments() {
    return withSegmentsUpTo(TopicConfig.MAX_SEGMENT_BYTES, Long.MAX_VALUE);
  }

  private PartitionConfig withSegmentsUpTo(long maxBytes, long maxMs) {
    long ageMs =
        !retentionEnabled || retentionMs < 0
            ? maxMs
            : Math.min(
                maxMs, Math.max(retentionMs / SEGMENTS_PER_RETENTION, MIN_RETENTION_SEGMENT_MS));
    long sizeBytes = compacted ? Math.min(maxBytes, MAX_COMPACTED_SEGMENT_BYTES) : maxBytes;
    if (retentionEnabled && retentionBytes >= 0) {
      long targetBytes = retentionBytes / SEGMENTS_PER_RETENTION;
      sizeBytes = Math.min(sizeBytes, Math.max(targetBytes, MIN_RETENTION_SEGMENT_BYTES));
    }
    return new PartitionConfig(
        sizeBytes,
        ageMs,
        retentionMs,
        retentionBytes,
        compacted,
        retentionEnabled,
        usesLogAppendTime,
        minIdWindowMs);
  }

  public LogConfig logConfig() {
    return new LogConfig(segmentBytes, segmentMs, INDEX_INTERVAL_BYTES);
  }
}
