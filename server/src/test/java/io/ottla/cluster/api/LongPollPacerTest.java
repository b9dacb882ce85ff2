package io.ottla.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Polls overlap by running inside each other's reads. A pause does not advance the clock. */
class LongPollPacerTest {
  private static final Duration WAIT = Duration.ofSeconds(5);

  private long nowMs;
  private final List<Long> pausesMs = new ArrayList<>();
  private final LongPollPacer pacer =
      new LongPollPacer(() -> nowMs * 1_000_000, pause -> pausesMs.add(pause.toMillis()));

  @Test
  void clientThatPollsAloneNeverPauses() {
    for (int i = 0; i < 10; i++) {
      overlap(1, 5);
    }

    assertThat(pausesMs).isEmpty();
  }

  @Test
  void pollsAfterAnOverlapStartTogether() {
    overlap(3, 2);

    overlap(1, 5);
    overlap(1, 5);
    overlap(1, 5);
    overlap(1, 5);

    assertThat(pausesMs).containsExactly(12L, 7L, 2L);
  }

  @Test
  void slowBarrierCausesOnlyTheLongestPause() {
    overlap(10, 2_000);

    overlap(1, LongPollPacer.MAX_PAUSE.toMillis());
    overlap(1, 1);

    assertThat(pausesMs).containsExactly(LongPollPacer.MAX_PAUSE.toMillis());
  }

  @Test
  void requestWithABacklogOrAShortWaitNeverPauses() throws InterruptedException {
    overlap(10, 5);

    pacer.pace(WAIT, 100, () -> 16, () -> "a backlog");
    pacer.pace(WAIT, 1, () -> 1, () -> "a full response");
    pacer.pace(Duration.ofMillis(39), 100, () -> 0, () -> "a short wait");

    assertThat(pausesMs).isEmpty();
  }

  @Test
  void failedReadDoesNotOverlapLaterOnes() {
    assertThatThrownBy(() ->
            pacer.pace(
                WAIT,
                100,
                () -> 0,
                () -> {
                  throw new IllegalStateException("failed");
                }))
        .hasMessage("failed");

    overlap(1, 5);
    overlap(1, 5);

    assertThat(pausesMs).isEmpty();
  }

  /** Runs polls that start and end together, and returns the time afterwards. */
  private long overlap(int polls, long readMs) {
    if (polls == 0) {
      nowMs += readMs;
      return nowMs;
    }
    return assertDoesNotThrow(
        () -> pacer.pace(WAIT, 100, () -> 0, () -> overlap(polls - 1, readMs)));
  }
}
