package io.ottla.http.json;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IsoTimeTest {
  @ParameterizedTest
  @CsvSource({
    "2026-01-01,                       2026-01-01T00:00:00Z",
    "2024-02-29,                       2024-02-29T00:00:00Z",
    "2026-01-01T12:30:15Z,             2026-01-01T12:30:15Z",
    "2026-01-01t12:30:15z,             2026-01-01T12:30:15Z",
    "2026-01-01 12:30:15Z,             2026-01-01T12:30:15Z",
    "2026-01-01T12:30Z,                2026-01-01T12:30:00Z",
    "2026-01-01T12:30:15.123456789Z,   2026-01-01T12:30:15.123456789Z",
    "'2026-01-01T12:30:15,5Z',         2026-01-01T12:30:15.5Z",
    "2026-01-01T02:00:00+02:00,        2026-01-01T00:00:00Z",
    "2026-01-01T02:00:00+0200,         2026-01-01T00:00:00Z",
    "2026-01-01T02:00:00+02,           2026-01-01T00:00:00Z",
    "2026-01-01T02:00+02,              2026-01-01T00:00:00Z",
    "2026-01-01T02:00:00 0200,         2026-01-01T00:00:00Z",
    "2025-12-31T20:30:00-0330,         2026-01-01T00:00:00Z",
    "2026-01-01T14:00:00+14:00,        2026-01-01T00:00:00Z"
  })
  void parsesCommonIso8601Variants(String text, String expected) {
    assertThat(IsoTime.parse(text)).contains(Instant.parse(expected));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "2026",
        "2026-01",
        "2026-13-01",
        "2026-02-29",
        "2026-W01-1",
        "2026-001",
        "20260101",
        "2026-01-01T",
        "2026-01-01T12Z",
        "2026-01-01T12:30",
        "2026-01-01T12:30:15",
        "2026-01-01T24:30Z",
        "2026-01-01T12:60Z",
        "2026-01-01T12:30:15.Z",
        "2026-01-01T12:30:15+2",
        "2026-01-01T12:30:15+19:00",
        "2026-01-01T12:30:15+02:60",
        "2026-01-01T12:30:15 UTC",
        "2026-01-01Z",
        "٢٠٢٦-01-01",
        " 2026-01-01"
      })
  void rejectsInvalidTimeOrMissingZone(String text) {
    assertThat(IsoTime.parse(text)).isEmpty();
  }
}
