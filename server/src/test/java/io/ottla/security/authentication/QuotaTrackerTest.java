package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.bucket4j.TimeMeter;
import java.time.Duration;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class QuotaTrackerTest {
  private long nowNanos;

  private final TimeMeter time =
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

  private static OptionalLong of(long limit) {
    return OptionalLong.of(limit);
  }

  @Test
  void moreRequestsThanTheLimitHaveToWait() {
    QuotaTracker meter =
        new QuotaTracker(new RateLimits(of(10), OptionalLong.empty(), OptionalLong.empty()), time);
    for (int i = 0; i < 10; i++) {
      assertThat(meter.request()).isZero();
    }

    assertThat(meter.request()).isEqualTo(Duration.ofMillis(100));

    nowNanos += Duration.ofMillis(100).toNanos();
    assertThat(meter.request()).isZero();
    assertThat(meter.request()).isPositive();
  }

  @Test
  void bytesAreOwedAndThenWaitedFor() {
    QuotaTracker meter =
        new QuotaTracker(new RateLimits(OptionalLong.empty(), of(1024), of(2048)), time);

    assertThat(meter.received(3 * 1024)).isEqualTo(Duration.ofSeconds(2));
    assertThat(meter.request()).isGreaterThan(Duration.ofSeconds(1));

    nowNanos += Duration.ofMillis(2100).toNanos();
    assertThat(meter.request()).isZero();
    assertThat(meter.sent(2048)).isZero();
    assertThat(meter.sent(2048)).isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void withoutLimitsNothingWaits() {
    assertThat(QuotaTracker.UNLIMITED.received(Long.MAX_VALUE)).isZero();
    assertThat(QuotaTracker.UNLIMITED.request()).isZero();
    assertThatThrownBy(() -> new RateLimits(of(0), OptionalLong.empty(), OptionalLong.empty()))
        .hasMessageContaining("at least 1");
  }
}
