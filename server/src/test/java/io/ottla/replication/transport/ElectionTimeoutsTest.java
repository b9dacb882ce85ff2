package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.transport.ElectionTimeouts.TimeoutRange;
import org.junit.jupiter.api.Test;

class ElectionTimeoutsTest {
  private static final TimeoutRange DEFAULT_RANGE = new TimeoutRange(700, 1_300);

  @Test
  void latencyWithinElectionTimeoutKeepsDefaultRange() {
    assertThat(DEFAULT_RANGE.extend(DEFAULT_RANGE, 700)).isEqualTo(DEFAULT_RANGE);
  }

  /** Ratis may read the minimum before an update and the maximum after it. */
  @Test
  void rangeShrinksInTwoStepsSoMinimumNeverExceedsMaximum() {
    TimeoutRange extended = DEFAULT_RANGE.extend(DEFAULT_RANGE, 4_500);
    TimeoutRange intermediate = DEFAULT_RANGE.extend(extended, 0);

    assertThat(extended.minMs()).isEqualTo(4_500);
    assertThat(intermediate).isEqualTo(new TimeoutRange(700, 4_500));
    assertThat(DEFAULT_RANGE.extend(intermediate, 0)).isEqualTo(DEFAULT_RANGE);
  }
}
