package io.ottla.replication.rebuild;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RebuildErrorTimerTest {
  private final RebuildErrorTimer timer = new RebuildErrorTimer();

  @Test
  void slowRebuildThatMakesProgressIsNotAnError() {
    for (int minute = 0; minute < 10; minute++) {
      timer.onProgress(1_000 - minute);

      assertThat(timer.onFailure(SECONDS.toNanos(60L * minute))).isFalse();
    }
  }

  @Test
  void failuresAtTheSamePositionAreAnErrorOnceAMinute() {
    timer.onProgress(1_000);
    assertThat(timer.onFailure(0)).isFalse();
    timer.onProgress(1_000);

    assertThat(timer.onFailure(SECONDS.toNanos(10))).isTrue();
    assertThat(timer.onFailure(SECONDS.toNanos(69))).isFalse();
    assertThat(timer.onFailure(SECONDS.toNanos(70))).isTrue();
  }
}
