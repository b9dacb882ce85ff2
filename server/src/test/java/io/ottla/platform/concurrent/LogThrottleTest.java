package io.ottla.platform.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LogThrottleTest {
  private long nowNanos;
  private final LogThrottle throttle = new LogThrottle(2, () -> nowNanos);

  @Test
  void limitsEachSourceForAMinuteAndCountsTheRest() {
    assertThat(IntStream.range(0, 5).filter(_ -> throttle.tryAcquire("a")).toArray())
        .containsExactly(0, 1);
    assertThat(throttle.tryAcquire("b")).isTrue();
    nowNanos += Duration.ofSeconds(59).toNanos();
    assertThat(throttle.tryAcquire("a")).isFalse();

    nowNanos += Duration.ofSeconds(1).toNanos();

    assertThat(throttle.tryAcquire("a")).isTrue();
    assertThat(throttle.takeOmitted()).isEqualTo(4);
    assertThat(throttle.takeOmitted()).isZero();
  }

  @Test
  void manySourcesDoNotRaiseTheLimit() {
    assertThat(IntStream.range(0, 10_000).filter(throttle::tryAcquire).count()).isEqualTo(20);
  }
}
