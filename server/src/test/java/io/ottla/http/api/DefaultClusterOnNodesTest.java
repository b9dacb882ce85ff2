package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.ClusterSpec;
import io.ottla.cluster.runtime.DefaultCluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests requests for a cluster while only the controller has been able to join the default one. */
@Tag("soak")
class DefaultClusterOnNodesTest {
  private static final ClusterSpec OTHER =
      new ClusterSpec("other", 3, "other", 1, 1, OptionalInt.empty(), OptionalInt.empty());

  private final List<Path> foreignFiles = new ArrayList<>();

  @TempDir private Path directory;
  private EmbeddedNodes nodes;
  private Deployment controller;

  @BeforeEach
  void startNodesAndOccupyDefaultDirectory() throws IOException, InterruptedException {
    InstantSource clock = InstantSource.system();
    nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock);
    nodes.awaitInSync();
    int controllerId = nodes.controllerId();
    controller = nodes.deployment(controllerId);
    await().until(() -> controller.featureLevel() != FeatureLevel.UNSET);
    for (int node : nodes.ids()) {
      if (node != controllerId) {
        Path occupied = directory.resolve("node-" + node).resolve(DefaultCluster.NAME);
        foreignFiles.add(Files.createFile(Files.createDirectory(occupied).resolve("notes.txt")));
      }
    }
  }

  @AfterEach
  void close() throws IOException {
    nodes.close();
  }

  private void freeDefaultDirectory() throws IOException {
    for (Path file : foreignFiles) {
      Files.delete(file);
    }
  }

  @Test
  void permanentDefaultClusterDelaysNoOtherCreation() throws Exception {
    var permanent =
        CompletableFuture.supplyAsync(
            controller.defaultCluster()::createPermanent, Thread::startVirtualThread);
    await().until(() -> !controller.onlineClusters().isEmpty());

    TestDeployment.value(controller.createCluster(OTHER));
    freeDefaultDirectory();

    TestDeployment.value(permanent.get());
    assertThat(controller.onlineClusters())
        .extracting(Cluster::name)
        .containsExactly(DefaultCluster.NAME, "other");
  }

  @Test
  void requestedClusterWaitsForProvisionalClusterAndReplacesIt() throws Exception {
    var provisional =
        CompletableFuture.supplyAsync(
            controller.defaultCluster()::requestProvisional, Thread::startVirtualThread);
    await().until(() -> !controller.onlineClusters().isEmpty());
    var requested = new FutureTask<>(() -> controller.createCluster(OTHER));
    Thread requester = Thread.startVirtualThread(requested);
    await().until(() -> requester.getState() != Thread.State.RUNNABLE);

    freeDefaultDirectory();

    TestDeployment.value(provisional.get());
    TestDeployment.value(requested.get());
    assertThat(controller.onlineClusters()).extracting(Cluster::name).containsExactly("other");
  }
}
