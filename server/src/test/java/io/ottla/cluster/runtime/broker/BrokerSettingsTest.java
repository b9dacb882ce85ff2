package io.ottla.cluster.runtime.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.memory.MemoryBudget;
import org.junit.jupiter.api.Test;

class BrokerSettingsTest {
  @Test
  void scrubRateIsPreservedWhenOtherSettingsChange() {
    BrokerSettings settings = TestDeployment.productionSettings();
    assertThat(settings.scrubBytesPerSecond()).isEqualTo(4 << 20);

    BrokerSettings slow = withScrubRate(settings, 1_000).withMemory(MemoryBudget.ofHeap(1 << 30));

    assertThat(slow.scrubBytesPerSecond()).isEqualTo(1_000);
    assertThat(withScrubRate(slow, settings.scrubBytesPerSecond()).withMemory(settings.memory()))
        .isEqualTo(settings);
  }

  @Test
  void rejectsZeroScrubRate() {
    BrokerSettings settings = TestDeployment.productionSettings();

    assertThatThrownBy(() -> withScrubRate(settings, 0))
        .isInstanceOf(IllegalArgumentException.class);
  }

  /** Returns a copy with the given scrub rate. */
  private static BrokerSettings withScrubRate(BrokerSettings settings, long bytesPerSecond) {
    return new BrokerSettings(
        settings.replication(),
        settings.maxGroupReplicas(),
        settings.maxOpenFilesPerBroker(),
        settings.retentionInterval(),
        settings.catalogInterval(),
        settings.compactionInterval(),
        settings.tombstoneRetention(),
        bytesPerSecond,
        settings.memory(),
        settings.maxTopicPartitions(),
        settings.bucket());
  }
}
