package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.bucket4j.TimeMeter;
import java.time.Duration;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class QuotaTrackerTest {
  private long nowNanos;

  private final TimeMeter timeMeter =
      new TimeMeter() {
        @Override
        public long currentTimeNanos() {
          return nowNanos;
        }

        @Override
        public boolean isWallClockBased() {
          return false;
        }
      };

  private static OptionalLong limitOf(long limit) {
    return OptionalLong.of(limit);
  }

  @Test
  void supportsRatesAboveOneTokenPerNanosecond() {
    OptionalLong limit = limitOf(1_000_000_000_000L);
    QuotaTracker tracker = new QuotaTracker(new RateLimits(limit, limit, limit), timeMeter);

    assertThat(tracker.recordReceived(1L << 32)).isZero();
    nowNanos += Duration.ofDays(1).toNanos();
    assertThat(tracker.tryAcquireRequest()).isZero();
  }

  @Test
  void throttlesRequestsAboveRateLimit() {
    QuotaTracker tracker =
        new QuotaTracker(
            new RateLimits(limitOf(10), OptionalLong.empty(), OptionalLong.empty()), timeMeter);
    for (int i = 0; i < 10; i++) {
      assertThat(tracker.tryAcquireRequest()).isZero();
    }

    assertThat(tracker.tryAcquireRequest()).isEqualTo(Duration.ofMillis(100));

    nowNanos += Duration.ofMillis(100).toNanos();
    assertThat(tracker.tryAcquireRequest()).isZero();
    assertThat(tracker.tryAcquireRequest()).isPositive();
  }

  @Test
  void bytesAboveQuotaDelayLaterRequests() {
    QuotaTracker tracker =
        new QuotaTracker(
            new RateLimits(OptionalLong.empty(), limitOf(1024), limitOf(2048)), timeMeter);

    assertThat(tracker.recordReceived(3 * 1024)).isEqualTo(Duration.ofSeconds(2));
    assertThat(tracker.tryAcquireRequest()).isGreaterThan(Duration.ofSeconds(1));

    nowNanos += Duration.ofMillis(2100).toNanos();
    assertThat(tracker.tryAcquireRequest()).isZero();
    assertThat(tracker.recordSent(2048)).isZero();
    assertThat(tracker.recordSent(2048)).isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void unlimitedTrackerNeverThrottles() {
    assertThat(QuotaTracker.UNLIMITED.recordReceived(Long.MAX_VALUE)).isZero();
    assertThat(QuotaTracker.UNLIMITED.tryAcquireRequest()).isZero();
    assertThatThrownBy(() -> new RateLimits(limitOf(0), OptionalLong.empty(), OptionalLong.empty()))
        .hasMessageContaining("at least 1");
  }
}
