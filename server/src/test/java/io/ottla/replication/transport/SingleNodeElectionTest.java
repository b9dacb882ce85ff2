package io.ottla.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.replication.HookedDisk;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.testkit.LoadPause;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that delays alone neither cause nor prevent elections among brokers in one process. */
class SingleNodeElectionTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(100);

  @TempDir Path directory;

  private static GroupReplica replica(TestCluster cluster, int broker) {
    return cluster.network.connectedReplica(cluster.network.spec(1), broker).orElseThrow();
  }

  /** Holding the followers' locks stops the appender threads, as a pause of the process does. */
  @Test
  void leaderKeepsItsTermWhileNoHeartbeatIsAnswered() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, TestCluster.withElectionTimeout(ELECTION_TIMEOUT))) {
      Leadership leader = cluster.startAll().awaitPreferredLeader(1);

      synchronized (replica(cluster, 2).division()) {
        synchronized (replica(cluster, 3).division()) {
          await()
              .during(ELECTION_TIMEOUT.multipliedBy(8))
              .failFast(() -> !cluster.network.group(1).leadership().equals(Optional.of(leader)))
              .until(() -> true);
        }
      }

      cluster.submitUntilApplied(1, "after");
      assertThat(cluster.awaitLeader(1)).isEqualTo(leader);
    }
  }

  @Test
  void followerStartsNoElectionWhileTheLeaderIsHealthy() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, 1, TestReplicationSettings.create())) {
      cluster.startAll().awaitPreferredLeader(1);
      LinkRpc follower = cluster.network.requireLocalEndpoint(2);

      assertThat(follower.mayStartElection(RaftGroupId.valueOf(cluster.network.spec(1).id())))
          .isFalse();
    }
  }

  @Test
  void preferredBrokersWinTheFirstElections() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, 3, TestReplicationSettings.create())) {
      cluster.startAll();

      for (int group = 1; group <= 3; group++) {
        assertThat(cluster.awaitLeader(group).brokerId()).isEqualTo(group);
      }
    }
  }

  /** A round that times out interrupts its vote requests. */
  @Test
  @Tag("merge")
  void electionFinishesAlthoughVotesTakeLongerThanTheElectionTimeout() throws Exception {
    ReplicationSettings settings =
        TestCluster.withTimeouts(
            ELECTION_TIMEOUT, ELECTION_TIMEOUT.multipliedBy(2), Duration.ofSeconds(5));
    Set<Thread> delayedThreads = ConcurrentHashMap.newKeySet();
    try (TestCluster cluster = new TestCluster(directory, 3, 1, settings)) {
      cluster.disk =
          HookedDisk.before((_, _) -> {
            // Ratis starts a thread for each vote request, which fsyncs the votes.
            Thread thread = Thread.currentThread();
            if (thread.getName().matches(".*LeaderElection\\d+-\\d+")
                && delayedThreads.add(thread)) {
              delay(ELECTION_TIMEOUT.multipliedBy(3));
            }
          });

      cluster.startAll().submitUntilApplied(1, "first");

      assertThat(delayedThreads).isNotEmpty();
    }
  }

  /** Sleeps like an operation on a slow disk, which fails if its thread is interrupted. */
  private static void delay(Duration duration) throws ClosedByInterruptException {
    try {
      LoadPause.pause(duration);
    } catch (InterruptedException e) {
      throw new ClosedByInterruptException();
    }
  }
}
