package io.ottla.service.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CircuitBreakerTest {
  private long nowMs = -5000;
  private final CircuitBreaker breaker = new CircuitBreaker(() -> nowMs);

  @ParameterizedTest
  @ValueSource(ints = {307, 400, 404, 422, 500})
  void rejectedEventsNeverOpenTheBreaker(int status) {
    for (int i = 0; i < 1000; i++) {
      record(status, 0, false);
    }

    assertThat(breaker.isOpen()).isFalse();
    assertThat(breaker.waitMs()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 408, 429, 502, 503, 504})
  void onlyFailedProbesIncreaseTheBackoff(int status) {
    for (int i = 0; i < CircuitBreaker.DOWN_AFTER_FAILURES + 9; i++) {
      record(status, 0, false);
    }

    for (long seconds : List.of(1L, 2L, 4L, 8L, 16L, 30L, 30L)) {
      assertThat(breaker.waitMs()).isEqualTo(seconds * 1000);
      nowMs += breaker.waitMs();
      record(status, 0, true);
    }
    assertThat(breaker.downtime()).hasSeconds(status == 429 ? 0 : 91);
    record(400, 0, true);
    assertThat(breaker.isOpen()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void waitsAsLongAsAskedAndOtherwiseAtMostThirtySeconds(long seed) {
    Random random = new Random(seed);
    List<Integer> statuses = List.of(200, 400, 429, 500, 503);
    long askedUntilMs = nowMs;
    for (int step = 0; step < 5000; step++) {
      boolean isOutage = step % 100 < 40;
      int status = isOutage ? 0 : statuses.get(random.nextInt(statuses.size()));
      long retryAfterMs = status >= 400 && random.nextInt(10) == 0 ? random.nextLong(100_000) : 0;

      record(status, retryAfterMs, breaker.isOpen() && breaker.waitMs() == 0);

      askedUntilMs = Math.max(askedUntilMs, nowMs + retryAfterMs);
      assertThat(nowMs + breaker.waitMs())
          .isBetween(askedUntilMs, Math.max(askedUntilMs, nowMs + 30_000));
      nowMs += random.nextLong(10_000);
    }
  }

  @Test
  void failuresAreForgottenAfterALongTimeWithoutRequests() {
    for (int i = 0; i < CircuitBreaker.DOWN_AFTER_FAILURES; i++) {
      record(503, 0, false);
    }

    nowMs += Duration.ofDays(6).toMillis();

    assertThat(breaker.isDown()).isFalse();
    record(503, 0, true);
    assertThat(breaker.downtime()).isZero();
  }

  private void record(int status, long retryAfterMs, boolean isProbe) {
    breaker.record(new DeliveryAttempt(Instant.EPOCH, status, "", retryAfterMs), isProbe);
  }
}
