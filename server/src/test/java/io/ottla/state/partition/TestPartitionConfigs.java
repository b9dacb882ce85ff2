package io.ottla.state.partition;

import io.ottla.state.metadata.TopicConfig;

/**
 * Builds partition configurations that preserve producer timestamps and have the default id window.
 */
public final class TestPartitionConfigs {
  private TestPartitionConfigs() {}

  /** Returns a configuration that uses either compaction or retention, but not both. */
  public static PartitionConfig of(
      long segmentBytes, long segmentMs, long retentionMs, long retentionBytes, boolean compacted) {
    return of(segmentBytes, segmentMs, retentionMs, retentionBytes, compacted, !compacted);
  }

  /** Returns a configuration in which compaction and retention are independent. */
  public static PartitionConfig of(
      long segmentBytes,
      long segmentMs,
      long retentionMs,
      long retentionBytes,
      boolean compacted,
      boolean retentionEnabled) {
    return new PartitionConfig(
        segmentBytes,
        segmentMs,
        retentionMs,
        retentionBytes,
        compacted,
        retentionEnabled,
        false,
        TopicConfig.DEFAULT_HEAP_ID_WINDOW_MS);
  }
}
