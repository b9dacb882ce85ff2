package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.HangingDisk;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.TimeDuration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests a broker whose disk hangs while clients keep writing. The journal's write queue fills up,
 * and the next append blocks while holding the journal lock.
 *
 * <p>These tests run in isolation. A full queue causes GC pauses longer than the election timeout,
 * which would depose the leaders of other tests.
 */
@Isolated
@Tag("soak")
class HangingJournalTest {

  @TempDir Path directory;
  private final HangingDisk disk = new HangingDisk();

  private TestCluster startCluster(Duration stallTimeout) throws Exception {
    TestCluster cluster =
        new TestCluster(directory, 3, 1, TestCluster.withStallTimeout(stallTimeout));
    cluster.disk = disk.disk();
    cluster.startAll();
    cluster.submitUntilApplied(1, "first");
    cluster.awaitConvergence(1);
    cluster.awaitPreferredLeader(1);
    return cluster;
  }

  /**
   * Hangs the disk of the leader, broker 1, and submits entries until an append blocks with the
   * journal lock held.
   */
  private void fillLeaderWriteQueue(TestCluster cluster) {
    RaftLogBase journal = journal(cluster);
    disk.hang(cluster.brokerDirectory(1));
    GroupReplica leader = replica(cluster);
    Awaitility.await()
        .until(() -> {
          // Submit on every poll, because broker 1 may have lost its leadership temporarily.
          Thread.ofPlatform().daemon().start(() -> submitUntilFull(leader));
          return isLocked(journal);
        });
  }

  /**
   * Submits more entries than the write queue holds, so that an append blocks while holding the
   * lock.
   */
  private static void submitUntilFull(GroupReplica leader) {
    long term = leader.status().term();
    for (int i = 0; i < 10_000; i++) {
      var _ = leader.submit(term, ByteBuffer.allocate(1_000));
    }
  }

  /** Returns the replica on broker 1. */
  private static GroupReplica replica(TestCluster cluster) {
    RaftGroupId group = RaftGroupId.valueOf(cluster.network.spec(1).id());
    return cluster
        .network
        .localEndpoint(cluster.network.peerId(1))
        .connectedReplica(group)
        .orElseThrow();
  }

  private static RaftLogBase journal(TestCluster cluster) {
    return (RaftLogBase) replica(cluster).division().getRaftLog();
  }

  private static boolean isLocked(RaftLogBase journal) throws InterruptedException {
    try (AutoCloseableLock lock = journal.tryWriteLock(TimeDuration.ONE_SECOND)) {
      return lock == null;
    }
  }

  @Test
  void fsyncedEndIsReadableWhileJournalIsLocked() throws Exception {
    try (TestCluster cluster = startCluster(Duration.ofHours(1))) {
      try (disk) {
        TermIndex fsyncedEnd = cluster.network.lastDurableEntries(cluster.network.spec(1)).get(1);
        fillLeaderWriteQueue(cluster);

        CompletableFuture<Map<Integer, TermIndex>> fsyncedEnds =
            CompletableFuture.supplyAsync(
                () -> cluster.network.lastDurableEntries(cluster.network.spec(1)),
                task -> Thread.ofPlatform().daemon().start(task));

        assertThat(fsyncedEnds.get(HangTimeout.SECONDS, TimeUnit.SECONDS).get(1))
            .isGreaterThanOrEqualTo(fsyncedEnd);
      }
    }
  }

  @Test
  void hangingLeaderJournalDoesNotBlockVotesOrWatermarksOfFollowers() throws Exception {
    try (TestCluster cluster = startCluster(Duration.ofSeconds(2))) {
      RaftLogBase journal = journal(cluster);
      disk.hang(cluster.brokerDirectory(1));
      var _ = replica(cluster).submit(cluster.awaitLeader(1).term(), ByteBuffer.allocate(4));
      try (disk;
          AutoCloseableLock _ = journal.writeLock()) {
        Awaitility.await()
            .until(() ->
                cluster
                    .network
                    .group(1)
                    .leadership()
                    .filter(leadership -> leadership.brokerId() != 1)
                    .isPresent());
        cluster.submitUntilApplied(1, "others");

        CompletableFuture<Void> stopped =
            CompletableFuture.runAsync(
                () -> cluster.stop(2), task -> Thread.ofPlatform().daemon().start(task));
        stopped.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
      }
    }
  }

  @Test
  void slowFollowerFsyncNeitherDeposesLeaderNorFailsProposal() throws Exception {
    try (TestCluster cluster = startCluster(Duration.ofHours(1))) {
      Leadership leadership = cluster.awaitLeader(1);
      CompletableFuture<ProposalOutcome> proposal;
      try (disk) {
        disk.hang(cluster.brokerDirectory(2), cluster.brokerDirectory(3));
        proposal = replica(cluster).submit(leadership.term(), ByteBuffer.allocate(4));

        Awaitility.await()
            .during(TestReplicationSettings.create().electionTimeoutMax().multipliedBy(4))
            .until(() -> cluster.network.group(1).leadership().equals(Optional.of(leadership)));
      }

      assertThat(proposal.get(HangTimeout.SECONDS, TimeUnit.SECONDS))
          .isInstanceOf(ProposalOutcome.Applied.class);
    }
  }

  @Test
  void proposalsOfAbandonedLeaderCompleteWhileItsDiskHangs() throws Exception {
    try (TestCluster cluster = startCluster(Duration.ofHours(1))) {
      try (disk) {
        disk.hang(cluster.brokerDirectory(1));
        long term = cluster.awaitLeader(1).term();
        GroupReplica leader = replica(cluster);
        CompletableFuture<ProposalOutcome> inFlight = leader.submit(term, ByteBuffer.allocate(4));

        leader.abandon();

        assertThat(inFlight.get(HangTimeout.SECONDS, TimeUnit.SECONDS)).isNotNull();
        assertThat(
                leader
                    .submit(term, ByteBuffer.allocate(4))
                    .get(HangTimeout.SECONDS, TimeUnit.SECONDS))
            .isInstanceOf(ProposalOutcome.NotAppended.class);
      }
    }
  }
}
