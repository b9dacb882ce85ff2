package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicaStatus;
import org.junit.jupiter.api.Test;

class LeaderBalancerTest {
  /** The hand-over would stop the group for a second, right after its election. */
  @Test
  void theLeadIsNotHandedBackOnTheLastReportOfAKilledLeader() {
    var successor = new ReplicaStatus(true, 11, 11, 3, true, true, "");
    assertThat(
            LeaderBalancer.follows(new ReplicaStatus(true, 10, 10, 2, true, true, ""), successor))
        .isFalse();
    assertThat(
            LeaderBalancer.follows(new ReplicaStatus(true, 10, 10, 3, false, true, ""), successor))
        .isTrue();
  }
}
