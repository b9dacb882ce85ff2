package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("merge")
class IdleClusterTest {

  @TempDir Path directory;

  @Test
  void idleGroupKeepsLeaderAndFailsOverWhenItCrashes() throws Exception {
    ReplicationSettings settings = TestReplicationSettings.create();
    try (var cluster = new TestCluster(directory, 3, 1, settings).startAll()) {
      cluster.submitUntilApplied(1, "before");
      await().until(cluster.network.idleTracker()::isIdle);
      Leadership leader = cluster.awaitLeader(1);

      // A leader that steps down, or a follower that requests votes, would end the idle period.
      await()
          .during(settings.electionTimeoutMax().multipliedBy(3))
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
