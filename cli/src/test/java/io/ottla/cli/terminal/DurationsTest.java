package io.ottla.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationsTest {
  @ParameterizedTest
  @CsvSource({"45s, PT45S", "10m, PT10M", "12h, PT12H", "90d, P90D", "999999999d, P999999999D"})
  void parsesEachUnit(String text, Duration expected) {
    assertThat(Durations.parse(text)).contains(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "10", "m", "-1h", "1.5h", "1h30m", "10ms", "10M", "1000000000d"})
  void rejectsAnyOtherText(String text) {
    assertThat(Durations.parse(text)).isEmpty();
  }
}
