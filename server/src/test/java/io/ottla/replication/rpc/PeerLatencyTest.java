package io.ottla.replication.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class PeerLatencyTest {
  private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();

  private final PeerLatency windowOfOne = new PeerLatency(1);
  private final PeerLatency windowOfThree = new PeerLatency(3);

  private void recordResponse(long startNanos, long nowNanos) {
    windowOfOne.recordResponse(startNanos, nowNanos);
    windowOfThree.recordResponse(startNanos, nowNanos);
  }

  @Test
  void requestsDelayedBySamePauseCountAsOneSlowResponse() {
    for (int i = 0; i < 6; i++) {
      recordResponse(i * SECOND_NANOS, 8 * SECOND_NANOS + i);
    }

    assertThat(windowOfOne.estimate(9 * SECOND_NANOS)).hasSeconds(8);
    assertThat(windowOfThree.estimate(9 * SECOND_NANOS)).isZero();
  }

  @Test
  void fastResponseResetsConsecutiveSlowResponses() {
    for (long startNanos = 0; startNanos < 15 * SECOND_NANOS; startNanos += 3 * SECOND_NANOS) {
      recordResponse(startNanos, startNanos + 2 * SECOND_NANOS);
      recordResponse(startNanos + 2 * SECOND_NANOS, startNanos + 2 * SECOND_NANOS + 1_000);
    }

    assertThat(windowOfOne.estimate(15 * SECOND_NANOS)).hasSeconds(2);
    assertThat(windowOfThree.estimate(15 * SECOND_NANOS)).isZero();
  }

  @Test
  void reportsFastestOfConsecutiveSlowResponsesForTwentySeconds() {
    recordResponse(0, 4 * SECOND_NANOS);
    recordResponse(4 * SECOND_NANOS, 6 * SECOND_NANOS);
    recordResponse(6 * SECOND_NANOS, 9 * SECOND_NANOS);
    recordResponse(9 * SECOND_NANOS, 10 * SECOND_NANOS);
    recordResponse(10 * SECOND_NANOS, 10 * SECOND_NANOS + 1_000);

    assertThat(windowOfThree.estimate(28 * SECOND_NANOS)).hasSeconds(2);
    assertThat(windowOfThree.estimate(29 * SECOND_NANOS)).hasSeconds(1);
    assertThat(windowOfThree.estimate(30 * SECOND_NANOS)).isZero();
  }
}
