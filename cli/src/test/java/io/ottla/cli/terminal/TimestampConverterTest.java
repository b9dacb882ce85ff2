package io.ottla.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class TimestampConverterTest {
  @ParameterizedTest
  @CsvSource({
    "1767225600000, 1767225600000",
    "2026-01-01, 1767225600000",
    "2026-01-01 00:00Z, 1767225600000",
    "2026-01-01T00:00:00Z, 1767225600000",
    "2026-01-01t00:00:00.5z, 1767225600500",
    "2026-01-01T02:00+02, 1767225600000",
    "2026-01-01T02:00:00+0200, 1767225600000",
    "2026-01-01T02:00:00+02:00, 1767225600000",
    "2025-12-31T19:00:00-05:00, 1767225600000"
  })
  void parsesSupportedTimestampFormats(String text, long expectedMs) {
    assertThat(TimestampConverter.parseMillis(text)).isEqualTo(expectedMs);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "soon", "2026-02-30", "2026-W01-1", "2026-01-01T25:00", "-5"})
  void rejectsInvalidTimestamp(String text) {
    assertThatThrownBy(() -> TimestampConverter.parseMillis(text))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageContaining("is not a valid time; use a format such as 2026-01-31");
  }

  @ParameterizedTest
  @ValueSource(strings = {"2026-01-01T00:00", "2026-01-01 00:00:00"})
  void rejectsTimeOfDayWithoutZoneOffset(String text) {
    assertThatThrownBy(() -> TimestampConverter.parseMillis(text))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageContaining("has no zone offset; write '" + text + "Z' for UTC");
  }

  @Test
  void suggestsLocalTimeOnlyWhereItDiffersFromUtc() {
    assertThat(TimestampConverter.missingOffset("2026-01-01T10:00", ZoneOffset.UTC))
        .hasMessageEndingWith("write '2026-01-01T10:00Z' for UTC");
    assertThat(TimestampConverter.missingOffset("2026-01-01T10:00", ZoneOffset.ofHours(2)))
        .hasMessageEndingWith("for UTC, or '2026-01-01T10:00+02:00' for local time");
  }

  @Test
  void rejectsDateThatOverflowsEpochMillis() {
    assertThatThrownBy(() -> TimestampConverter.parseMillis("+999999999-01-01"))
        .isInstanceOf(TypeConversionException.class);
  }
}
