package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdleClusterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path directory;

  @Test
  void idleGroupKeepsLeaderAndFailsOverWhenItCrashes() throws Exception {
    Duration electionTimeout = Duration.ofSeconds(2);
    try (var cluster =
        new TestCluster(directory, 3, 1, TestCluster.withElectionTimeout(electionTimeout))
            .startAll()) {
      cluster.submitUntilApplied(1, "before");
      await().atMost(TIMEOUT).until(cluster.network.idleTracker()::isIdle);
      Leadership leader = cluster.awaitLeader(1);

      // If heartbeats stopped, the leader would step down and the cluster would no longer be idle.
      await()
          .during(electionTimeout.multipliedBy(3))
          .atMost(TIMEOUT)
          .until(cluster.network.idleTracker()::isIdle);
      assertThat(cluster.awaitLeader(1)).isEqualTo(leader);
      cluster.crash(leader.brokerId());
      cluster.submitUntilApplied(1, "after");

      cluster.awaitConvergence(1);
      assertThat(cluster.state(cluster.awaitLeader(1).brokerId(), 1).payloads())
          .containsExactly("before", "after");
    }
  }
}
