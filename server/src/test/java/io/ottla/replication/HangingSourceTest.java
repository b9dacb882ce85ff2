package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests rebuilding a replica while the disk of its first source hangs. */
@Tag("merge")
class HangingSourceTest {

  @TempDir Path directory;
  private final HangingDisk disk = new HangingDisk();

  private TestCluster startCluster() throws Exception {
    TestCluster cluster =
        new TestCluster(directory, 3, 1, TestCluster.withStallTimeout(Duration.ofSeconds(1)));
    cluster.disk = disk.disk();
    cluster.startAll();
    cluster.submitUntilApplied(1, "first");
    cluster.awaitConvergence(1);
    cluster.awaitPreferredLeader(1);
    return cluster;
  }

  private void assertRebuiltFromOtherSource(TestCluster cluster) throws Exception {
    RegisterState oldState = cluster.state(2, 1);

    cluster.brokers.get(2).rebuild(1);

    Awaitility.await()
        .until(() -> cluster.state(2, 1) != oldState && cluster.brokers.get(2).status(1).running());
    assertThat(cluster.state(2, 1).payloads()).contains("first");
    CompletableFuture<Void> stopped =
        CompletableFuture.runAsync(
            () -> cluster.stop(2), task -> Thread.ofPlatform().daemon().start(task));
    stopped.get(HangTimeout.SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void rebuildSwitchesSourceWhenCheckpointHangs() throws Exception {
    try (TestCluster cluster = startCluster()) {
      try (disk) {
        disk.hang(cluster.brokerDirectory(1).resolve("registers/group-1"));
        cluster.submitUntilApplied(1, "to be in the next checkpoint");

        assertRebuiltFromOtherSource(cluster);
      }
    }
  }

  @Test
  void rebuildSwitchesSourceWhenFileReadHangs() throws Exception {
    try (TestCluster cluster = startCluster()) {
      try (disk) {
        disk.hang(cluster.brokerDirectory(1).resolve("registers/group-1/entries"));

        assertRebuiltFromOtherSource(cluster);
      }
    }
  }
}
