package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.remote.RemoteTestCluster.TestNode;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.FirstElection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests the effect of single faults on replication and leadership, with three nodes connected by
 * sockets.
 */
@Tag("merge")
class RemoteLinkTest {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMillis(300);

  @TempDir Path directory;

  /**
   * Starts a cluster with an election timeout chosen to keep the leader stable on a busy test host.
   */
  private RemoteTestCluster startWithElectionTimeout(Duration electionTimeout) throws IOException {
    return start(TestCluster.withElectionTimeout(electionTimeout));
  }

  /**
   * Starts a cluster and waits until all followers have caught up, because a candidate ignores
   * votes from replicas with an empty journal.
   */
  private RemoteTestCluster start(ReplicationSettings settings) throws IOException {
    RemoteTestCluster cluster = new RemoteTestCluster(directory, settings, RESPONSE_TIMEOUT);
    FirstElection.await(
        RemoteTestCluster.GROUP,
        RemoteTestCluster.NODE_IDS.stream().map(id -> cluster.node(id).network).toList());
    TestNode leader = cluster.awaitPreferredLeader();
    for (int id : RemoteTestCluster.NODE_IDS) {
      Awaitility.await().until(() -> appliedIndex(cluster.node(id)) == appliedIndex(leader));
    }
    return cluster;
  }

  private static long appliedIndex(TestNode node) {
    return node.broker.status(RemoteTestCluster.GROUP).appliedIndex();
  }

  /**
   * Submits to whichever of the given nodes is the leader. Retrying is safe because a rejected
   * entry is never appended.
   */
  private static void submitUntilApplied(
      RemoteTestCluster cluster, List<Integer> ids, String payload) {
    Awaitility.await()
        .until(() -> {
          for (int id : ids) {
            if (cluster.leadershipOf(id).isPresent()) {
              ProposalOutcome outcome =
                  RemoteTestCluster.awaitResult(submit(cluster.node(id), payload));
              assertThat(outcome).isNotInstanceOf(ProposalOutcome.Unknown.class);
              return outcome instanceof ProposalOutcome.Applied;
            }
          }
          return false;
        });
  }

  private static CompletableFuture<ProposalOutcome> submit(TestNode leader, String payload) {
    long term =
        leader.network.group(RemoteTestCluster.GROUP).leadership().map(Leadership::term).orElse(0L);
    return leader
        .network
        .group(RemoteTestCluster.GROUP)
        .submit(term, RemoteTestCluster.bytes(payload));
  }

  @Test
  void isolatedBrokerBecomesUnresponsive() throws Exception {
    try (RemoteTestCluster cluster = startWithElectionTimeout(Duration.ofSeconds(5))) {
      BrokerLink link = cluster.node(1).network.broker(2).orElseThrow();
      Awaitility.await().until(() -> !link.isUnresponsive());

      cluster.setIsolated(2, true);

      Awaitility.await().until(link::isUnresponsive);
    }
  }

  @Test
  void entriesReplicateToAllNodesInOrder() throws Exception {
    try (RemoteTestCluster cluster = startWithElectionTimeout(Duration.ofSeconds(5))) {
      TestNode leader = cluster.awaitPreferredLeader();
      for (int i = 0; i < 50; i++) {
        assertThat(RemoteTestCluster.awaitResult(submit(leader, "" + i)))
            .isInstanceOf(ProposalOutcome.Applied.class);
      }

      assertThat(cluster.awaitConvergence()).hasSize(50).startsWith("0", "1").endsWith("49");
      assertThat(cluster.failures).isEmpty();
    }
  }

  /**
   * One follower cannot fsync and the other is unreachable. A premature ack would commit the entry
   * while its only durable copy is on the leader.
   */
  @Test
  void retransmittedEntriesAreNotAckedBeforeFsync() throws Exception {
    try (RemoteTestCluster cluster = startWithElectionTimeout(Duration.ofSeconds(5))) {
      TestNode leader = cluster.awaitPreferredLeader();
      assertThat(RemoteTestCluster.awaitResult(submit(leader, "before")))
          .isInstanceOf(ProposalOutcome.Applied.class);
      cluster.awaitConvergence();
      cluster.setIsolated(3, true);
      cluster.disk.hang(cluster.brokerDirectory(2));

      CompletableFuture<ProposalOutcome> proposal = submit(leader, "not forced");

      Awaitility.await().during(RESPONSE_TIMEOUT.multipliedBy(5)).until(() -> !proposal.isDone());
      cluster.disk.resume();
      assertThat(RemoteTestCluster.awaitResult(proposal))
          .isInstanceOf(ProposalOutcome.Applied.class);
      cluster.setIsolated(3, false);
      assertThat(cluster.awaitConvergence()).containsExactly("before", "not forced");
    }
  }

  /** A pause of the JVM that exceeds the election timeout also ends a leadership, by design. */
  @Test
  void leaderKeepsLeadershipWhileFollowersFsyncSlowly() throws Exception {
    Duration electionTimeout = Duration.ofSeconds(4);
    ReplicationSettings settings =
        TestCluster.withTimeouts(
            electionTimeout, electionTimeout.multipliedBy(2), Duration.ofHours(1));
    try (RemoteTestCluster cluster = start(settings)) {
      TestNode leader = cluster.awaitPreferredLeader();
      Optional<Leadership> initialLeadership =
          leader.network.group(RemoteTestCluster.GROUP).leadership();
      cluster.disk.hang(cluster.brokerDirectory(2), cluster.brokerDirectory(3));

      CompletableFuture<ProposalOutcome> proposal = submit(leader, "slow");

      Awaitility.await()
          .during(electionTimeout.multipliedBy(5))
          .until(() ->
              leader.network.group(RemoteTestCluster.GROUP).leadership().equals(initialLeadership));
      cluster.disk.resume();
      assertThat(RemoteTestCluster.awaitResult(proposal))
          .isInstanceOf(ProposalOutcome.Applied.class);
    }
  }

  @Test
  void followersApplyLastEntryWithoutWaitingForNext() throws Exception {
    try (RemoteTestCluster cluster = startWithElectionTimeout(Duration.ofSeconds(5))) {
      TestNode leader = cluster.awaitPreferredLeader();

      assertThat(RemoteTestCluster.awaitResult(submit(leader, "last")))
          .isInstanceOf(ProposalOutcome.Applied.class);

      // The commit index arrives with the periodic heartbeat.
      Awaitility.await().until(() -> cluster.node(3).state.payloads().equals(List.of("last")));
    }
  }

  @Test
  void isolatedLeaderIsReplacedAndItsLastProposalIsNotAcked() throws Exception {
    try (RemoteTestCluster cluster = startWithElectionTimeout(Duration.ofSeconds(1))) {
      TestNode oldLeader = cluster.awaitPreferredLeader();
      submitUntilApplied(cluster, RemoteTestCluster.NODE_IDS, "before");
      cluster.setIsolated(oldLeader.id, true);
      CompletableFuture<ProposalOutcome> lostProposal = submit(oldLeader, "lost");

      submitUntilApplied(cluster, List.of(2, 3), "after");
      cluster.setIsolated(oldLeader.id, false);

      assertThat(RemoteTestCluster.awaitResult(lostProposal))
          .isNotInstanceOf(ProposalOutcome.Applied.class);
      assertThat(cluster.awaitConvergence()).containsExactly("before", "after");
    }
  }

  @Test
  void followerThatStopsReplicatingReportsStallAndReason() throws Exception {
    Duration electionTimeout = Duration.ofMinutes(1);
    ReplicationSettings settings =
        TestCluster.withTimeouts(electionTimeout, electionTimeout, Duration.ofSeconds(3));
    // SLF4J returns a substitute while another thread initializes it.
    var watchdogLog =
        (Logger)
            Awaitility.await()
                .until(
                    () -> LoggerFactory.getLogger("io.ottla.replication.Watchdog"),
                    Logger.class::isInstance);
    var appender = new ListAppender<ILoggingEvent>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    watchdogLog.setLevel(Level.WARN);
    watchdogLog.addAppender(appender);
    try (RemoteTestCluster cluster = start(settings)) {
      cluster.awaitPreferredLeader();
      cluster.awaitConvergence();
      RaftBroker follower = cluster.node(3).broker;
      cluster.proxy(1, 3).setBlocked(true);

      submitUntilApplied(cluster, RemoteTestCluster.NODE_IDS, "not at the third");

      Awaitility.await()
          .until(() ->
              follower.status(RemoteTestCluster.GROUP).stalledOperations().contains("catch-up"));
      Awaitility.await()
          .until(
              () -> follower.outOfSyncReason(RemoteTestCluster.GROUP).orElse(""),
              reason -> reason.contains("the leader, broker 1, is at"));
      assertThat(follower.lag(RemoteTestCluster.GROUP))
          .as("entries that it has not received")
          .isPositive();
      cluster.proxy(1, 3).setBlocked(false);
      Awaitility.await().until(() -> !follower.status(RemoteTestCluster.GROUP).isStalled());
      assertThat(follower.outOfSyncReason(RemoteTestCluster.GROUP)).isEmpty();
      assertThat(appender.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .noneMatch(line -> line.contains("catch-up"));
    } finally {
      watchdogLog.detachAppender(appender);
      watchdogLog.setLevel(null);
    }
  }

  @Test
  void leaderlessReplicaReportsUnreachableBrokers() throws Exception {
    try (RemoteTestCluster cluster = startWithElectionTimeout(Duration.ofSeconds(5))) {
      cluster.awaitPreferredLeader();
      submitUntilApplied(cluster, RemoteTestCluster.NODE_IDS, "before");
      cluster.awaitConvergence();
      for (int id : RemoteTestCluster.NODE_IDS) {
        cluster.crash(id);
      }

      cluster.start(3, true);

      assertThat(cluster.node(3).broker.outOfSyncReason(RemoteTestCluster.GROUP))
          .contains("it has no known leader; brokers [1, 2] are unreachable or not participating");
    }
  }

  /** A failover that relied on the election timeout would take at least an hour. */
  @Test
  void terminatedLeaderIsReplacedBeforeElectionTimeout() throws Exception {
    try (RemoteTestCluster cluster = startWithElectionTimeout(Duration.ofHours(1))) {
      TestNode oldLeader = cluster.awaitPreferredLeader();
      submitUntilApplied(cluster, RemoteTestCluster.NODE_IDS, "before");
      // A confirmation sends heartbeats, which tell the followers that the entry is committed.
      Awaitility.await()
          .until(() ->
              oldLeader
                      .network
                      .localGroup(RemoteTestCluster.GROUP)
                      .confirmLeadership(RESPONSE_TIMEOUT)
                  && RemoteTestCluster.NODE_IDS.stream()
                      .allMatch(id -> appliedIndex(cluster.node(id)) == appliedIndex(oldLeader)));

      cluster.terminate(oldLeader.id);

      submitUntilApplied(cluster, List.of(2, 3), "after");
    }
  }
}
