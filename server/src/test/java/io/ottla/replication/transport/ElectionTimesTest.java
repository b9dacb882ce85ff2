package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.transport.ElectionTimes.TimeoutRange;
import org.junit.jupiter.api.Test;

class ElectionTimesTest {
  private static final TimeoutRange USUAL = new TimeoutRange(700, 1_300);

  @Test
  void answersThatFitIntoAnElectionChangeNothing() {
    assertThat(USUAL.after(USUAL, 700)).isEqualTo(USUAL);
  }

  /** Ratis may read the shortest time before a change, and the longest after it. */
  @Test
  void timesShrinkInTwoStepsSoThatNoReaderFindsThemInTheWrongOrder() {
    TimeoutRange slow = USUAL.after(USUAL, 4_500);
    TimeoutRange between = USUAL.after(slow, 0);

    assertThat(slow.minMs()).isEqualTo(4_500);
    assertThat(between).isEqualTo(new TimeoutRange(700, 4_500));
    assertThat(USUAL.after(between, 0)).isEqualTo(USUAL);
  }
}
