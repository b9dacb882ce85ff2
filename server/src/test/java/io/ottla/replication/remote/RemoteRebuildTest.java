package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.remote.RemoteTestCluster.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests rebuilding a replica from another node. */
@Tag("merge")
class RemoteRebuildTest {
  private static final int ENTRIES = 60;

  /** Enough for one chunk of a file, but not for the entire transfer. */
  private static final long MAX_CONNECTION_BYTES = 300_000;

  @TempDir Path directory;
  private RemoteTestCluster cluster;

  @BeforeEach
  void startCluster() throws Exception {
    Duration electionTimeout = Duration.ofSeconds(3);
    cluster =
        new RemoteTestCluster(
            directory, TestCluster.withElectionTimeout(electionTimeout), Duration.ofSeconds(1));
    cluster.awaitPreferredLeader();
  }

  @AfterEach
  void closeCluster() throws Exception {
    cluster.close();
  }

  /** Appends more data than the journals retain for a lagging replica. */
  private void append(String prefix) throws Exception {
    TestNode leader = cluster.awaitPreferredLeader();
    long term =
        leader.network.group(RemoteTestCluster.GROUP).leadership().map(Leadership::term).orElse(0L);
    for (int i = 0; i < ENTRIES; i++) {
      String payload = prefix + i + "x".repeat(8_000);
      assertThat(
              RemoteTestCluster.awaitResult(
                  leader
                      .network
                      .group(RemoteTestCluster.GROUP)
                      .submit(term, RemoteTestCluster.bytes(payload))))
          .isInstanceOf(ProposalOutcome.Applied.class);
    }
  }

  @Test
  void replicaThatNeedsPurgedEntriesIsRebuilt() throws Exception {
    append("first");
    cluster.crash(3);
    long neededIndex = cluster.node(1).broker.status(RemoteTestCluster.GROUP).commitIndex() + 1;
    // Journals are purged after checkpoints, which another thread takes when it gets to them.
    int rounds = 1;
    do {
      append("round" + rounds++ + "-");
    } while (Math.min(cluster.journalStartIndex(1), cluster.journalStartIndex(2)) <= neededIndex);

    cluster.start(3, true);

    assertThat(cluster.awaitConvergence()).hasSize(rounds * ENTRIES);
    assertThat(cluster.node(3).broker.rebuildsStarted()).isPositive();
  }

  @Test
  void replicaWithLostDirectoryIsRebuiltDespiteDisconnects() throws Exception {
    // A rebuild copies a checkpoint, which must be too large for one connection.
    int rounds = 0;
    do {
      append("round" + rounds++ + "-");
    } while (Math.min(cluster.journalStartIndex(1), cluster.journalStartIndex(2)) < ENTRIES);
    cluster.crash(3);
    new SystemDisk().deleteTree(cluster.brokerDirectory(3));
    List<FaultyProxy> proxies = List.of(cluster.proxy(3, 1), cluster.proxy(3, 2));
    proxies.forEach(proxy -> proxy.disconnectAfterBytes(MAX_CONNECTION_BYTES));

    cluster.start(3, true);

    Awaitility.await()
        .until(() -> cluster.node(3).broker.status(RemoteTestCluster.GROUP).running());
    assertThat(proxies.stream().mapToInt(FaultyProxy::byteLimitDisconnects).sum()).isPositive();
    proxies.forEach(proxy -> proxy.disconnectAfterBytes(Long.MAX_VALUE));
    append("second");
    assertThat(cluster.awaitConvergence()).hasSize((rounds + 1) * ENTRIES);
    assertThat(cluster.failures).isEmpty();
  }
}
