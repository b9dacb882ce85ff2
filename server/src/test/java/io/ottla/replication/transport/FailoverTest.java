package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.replication.TestCluster;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailoverTest {
  @TempDir Path directory;

  private TestCluster startCluster(int groupCount, ReplicationSettings settings) throws Exception {
    return new TestCluster(directory, 3, groupCount, settings).startAll();
  }

  /** Starts a cluster whose election timeout is too long to expire during a test. */
  private TestCluster startWithLongElectionTimeout() throws Exception {
    TestCluster cluster = startCluster(1, TestCluster.withElectionTimeout(Duration.ofHours(1)));
    FirstElection.await(1, List.of(cluster.network));
    return cluster;
  }

  private static ByteBuffer bytes(String payload) {
    return ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8));
  }

  /** A follower may need two election timeouts before it becomes a candidate. */
  @Test
  void electionTimeoutAllowsFailoverWithinThreeSeconds() {
    assertThat(ReplicationSettings.production().electionTimeoutMax().multipliedBy(2))
        .isLessThan(Duration.ofSeconds(3));
  }

  @Test
  void failoverAfterCrashDoesNotWaitForElectionTimeout() throws Exception {
    try (TestCluster cluster = startWithLongElectionTimeout()) {
      cluster.submitUntilApplied(1, "before");
      int leader = cluster.awaitPreferredLeader(1).brokerId();

      cluster.crash(leader);

      cluster.submitUntilApplied(1, "after");
      int nextLeader = cluster.awaitLeader(1).brokerId();
      assertThat(nextLeader).isNotEqualTo(leader);
      assertThat(cluster.state(nextLeader, 1).payloads()).containsExactly("before", "after");
    }
  }

  /**
   * On a busy host, a follower's short initial election timeout can expire after a leader was
   * elected.
   */
  @Test
  void firstElectionCompletesDespiteLateCandidate() throws Exception {
    try (TestCluster cluster = startWithLongElectionTimeout()) {
      cluster.submitUntilApplied(1, "before");
      int leader = cluster.awaitPreferredLeader(1).brokerId();
      RaftGroupId group = RaftGroupId.valueOf(cluster.network.spec(1).id());
      RaftPeerId followerId = cluster.network.peerId(leader == 1 ? 2 : 1);
      var follower =
          cluster.network.localEndpoint(followerId).connectedReplica(group).orElseThrow();
      Awaitility.await()
          .until(() -> {
            FirstElection.startElection(follower.division());
            return follower.leaderId().isEmpty();
          });

      FirstElection.await(1, List.of(cluster.network));

      assertThat(follower.leaderId()).contains(cluster.network.peerId(leader));
    }
  }

  @Test
  void electionIsRejectedWhileLeaderIsAlive() throws Exception {
    try (TestCluster cluster = startCluster(1, TestReplicationSettings.create())) {
      cluster.submitUntilApplied(1, "before");
      var leader = cluster.awaitPreferredLeader(1);
      RaftGroupId group = RaftGroupId.valueOf(cluster.network.spec(1).id());
      RaftPeerId followerId = cluster.network.peerId(leader.brokerId() == 1 ? 2 : 1);

      assertThatThrownBy(() -> cluster.network.requireNoLeader(group, followerId, leader.term()))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("broker " + leader.brokerId() + " is the leader");

      cluster.crash(leader.brokerId());
      cluster.submitUntilApplied(1, "after");
      assertThat(cluster.awaitLeader(1).term()).isGreaterThan(leader.term());
    }
  }

  @Test
  void votesAreRejectedDuringClusterShutdown() throws Exception {
    try (TestCluster cluster = startCluster(1, TestReplicationSettings.create())) {
      cluster.submitUntilApplied(1, "last");
      var leader = cluster.awaitPreferredLeader(1);
      cluster.awaitConvergence(1);
      GroupSpec spec = cluster.network.spec(1);
      RaftGroupId group = RaftGroupId.valueOf(spec.id());
      int nextLeader = leader.brokerId() == 1 ? 2 : 1;
      var lastEntry = cluster.network.lastDurableEntries(spec).get(nextLeader);
      RaftPeerId voter = cluster.network.peerId(3);
      cluster.network.checkVoteAllowed(group, cluster.network.peerId(nextLeader), voter, lastEntry);

      cluster.network.beginShutdown();
      cluster.crash(leader.brokerId());

      assertThatThrownBy(() ->
              cluster.network.checkVoteAllowed(
                  group, cluster.network.peerId(nextLeader), voter, lastEntry))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("the cluster is shutting down");
    }
  }

  @Test
  @Tag("merge")
  void outcomesReportedDuringLeaderCrashMatchAppliedEntries() throws Exception {
    try (TestCluster cluster = startCluster(1, TestReplicationSettings.create())) {
      List<String> applied = new ArrayList<>();
      List<String> rejected = new ArrayList<>();
      List<Integer> crashedBrokers = new ArrayList<>();
      Thread crashThread = new Thread(() -> crashedBrokers.add(crashLeader(cluster)));
      for (int i = 0; i < 400; i++) {
        if (i == 150) {
          crashThread.start();
        }
        String payload = "entry-" + i;
        switch (cluster.submit(1, payload)) {
          case ProposalOutcome.Applied success -> applied.add(payload);
          case ProposalOutcome.NotAppended notAppended -> rejected.add(payload);
          case ProposalOutcome.Unknown unknown -> {}
        }
      }
      crashThread.join();
      cluster.submitUntilApplied(1, "last");
      cluster.awaitConvergence(1);

      int survivor = crashedBrokers.getFirst() == 1 ? 2 : 1;
      List<String> payloads = cluster.state(survivor, 1).payloads();
      assertThat(payloads).doesNotHaveDuplicates().containsSubsequence(applied);
      assertThat(payloads).noneMatch(rejected::contains);
    }
  }

  private static int crashLeader(TestCluster cluster) {
    int leader = cluster.awaitLeader(1).brokerId();
    cluster.crash(leader);
    return leader;
  }

  @Test
  void majorityLossMakesInFlightProposalUnknownAndRejectsNext() throws Exception {
    try (TestCluster cluster = startCluster(1, TestReplicationSettings.create())) {
      cluster.submitUntilApplied(1, "before");
      Leadership leader = cluster.awaitPreferredLeader(1);
      List<Integer> followers = new ArrayList<>(cluster.brokers.keySet());
      followers.remove(Integer.valueOf(leader.brokerId()));
      List<Thread> crashThreads =
          followers.stream().map(id -> new Thread(() -> cluster.crash(id))).toList();
      crashThreads.forEach(Thread::start);
      Awaitility.await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> followers.stream().allMatch(id -> cluster.network.broker(id).isEmpty()));

      ReplicationGroup group = cluster.network.group(1);
      CompletableFuture<ProposalOutcome> inFlight = group.submit(leader.term(), bytes("in flight"));
      assertThat(inFlight.get(HangTimeout.SECONDS, TimeUnit.SECONDS))
          .isInstanceOf(ProposalOutcome.Unknown.class);
      Awaitility.await().until(() -> group.leadership().isEmpty());
      assertThat(
              group
                  .submit(leader.term(), bytes("refused"))
                  .get(HangTimeout.SECONDS, TimeUnit.SECONDS))
          .isInstanceOf(ProposalOutcome.NotAppended.class);

      for (Thread crashThread : crashThreads) {
        crashThread.join();
      }
      for (int follower : followers) {
        cluster.start(follower, true);
      }
      cluster.submitUntilApplied(1, "after");
      cluster.awaitConvergence(1);
      assertThat(cluster.state(1, 1).payloads())
          .startsWith("before")
          .endsWith("after")
          .doesNotContain("refused");
    }
  }

  @Test
  void proposalFromOlderTermIsNotAppended() throws Exception {
    try (TestCluster cluster = startCluster(1, TestReplicationSettings.create())) {
      Leadership leader = cluster.awaitPreferredLeader(1);

      ProposalOutcome outcome =
          cluster
              .network
              .group(1)
              .submit(leader.term() - 1, bytes("old"))
              .get(HangTimeout.SECONDS, TimeUnit.SECONDS);

      assertThat(outcome).isInstanceOf(ProposalOutcome.NotAppended.class);
    }
  }

  /**
   * The leader changes before the election timeout expires and before the old broker leaves, so
   * only a transfer can have caused it.
   */
  @Test
  void cleanShutdownTransfersLeadership() throws Exception {
    try (TestCluster cluster = startWithLongElectionTimeout()) {
      cluster.submitUntilApplied(1, "before");
      int leader = cluster.awaitPreferredLeader(1).brokerId();
      CountDownLatch resumeStop = new CountDownLatch(1);
      Thread stopThread = beginBlockedStop(cluster, leader, resumeStop);
      awaitOtherLeader(cluster, leader);

      cluster.submitUntilApplied(1, "after");

      assertThat(cluster.network.broker(leader)).as("stopping broker").isPresent();
      resumeStop.countDown();
      stopThread.join();
    }
  }

  /**
   * Starts a clean shutdown of the leader. Its final checkpoint waits for a blocked apply, so the
   * broker remains a member until {@code resumeStop} is released.
   */
  private static Thread beginBlockedStop(
      TestCluster cluster, int leader, CountDownLatch resumeStop) {
    AtomicBoolean applyStarted = new AtomicBoolean();
    cluster.state(leader, 1).beforeApply =
        () -> {
          applyStarted.set(true);
          assertThatCode(() -> resumeStop.await(HangTimeout.SECONDS, TimeUnit.SECONDS))
              .doesNotThrowAnyException();
        };
    var _ = cluster.network.group(1).submit(cluster.awaitLeader(1).term(), bytes("slow"));
    Awaitility.await().untilTrue(applyStarted);
    return Thread.startVirtualThread(() -> cluster.stop(leader));
  }

  private static Leadership awaitOtherLeader(TestCluster cluster, int oldLeader) {
    return Awaitility.await()
        .until(
            () -> cluster.network.group(1).leadership(),
            leadership -> leadership.filter(leader -> leader.brokerId() != oldLeader).isPresent())
        .orElseThrow();
  }

  @Test
  @Tag("merge")
  void leadershipIsNotTransferredBackToStoppingBroker() throws Exception {
    try (TestCluster cluster = startCluster(1, TestReplicationSettings.create())) {
      cluster.submitUntilApplied(1, "before");
      Awaitility.await().until(() -> cluster.awaitLeader(1).brokerId() == 1);
      CountDownLatch resumeStop = new CountDownLatch(1);
      Thread stopThread = beginBlockedStop(cluster, 1, resumeStop);
      Leadership nextLeader = awaitOtherLeader(cluster, 1);

      Awaitility.await()
          .during(Duration.ofMillis(800))
          .until(() -> cluster.network.group(1).leadership().equals(Optional.of(nextLeader)));

      resumeStop.countDown();
      stopThread.join();
      cluster.submitUntilApplied(1, "after");
    }
  }

  @Test
  void leadershipReturnsToPreferredBroker() throws Exception {
    try (TestCluster cluster = startCluster(3, TestReplicationSettings.create())) {
      awaitPreferredLeaders(cluster);
      cluster.stop(2);
      cluster.submitUntilApplied(2, "without its preferred broker");
      assertThat(cluster.awaitLeader(2).brokerId()).isNotEqualTo(2);

      cluster.start(2, true);

      awaitPreferredLeaders(cluster);
      cluster.submitUntilApplied(2, "with it");
    }
  }

  private static void awaitPreferredLeaders(TestCluster cluster) {
    for (int group = 1; group <= 3; group++) {
      int preferred = group;
      Awaitility.await().until(() -> cluster.awaitLeader(preferred).brokerId() == preferred);
    }
  }

  @Test
  void clustersInSameProcessAreIsolated() throws Exception {
    try (TestCluster first = startCluster(1, TestReplicationSettings.create());
        TestCluster second =
            new TestCluster(directory.resolve("other"), 3, 1, TestReplicationSettings.create())
                .startAll()) {
      for (int i = 0; i < 20; i++) {
        first.submitUntilApplied(1, "one-" + i);
        second.submitUntilApplied(1, "other-" + i);
      }

      first.awaitConvergence(1);
      second.awaitConvergence(1);
      assertThat(first.state(1, 1).payloads()).hasSize(20).allMatch(p -> p.startsWith("one"));
      assertThat(second.state(1, 1).payloads()).hasSize(20).allMatch(p -> p.startsWith("other"));
    }
  }
}
