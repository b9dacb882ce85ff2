package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.platform.concurrent.IdleTracker;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the runs of the background tasks of three nodes, with the production intervals. */
@Tag("soak")
class IdleTasksTest {
  private static final int NODES = 3;

  @Test
  void idleClusterOnlyChecksItsDiskEvenWhileAnotherIsBusy(@TempDir Path directory)
      throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes =
        EmbeddedNodes.bootstrap(
            directory, TestDeployment.productionSettings(), Build.CURRENT, clock, clock, clock)) {
      nodes.createCluster("idle");
      create(nodes, "/topic", "{'name':'wide','partitions':30}");
      for (int i = 0; i < 5; i++) {
        create(nodes, "/queue", "{'name':'q%s','topics':['wide']}".formatted(i));
      }
      nodes.createCluster("busy");
      IdleTracker busy = nodes.deployment(1).clusters().getLast().stateTracker();

      // Each poll is at least as long as the interval of the disk check, and starts with activity.
      AtomicLong previous = new AtomicLong();
      await()
          .pollInterval(IdleTracker.IDLE_POLL_INTERVAL)
          .untilAsserted(() -> {
            busy.markActive();
            long total =
                IntStream.rangeClosed(1, NODES).mapToLong(node -> taskRuns(nodes, node)).sum();
            assertThat(total - previous.getAndSet(total)).isEqualTo(NODES);
          });

      create(nodes, "/topic", "{'name':'later','cluster':'idle'}");
    }
  }

  private static long taskRuns(EmbeddedNodes nodes, int node) {
    return nodes.deployment(node).clusters().getFirst().stateTracker().taskRuns()
        + nodes.deployment(node).controlPlaneTracker().taskRuns();
  }

  private static void create(EmbeddedNodes nodes, String path, String json) throws Exception {
    assertThat(nodes.api(1).post(path, json.replace('\'', '"')).status()).isEqualTo(201);
  }
}
