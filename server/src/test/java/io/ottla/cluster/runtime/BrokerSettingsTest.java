package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.memory.MemoryBudget;
import org.junit.jupiter.api.Test;

class BrokerSettingsTest {
  @Test
  void scrubRateIsPreservedWhenOtherSettingsChange() {
    BrokerSettings settings = BrokerSettings.production();
    assertThat(settings.scrubBytesPerSecond()).isEqualTo(4 << 20);

    BrokerSettings slow = settings.withScrubRate(1_000).withMemory(MemoryBudget.ofHeap(1 << 30));

    assertThat(slow.scrubBytesPerSecond()).isEqualTo(1_000);
    assertThat(slow.withScrubRate(settings.scrubBytesPerSecond()).withMemory(settings.memory()))
        .isEqualTo(settings);
  }

  @Test
  void rejectsZeroScrubRate() {
    BrokerSettings settings = BrokerSettings.production();

    assertThatThrownBy(() -> settings.withScrubRate(0))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
