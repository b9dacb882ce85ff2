package io.ottla.service.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PauseDetectorTest {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final AtomicLong nowNanos = new AtomicLong();
  private final PauseDetector detector = new PauseDetector(nowNanos::get);

  private void runTimerAndAdvance(Duration duration) {
    detector.onTimerRun(INTERVAL);
    nowNanos.addAndGet(duration.toNanos());
  }

  @Test
  void slightlyLateTimerIsNoPause() {
    runTimerAndAdvance(INTERVAL.plusMillis(999));

    assertThat(detector.isInGracePeriod()).isFalse();
  }

  @Test
  void gracePeriodIsAsLongAsAShortPause() {
    runTimerAndAdvance(INTERVAL.plusSeconds(2));
    assertThat(detector.isInGracePeriod()).as("before the timer runs").isTrue();

    runTimerAndAdvance(Duration.ofMillis(1_999));
    assertThat(detector.isInGracePeriod()).isTrue();
    runTimerAndAdvance(Duration.ofMillis(1));
    assertThat(detector.isInGracePeriod()).isFalse();
  }

  @Test
  void noticesAPauseThatEndsJustAfterASessionHasExpired() {
    Duration expiry = Duration.ofSeconds(8);
    Duration pauseStart = Duration.ofSeconds(4);
    while (nowNanos.get() < pauseStart.toNanos()) {
      Duration sleep = PauseDetector.maxSleep(expiry.minusNanos(nowNanos.get()));
      detector.onTimerRun(sleep);
      nowNanos.set(Math.min(nowNanos.get() + sleep.toNanos(), pauseStart.toNanos()));
    }

    nowNanos.set(expiry.plusMillis(600).toNanos());

    assertThat(detector.isInGracePeriod()).isTrue();
  }

  @Test
  void timerSleepsLongWhileNoSessionIsAboutToExpire() {
    assertThat(PauseDetector.maxSleep(Duration.ofSeconds(45))).hasSeconds(35);
    assertThat(PauseDetector.maxSleep(Duration.ZERO)).isZero();
  }

  @Test
  void gracePeriodAfterALongPauseIsTenSeconds() {
    runTimerAndAdvance(Duration.ofHours(1));

    runTimerAndAdvance(INTERVAL);
    assertThat(detector.isInGracePeriod()).isTrue();
    runTimerAndAdvance(INTERVAL);
    assertThat(detector.isInGracePeriod()).isFalse();
  }
}
