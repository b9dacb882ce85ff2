package io.ottla.replication.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class PeerLatencyTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private final PeerLatency ofOne = new PeerLatency(1);
  private final PeerLatency ofThree = new PeerLatency(3);

  private void answered(long begunNanos, long nowNanos) {
    ofOne.answered(begunNanos, nowNanos);
    ofThree.answered(begunNanos, nowNanos);
  }

  @Test
  void requestsThatWaitedForOnePauseAreOneSlowAnswer() {
    for (int i = 0; i < 6; i++) {
      answered(i * SECOND, 8 * SECOND + i);
    }

    assertThat(ofOne.at(9 * SECOND)).hasSeconds(8);
    assertThat(ofThree.at(9 * SECOND)).isZero();
  }

  @Test
  void pausesWithQuickAnswersBetweenThemAreNoRow() {
    for (long begun = 0; begun < 15 * SECOND; begun += 3 * SECOND) {
      answered(begun, begun + 2 * SECOND);
      answered(begun + 2 * SECOND, begun + 2 * SECOND + 1_000);
    }

    assertThat(ofOne.at(15 * SECOND)).hasSeconds(2);
    assertThat(ofThree.at(15 * SECOND)).isZero();
  }

  @Test
  void aRowCountsWithItsQuickestAnswerForTwentySeconds() {
    answered(0, 4 * SECOND);
    answered(4 * SECOND, 6 * SECOND);
    answered(6 * SECOND, 9 * SECOND);
    answered(9 * SECOND, 10 * SECOND);
    answered(10 * SECOND, 10 * SECOND + 1_000);

    assertThat(ofThree.at(28 * SECOND)).hasSeconds(2);
    assertThat(ofThree.at(29 * SECOND)).hasSeconds(1);
    assertThat(ofThree.at(30 * SECOND)).isZero();
  }
}
