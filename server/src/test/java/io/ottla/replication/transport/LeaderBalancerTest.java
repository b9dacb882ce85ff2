package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.TestReplicationSettings;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderBalancerTest {
  @Test
  void leadershipMovesToBrokerWithSpaceAndReturnsWhenSpaceIsFreed(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, TestReplicationSettings.create()).startAll()) {
      cluster.awaitPreferredLeader(1);

      cluster.network.setLowDiskCheck(broker -> broker != 3);
      awaitLeader(cluster, 3);

      cluster.network.setLowDiskCheck(_ -> false);
      awaitLeader(cluster, 1);
    }
  }

  private static void awaitLeader(TestCluster cluster, int broker) {
    await()
        .until(() -> {
          cluster.submitUntilApplied(1, "entry");
          return cluster.awaitLeader(1).brokerId() == broker;
        });
  }

  @Test
  void leadershipDoesNotReturnToAReplicaThatIsStillApplyingItsBacklog() {
    var leader = new ReplicaStatus(true, 5_000, 5_000, 3, true, true, List.of());
    var applying = new ReplicaStatus(true, 2_000, 5_000, 3, false, true, List.of());

    assertThat(LeaderBalancer.isCaughtUp(applying, 5_000, leader)).isFalse();
  }

  @Test
  void followerThatKeepsPaceIsCaughtUpAlthoughItsStatusIsOld() {
    var leader = new ReplicaStatus(true, 5_000, 5_000, 3, true, true, List.of());
    var oldStatus = new ReplicaStatus(true, 4_500, 4_500, 3, false, true, List.of());

    assertThat(LeaderBalancer.isCaughtUp(oldStatus, 4_999, leader)).isTrue();
    assertThat(LeaderBalancer.isCaughtUp(oldStatus, 4_600, leader)).isFalse();
  }

  /** A transfer to the dead broker would block the group for a second, right after the election. */
  @Test
  void staleStatusOfKilledLeaderDoesNotTriggerTransferBack() {
    var newLeader = new ReplicaStatus(true, 11, 11, 3, true, true, List.of());
    assertThat(
            LeaderBalancer.isCaughtUp(
                new ReplicaStatus(true, 10, 10, 2, true, true, List.of()), 10, newLeader))
        .isFalse();
    assertThat(
            LeaderBalancer.isCaughtUp(
                new ReplicaStatus(true, 10, 10, 3, false, true, List.of()), 10, newLeader))
        .isTrue();
  }
}
