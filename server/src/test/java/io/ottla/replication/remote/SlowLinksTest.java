package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.ReplicationSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests three nodes with production settings on a network whose latency exceeds the election
 * timeout.
 */
@Tag("soak")
class SlowLinksTest {

  @TempDir Path directory;

  /**
   * Starts a cluster, then restarts its nodes with the delays in place, so that they must
   * reconnect.
   */
  private RemoteTestCluster startWithDelays(Duration handshakeDelay, Duration responseDelay)
      throws IOException {
    RemoteTestCluster cluster =
        new RemoteTestCluster(directory, ReplicationSettings.production(), Duration.ofSeconds(3));
    cluster.awaitPreferredLeader();
    Awaitility.await()
        .until(() ->
            RemoteTestCluster.NODE_IDS.stream()
                .allMatch(
                    id -> cluster.node(id).broker.status(RemoteTestCluster.GROUP).upToDate()));
    for (int id : RemoteTestCluster.NODE_IDS) {
      cluster.crash(id);
      RemoteTestCluster.NODE_IDS.forEach(
          other -> cluster.proxy(id, other).delayResponses(handshakeDelay, responseDelay));
    }
    for (int id : RemoteTestCluster.NODE_IDS) {
      cluster.start(id, true);
    }
    return cluster;
  }

  private static void assertElectsStableLeader(RemoteTestCluster cluster) throws Exception {
    Awaitility.await().until(() -> cluster.leadershipOf(1).isPresent());
    Optional<Leadership> leadership = cluster.leadershipOf(1);

    for (String payload : new String[] {"one", "two", "three"}) {
      var proposal =
          cluster
              .node(1)
              .network
              .group(RemoteTestCluster.GROUP)
              .submit(leadership.orElseThrow().term(), RemoteTestCluster.bytes(payload));
      assertThat(RemoteTestCluster.awaitResult(proposal))
          .isInstanceOf(ProposalOutcome.Applied.class);
    }

    assertThat(cluster.awaitConvergence()).containsExactly("one", "two", "three");
    assertThat(cluster.leadershipOf(1)).isEqualTo(leadership);
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void electsStableLeaderWhenHandshakesExceedElectionTimeout() throws Exception {
    try (RemoteTestCluster cluster = startWithDelays(Duration.ofSeconds(3), Duration.ZERO)) {
      assertElectsStableLeader(cluster);
    }
  }

  @Test
  void electsStableLeaderWhenResponsesExceedElectionTimeout() throws Exception {
    try (RemoteTestCluster cluster =
        startWithDelays(Duration.ofMillis(1_500), Duration.ofMillis(1_500))) {
      assertElectsStableLeader(cluster);
    }
  }
}
