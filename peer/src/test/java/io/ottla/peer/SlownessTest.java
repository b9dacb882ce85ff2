package io.ottla.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SlownessTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private final Slowness slowness = new Slowness();

  @Test
  void oneLongPauseAmongQuickAnswersIsNotThreeSlowOnes() {
    slowness.answered(0, 8 * SECOND);
    for (int i = 0; i < 10; i++) {
      slowness.answered(8 * SECOND, 8 * SECOND + 1_000);
    }

    assertThat(slowness.ofAtLeast(1, 9 * SECOND)).hasSeconds(8);
    assertThat(slowness.ofAtLeast(3, 9 * SECOND)).isZero();
  }

  @Test
  void slowAnswersCountForTwentySeconds() {
    slowness.answered(0, 2 * SECOND);
    slowness.answered(2 * SECOND, 3 * SECOND);
    slowness.answered(3 * SECOND, 6 * SECOND);

    assertThat(slowness.ofAtLeast(3, 21 * SECOND)).hasSeconds(1);
    assertThat(slowness.ofAtLeast(3, 22 * SECOND)).isZero();
  }
}
