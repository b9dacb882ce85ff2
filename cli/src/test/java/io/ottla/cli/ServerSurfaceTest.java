package io.ottla.cli;

import static io.ottla.platform.stability.Stability.EXPERIMENTAL;
import static io.ottla.platform.stability.Stability.STABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.stability.Stability;
import io.ottla.server.config.Setting;
import io.ottla.server.config.ValueType;
import io.ottla.testkit.stability.Surface;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerSurfaceTest {
  @Test
  void detectsRenamedLoweredOrChangedSetting() {
    List<String> before = setting("log.level", STABLE, "info").lines();

    assertThat(setting("log_level", STABLE, "info").breakingChangesSince(before)).isNotEmpty();
    assertThat(setting("log.level", EXPERIMENTAL, "info").breakingChangesSince(before))
        .isNotEmpty();
    assertThat(setting("log.level", STABLE, "warn").breakingChangesSince(before)).isNotEmpty();
    assertThat(setting("log.level", STABLE, "info").breakingChangesSince(before)).isEmpty();
    assertThat(setting("log.level", EXPERIMENTAL, "info").lines()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "delay, GAUGE, [stable] Lag., group topic, false",
    "lag, COUNTER, [stable] Lag., group topic, false",
    "lag, GAUGE, [experimental] Lag., group topic, false",
    "lag, GAUGE, [stable] Lag., group, false",
    "lag, GAUGE, [stable] Lag., group topic partition, false",
    "lag, GAUGE, [stable] Another text., topic group, true"
  })
  void metricKeepsItsNameTypeLevelAndLabels(
      String name, String type, String help, String labels, boolean isCompatible) {
    List<String> before = metric("lag", "GAUGE", "[stable] Lag.", "group topic").lines();

    List<String> changes = metric(name, type, help, labels).breakingChangesSince(before);

    assertThat(changes.isEmpty()).as("%s", changes).isEqualTo(isCompatible);
  }

  @Test
  void metricNeedsALevel() {
    assertThat(metric("lag", "GAUGE", "Lag.", "group").errors()).hasSize(1);
  }

  private static Surface setting(String key, Stability level, String defaultText) {
    Surface surface = new Surface();
    ServerSurface.addSetting(
        surface, new Setting<>(key, level, ValueType.text(), Optional.of(defaultText), "Help."));
    return surface;
  }

  private static Surface metric(String name, String type, String help, String labels) {
    Surface surface = new Surface();
    ServerSurface.addMetric(surface, name, type, help, List.of(labels.split(" ", -1)));
    return surface;
  }
}
