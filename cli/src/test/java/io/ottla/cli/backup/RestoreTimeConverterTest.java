package io.ottla.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoreTimeConverterTest {
  @ParameterizedTest
  @CsvSource({"1s, 1", "10m, 600", "2h, 7200", "3d, 259200"})
  void durationMeansThatLongAgo(String text, long seconds) {
    Instant before = Instant.now();

    Instant time = new RestoreTimeConverter().convert(text);

    assertThat(time.plusSeconds(seconds + 1)).isAfter(before);
    assertThat(time.plusSeconds(seconds)).isBeforeOrEqualTo(Instant.now());
  }
}
