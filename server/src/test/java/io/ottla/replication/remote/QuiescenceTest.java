package io.ottla.replication.remote;

import static io.ottla.replication.remote.RemoteTestCluster.GROUP;
import static io.ottla.replication.remote.RemoteTestCluster.NODE_IDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.remote.RemoteTestCluster.TestNode;
import io.ottla.replication.transport.CommitIndexes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an idle group whose leader relies on the heartbeats of its node. */
class QuiescenceTest {

  /** More node heartbeats than fit into two election timeouts. */
  private static final int LONG_SILENCE_HEARTBEATS = 15;

  private RemoteTestCluster cluster;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    cluster =
        new RemoteTestCluster(directory, TestReplicationSettings.create(), Duration.ofSeconds(3));
    commitAndQuiesce(NODE_IDS, "first");
  }

  @AfterEach
  void close() throws IOException {
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  private Optional<TestNode> leaderAmong(List<Integer> ids) {
    return ids.stream()
        .filter(id -> cluster.leadershipOf(id).isPresent())
        .map(cluster::node)
        .findAny();
  }

  private void commitAndQuiesce(List<Integer> ids, String payload) {
    await().until(() -> ids.stream().anyMatch(id -> tryCommit(id, payload)));
    await()
        .until(() ->
            leaderAmong(ids)
                .filter(leader -> quiescentFollowers(leader) >= ids.size() - 1)
                .isPresent());
  }

  private boolean tryCommit(int id, String payload) {
    long term = cluster.leadershipOf(id).map(Leadership::term).orElse(0L);
    return cluster
            .node(id)
            .network
            .group(GROUP)
            .submit(term, RemoteTestCluster.bytes(payload))
            .copy()
            .completeOnTimeout(new ProposalOutcome.Unknown("timed out"), 10, TimeUnit.SECONDS)
            .join()
        instanceof ProposalOutcome.Applied;
  }

  private static long quiescentFollowers(TestNode leader) {
    return leader.links.stream()
        .filter(link -> link.nextHeartbeatCall().request().hasRemaining())
        .count();
  }

  private static List<Integer> allExcept(int excluded) {
    return NODE_IDS.stream().filter(id -> id != excluded).toList();
  }

  /** Returns whether no node receives a Raft request during a number of node heartbeats. */
  private boolean staysSilentFor(int heartbeatCount) {
    LinkHeartbeats heartbeats = cluster.node(1).heartbeats.getFirst();
    long lastHeartbeat = heartbeats.responseCount() + heartbeatCount;
    long requestCount = cluster.raftRequestCount();
    await()
        .until(() ->
            heartbeats.responseCount() >= lastHeartbeat
                || cluster.raftRequestCount() > requestCount);
    return cluster.raftRequestCount() == requestCount;
  }

  /** Needs a machine that does not delay a heartbeat, since that ends the quiescence. */
  @Test
  @Tag("soak")
  void idleGroupKeepsItsLeaderWithoutAnyRaftRequest() {
    await()
        .until(() -> staysSilentFor(LONG_SILENCE_HEARTBEATS) && leaderAmong(NODE_IDS).isPresent());
  }

  @Test
  @Tag("merge")
  void leaderWhoseRequestsAreLostIsReplacedAndStepsDown() {
    int leader = cluster.awaitPreferredLeader().id;
    NODE_IDS.forEach(id -> cluster.node(id).network.disableLeaderBalancing());
    commitAndQuiesce(NODE_IDS, "before");

    allExcept(leader).forEach(id -> cluster.proxy(leader, id).requests.setBlocked(true));

    commitAndQuiesce(allExcept(leader), "after");
    await().until(() -> cluster.leadershipOf(leader).isEmpty());
  }

  /** The node's heartbeats continue, but must no longer stand in for the leader's. */
  @Test
  @Tag("merge")
  void leaderWhoseBrokerFailsOnARunningNodeIsReplaced() {
    TestNode leader = cluster.awaitPreferredLeader();
    commitAndQuiesce(NODE_IDS, "before");

    leader.broker.crash();

    commitAndQuiesce(allExcept(leader.id), "after");
  }

  /** A follower purges its journal only up to the commit index of the other follower. */
  @Test
  @Tag("merge")
  void quiescentFollowerLearnsThatTheOtherHasCaughtUp() throws IOException {
    cluster.crash(3);
    cluster.awaitPreferredLeader();
    commitAndQuiesce(List.of(1, 2), "missed");
    long index = cluster.node(2).broker.status(GROUP).commitIndex();

    cluster.start(3, true);

    await()
        .untilAsserted(() ->
            assertThat(CommitIndexes.knownTo(cluster.node(2).network, 2, GROUP))
                .hasSize(3)
                .allMatch(known -> known >= index));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  @Tag("soak")
  void groupCommitsDuringRandomFaultsAndFallsSilentAfterEach(long seed) throws IOException {
    Random random = new Random(seed);
    List<String> committed = new ArrayList<>();
    for (int round = 0; round < 6; round++) {
      NODE_IDS.forEach(id -> cluster.node(id).network.disableLeaderBalancing());
      int victim = 1 + random.nextInt(3);
      List<Integer> others = allExcept(victim);
      switch (random.nextInt(3)) {
        case 0 -> cluster.crash(victim);
        case 1 -> cluster.setIsolated(victim, true);
        default -> others.forEach(id -> cluster.proxy(victim, id).responses.setBlocked(true));
      }
      committed.add("round " + round);
      commitAndQuiesce(others, committed.getLast());
      cluster.setIsolated(victim, false);
      if (!cluster.isUp(victim)) {
        cluster.start(victim, true);
      }
      assertThat(cluster.awaitConvergence()).containsSubsequence(committed);
      await().until(() -> staysSilentFor(4));
    }
  }
}
