package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpHeaders;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackoffTest {
  private static final Backoff BACKOFF =
      new Backoff(Duration.ofMillis(100), Duration.ofMillis(1_000));

  @Test
  void delayDoublesUpToMaximumWithTwentyPercentJitter() {
    for (int i = 0; i < 100; i++) {
      assertThat(BACKOFF.delayNanos(1)).isBetween(80_000_000L, 100_000_000L);
      assertThat(BACKOFF.delayNanos(3)).isBetween(320_000_000L, 400_000_000L);
      assertThat(BACKOFF.delayNanos(1_000)).isBetween(800_000_000L, 1_000_000_000L);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          3                             | 3
          86400                         | 60
          999999999999999999            | 60
          Sun, 03 Jan 2027 12:00:07 GMT | 7
          Sunday, 03-Jan-27 12:00:07 GMT| 7
          Sun Jan  3 12:00:07 2027      | 7
          Mon, 04 Jan 2027 12:00:00 GMT | 60
          Sat, 02 Jan 2027 12:00:00 GMT | 0
          Mon, x                        | 0
          -5                            | 0
          NaN                           | 0
          """)
  void retryAfterLengthensTheDelayUpToOneMinute(String header, long seconds) {
    HttpHeaders headers = HttpHeaders.of(Map.of("Retry-After", List.of(header)), (_, _) -> true);
    Duration retryAfter = Response.parseRetryAfter(headers, Instant.parse("2027-01-03T12:00:00Z"));
    var response = new Response("http://gateway", 429, headers, new byte[0], retryAfter);

    long delayNanos =
        new Backoff(Duration.ZERO, Duration.ZERO).delayNanos(1, response.toException());

    assertThat(Duration.ofNanos(delayNanos)).hasSeconds(seconds);
  }
}
