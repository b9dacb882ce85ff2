package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.TestReplicationSettings;
import java.nio.file.Path;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests groups in which a replica needs entries that the leader has already purged. */
@Tag("merge")
class LaggingReplicaTest {
  @TempDir Path directory;

  private TestCluster startCluster() throws Exception {
    return new TestCluster(directory, 3, 1, TestReplicationSettings.create()).startAll();
  }

  private static void write(TestCluster cluster, String prefix, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      cluster.submitUntilApplied(1, prefix + "-" + i + "-" + "x".repeat(1_000));
    }
  }

  /** Crashes broker 2, then writes until brokers 1 and 3 have purged entries that it lacks. */
  private static void purgeWhileBrokerTwoIsDown(TestCluster cluster) throws Exception {
    write(cluster, "first", 20);
    cluster.awaitConvergence(1);
    cluster.crash(2);
    write(cluster, "away", 300);
    Awaitility.await()
        .until(() ->
            Math.min(
                    RebuildTest.journalStartIndex(cluster, 1),
                    RebuildTest.journalStartIndex(cluster, 3))
                > 30);
  }

  @Test
  void groupSurvivesOneLostDiskAndOneLaggingReplica() throws Exception {
    try (TestCluster cluster = startCluster()) {
      purgeWhileBrokerTwoIsDown(cluster);
      cluster.crashAll();
      new SystemDisk().deleteTree(cluster.brokerDirectory(1));

      cluster.start(3, true);
      cluster.start(2, true);
      cluster.start(1, true);

      write(cluster, "again", 5);
      cluster.awaitConvergence(1);
      for (int id = 1; id <= 3; id++) {
        assertThat(cluster.state(id, 1).payloads()).hasSize(325).doesNotHaveDuplicates();
      }
      assertThat(cluster.failures).isEmpty();
    }
  }

  @Test
  void laggingReplicaIsRebuiltEvenIfNeededForMajority() throws Exception {
    try (TestCluster cluster = startCluster()) {
      purgeWhileBrokerTwoIsDown(cluster);
      cluster.crashAll();

      cluster.start(3, true);
      cluster.start(2, true);

      write(cluster, "again", 5);
      cluster.awaitConvergence(1);
      assertThat(cluster.state(2, 1).payloads()).hasSize(325);
    }
  }

  @Test
  void laggingReplicaIsRebuiltOnceAndThenReplicatesFromJournal() throws Exception {
    try (TestCluster cluster = startCluster()) {
      purgeWhileBrokerTwoIsDown(cluster);
      cluster.start(2, true);
      RegisterState restartedState = cluster.state(2, 1);
      Awaitility.await().until(() -> cluster.state(2, 1) != restartedState);
      RegisterState rebuiltState = cluster.state(2, 1);

      cluster.awaitConvergence(1);
      write(cluster, "again", 50);
      cluster.awaitConvergence(1);

      assertThat(cluster.state(2, 1)).isSameAs(rebuiltState);
      assertThat(rebuiltState.payloads()).hasSize(370);
    }
  }

  @Test
  void leadershipOfIdleGroupReturnsToPreferredBrokerAfterRebuild() throws Exception {
    try (TestCluster cluster = startCluster()) {
      write(cluster, "first", 20);
      cluster.awaitConvergence(1);
      Awaitility.await().until(() -> cluster.awaitLeader(1).brokerId() == 1);
      cluster.crash(1);
      Awaitility.await().until(() -> cluster.awaitLeader(1).brokerId() != 1);
      new SystemDisk().deleteTree(cluster.brokerDirectory(1));

      cluster.start(1, true);

      Awaitility.await().until(() -> cluster.awaitLeader(1).brokerId() == 1);
      cluster.awaitConvergence(1);
      assertThat(cluster.state(1, 1).payloads()).hasSize(20);
    }
  }
}
