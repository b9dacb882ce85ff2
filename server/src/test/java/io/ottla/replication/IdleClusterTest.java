package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdleClusterTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @TempDir Path directory;

  @Test
  void anIdleGroupKeepsItsLeaderAndSurvivesItsCrash() throws Exception {
    Duration timeout = Duration.ofSeconds(2);
    try (var cluster = new TestCluster(directory, 3, 1, TestCluster.patient(timeout)).startAll()) {
      cluster.submitUntilApplied(1, "before");
      await().atMost(PATIENCE).until(cluster.network.activity()::isIdle);
      Leadership leader = cluster.awaitLeader(1);

      // Without heartbeats, the leader would step down, which is activity.
      await()
          .during(timeout.multipliedBy(3))
          .atMost(PATIENCE)
          .until(cluster.network.activity()::isIdle);
      assertThat(cluster.awaitLeader(1)).isEqualTo(leader);
      cluster.crash(leader.brokerId());
      cluster.submitUntilApplied(1, "after");

      cluster.awaitEqual(1);
      assertThat(cluster.state(cluster.awaitLeader(1).brokerId(), 1).payloads())
          .containsExactly("before", "after");
    }
  }
}
