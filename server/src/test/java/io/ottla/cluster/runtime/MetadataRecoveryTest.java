package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionConfig;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The settings of a topic whose metadata and partitions disagree after a recovery. */
class MetadataRecoveryTest {
  @Test
  void settingsRemoveWhatBothWouldRemoveAndNothingElse() {
    List<TopicConfig> all = new ArrayList<>();
    for (CleanupPolicy policy : CleanupPolicy.values()) {
      for (double hours : new double[] {-1, 0.1, 168}) {
        for (long bytes : new long[] {-1, 10, 1_000}) {
          all.add(TopicConfig.defaults(hours).withRetentionBytes(bytes).withCleanupPolicy(policy));
        }
      }
    }

    for (TopicConfig one : all) {
      assertThat(MetadataRecovery.keepingMore(one, PartitionConfig.of(one))).isEqualTo(one);
      for (TopicConfig other : all) {
        TopicConfig both = MetadataRecovery.keepingMore(one, PartitionConfig.of(other));

        assertThat(both.compacted()).isEqualTo(one.compacted() && other.compacted());
        assertThat(keptMs(both)).isEqualTo(Math.max(keptMs(one), keptMs(other)));
        assertThat(keptBytes(both)).isEqualTo(Math.max(keptBytes(one), keptBytes(other)));
      }
    }
  }

  private static long keptMs(TopicConfig config) {
    return config.retentionEnabled() && config.retentionMs() >= 0
        ? config.retentionMs()
        : Long.MAX_VALUE;
  }

  private static long keptBytes(TopicConfig config) {
    long bytes = config.retentionBytes();
    return config.retentionEnabled() && bytes >= 0 ? bytes : Long.MAX_VALUE;
  }
}
