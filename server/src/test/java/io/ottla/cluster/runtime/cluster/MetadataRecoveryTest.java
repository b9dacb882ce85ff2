package io.ottla.cluster.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionConfig;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests how a topic's settings are merged when its metadata and its partitions differ after a
 * recovery.
 */
class MetadataRecoveryTest {
  @Test
  void mergedConfigDeletesOnlyWhatBothConfigsWouldDelete() {
    List<TopicConfig> configs = new ArrayList<>();
    for (CleanupPolicy policy : CleanupPolicy.values()) {
      for (double hours : new double[] {-1, 0.1, 168}) {
        for (long bytes : new long[] {-1, 10, 1_000}) {
          configs.add(
              TopicConfig.defaults(hours).withRetentionBytes(bytes).withCleanupPolicy(policy));
        }
      }
    }

    for (TopicConfig first : configs) {
      assertThat(MetadataRecovery.mergeRetention(first, PartitionConfig.of(first)))
          .isEqualTo(first);
      for (TopicConfig second : configs) {
        TopicConfig merged = MetadataRecovery.mergeRetention(first, PartitionConfig.of(second));

        assertThat(merged.compacted()).isEqualTo(first.compacted() && second.compacted());
        assertThat(retentionMs(merged))
            .isEqualTo(Math.max(retentionMs(first), retentionMs(second)));
        assertThat(retentionBytes(merged))
            .isEqualTo(Math.max(retentionBytes(first), retentionBytes(second)));
      }
    }
  }

  private static long retentionMs(TopicConfig config) {
    return config.retentionEnabled() && config.retentionMs() >= 0
        ? config.retentionMs()
        : Long.MAX_VALUE;
  }

  private static long retentionBytes(TopicConfig config) {
    long bytes = config.retentionBytes();
    return config.retentionEnabled() && bytes >= 0 ? bytes : Long.MAX_VALUE;
  }
}
