package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.remote.RemoteTestCluster.TestNode;
import io.ottla.replication.transport.FastFailover;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a replica that has lost its journal and can reach only a deposed leader that has not yet
 * stepped down.
 */
@Tag("merge")
class DeposedSourceTest {
  private static final int DEPOSED = 1;
  private static final int LEADER = 2;
  private static final int LOST = 3;

  @TempDir Path directory;

  @Test
  void replicaIsNotRebuiltFromDeposedLeaderThatLacksAckedEntries() throws Exception {
    Duration electionTimeout = Duration.ofSeconds(6);
    try (RemoteTestCluster cluster =
        new RemoteTestCluster(
            directory, TestCluster.withElectionTimeout(electionTimeout), Duration.ofSeconds(1))) {
      cluster.awaitPreferredLeader();
      submitUntilApplied(cluster, DEPOSED, "first");
      cluster.awaitConvergence();
      cluster.setIsolated(DEPOSED, true);
      TestNode newLeader = cluster.node(LEADER);
      FastFailover.trigger(
          newLeader.network,
          newLeader.network.spec(RemoteTestCluster.GROUP),
          newLeader.network.peerId(DEPOSED));
      submitUntilApplied(cluster, LEADER, "acked");

      cluster.crash(LOST);
      deleteAllButVoteFile(cluster, newLeader);
      cluster.setIsolated(LEADER, true);
      cluster.proxy(DEPOSED, LOST).setBlocked(false);
      cluster.proxy(LOST, DEPOSED).setBlocked(false);
      cluster.start(LOST, true);

      Awaitility.await()
          .during(Duration.ofSeconds(2))
          .until(() -> !cluster.node(LOST).broker.status(RemoteTestCluster.GROUP).running());
      cluster.setIsolated(LEADER, false);
      cluster.setIsolated(DEPOSED, false);
      assertThat(cluster.awaitConvergence()).contains("first", "acked");
    }
  }

  /**
   * Retries until the payload is applied, because leadership can change on an overloaded test host.
   */
  private static void submitUntilApplied(RemoteTestCluster cluster, int id, String payload) {
    Awaitility.await()
        .until(() -> {
          Optional<Leadership> leadership = cluster.leadershipOf(id);
          return leadership.isPresent()
              && RemoteTestCluster.awaitResult(
                      cluster
                          .node(id)
                          .network
                          .group(RemoteTestCluster.GROUP)
                          .submit(leadership.get().term(), RemoteTestCluster.bytes(payload)))
                  instanceof ProposalOutcome.Applied;
        });
  }

  private static void deleteAllButVoteFile(RemoteTestCluster cluster, TestNode anyNode)
      throws IOException {
    SystemDisk disk = new SystemDisk();
    Path brokerDirectory = cluster.brokerDirectory(LOST);
    Path voteFile =
        new ReplicaFiles(brokerDirectory, anyNode.network.spec(RemoteTestCluster.GROUP))
            .journal()
            .resolve(VoteFile.NAME);
    byte[] voteBytes = disk.readAll(voteFile);
    disk.deleteTree(brokerDirectory);
    disk.createDirectories(voteFile.getParent());
    disk.writeDurably(voteFile, voteBytes);
  }
}
