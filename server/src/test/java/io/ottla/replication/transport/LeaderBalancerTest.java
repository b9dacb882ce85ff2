package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicaStatus;
import org.junit.jupiter.api.Test;

class LeaderBalancerTest {
  /** A transfer to the dead broker would block the group for a second, right after the election. */
  @Test
  void staleStatusOfKilledLeaderDoesNotTriggerTransferBack() {
    var newLeader = new ReplicaStatus(true, 11, 11, 3, true, true, "");
    assertThat(
            LeaderBalancer.isCaughtUp(
                new ReplicaStatus(true, 10, 10, 2, true, true, ""), newLeader))
        .isFalse();
    assertThat(
            LeaderBalancer.isCaughtUp(
                new ReplicaStatus(true, 10, 10, 3, false, true, ""), newLeader))
        .isTrue();
  }
}
