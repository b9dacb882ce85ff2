package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WrongClocksTest {
  @Test
  void logsAWrongClockOnceAndListsItUntilItIsCorrected() {
    List<String> log = new ArrayList<>();
    var clocks = new WrongClocks(log::add);

    clocks.update(Map.of(1, 100_000L, 2, 109_000L, 3, 40_000L), 100_000);
    clocks.update(Map.of(1, 101_000L, 2, 110_000L, 3, 41_000L), 101_000);

    assertThat(log)
        .containsExactly(
            "the clock of node 3 is 60 s behind the other nodes: restore its time synchronization")
        .isEqualTo(clocks.describe());
    clocks.update(Map.of(1, 102_000L, 2, 111_000L, 3, 102_000L), 102_000);
    assertThat(clocks.describe()).isEmpty();
  }
}
