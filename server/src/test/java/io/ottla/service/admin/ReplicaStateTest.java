package io.ottla.service.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.service.admin.ReplicaState.State;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests the states of a running replica. */
class ReplicaStateTest {
  private static final OptionalInt LEADER = OptionalInt.of(1);

  @Test
  void followerIsBehindUntilItHasCaughtUpOrHasEveryEvent() {
    assertThat(ReplicaState.running(2, LEADER, 500, false))
        .isEqualTo(new ReplicaState(2, State.BEHIND, OptionalLong.of(500)));
    assertThat(ReplicaState.running(2, LEADER, 3, true).state()).isEqualTo(State.IN_SYNC);
    assertThat(ReplicaState.running(2, LEADER, 0, false).state()).isEqualTo(State.IN_SYNC);
  }

  @Test
  void replicaWithoutALeaderIsNotInSync() {
    assertThat(ReplicaState.running(2, OptionalInt.empty(), 0, true))
        .isEqualTo(new ReplicaState(2, State.NO_LEADER, OptionalLong.empty()));
  }
}
