package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpHeaders;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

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

  @Test
  void honorsRetryAfterHeader() {
    HttpHeaders headers = HttpHeaders.of(Map.of("Retry-After", List.of("3")), (a, b) -> true);
    HttpHeaders dateHeaders =
        HttpHeaders.of(Map.of("Retry-After", List.of("Mon, x")), (a, b) -> true);

    assertThat(BACKOFF.delayNanos(1, new Response(503, headers, new byte[0])))
        .isEqualTo(3_000_000_000L);
    assertThat(BACKOFF.delayNanos(1, new Response(503, dateHeaders, new byte[0])))
        .isLessThan(200_000_000L);
  }
}
