package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.runtime.ClusterCreator;
import io.ottla.cluster.runtime.ClusterSpec;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.admin.manifest.Manifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests requests for a cluster while only the controller has been able to join the default one. */
@Tag("soak")
class FirstClusterOnNodesTest {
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
        Path occupied = directory.resolve("node-" + node).resolve(ClusterCreator.MAIN);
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

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /topic    | {"name":"t"}                   | 201
          /manifest | {"yaml":"topics: [{name: t}]"} | 200
          """)
  void firstRequestDelaysNoOtherCreationAndStillUsesDefaultCluster(
      String path, String body, int status) throws Exception {
    Api api = nodes.api(nodes.controllerId());
    var first =
        CompletableFuture.supplyAsync(() -> api.post(path, body), Thread::startVirtualThread);
    await().until(() -> !controller.onlineClusters().isEmpty());

    controller.createCluster(OTHER);
    freeDefaultDirectory();

    first.get().ok(status);
    api.get("/topic/t?cluster=" + ClusterCreator.MAIN).ok(200);
  }

  @Test
  void laterRequestsWaitForDefaultCluster() throws Exception {
    Services services = nodes.services(nodes.controllerId());
    var entry = new Manifest.TopicEntry(topic("declared"), new Manifest.Location(1, Map.of()));
    var manifest = new Manifest(List.of(), List.of(entry), List.of(), List.of(), List.of());
    var first = startAndAwaitBlocked(this::ensureCluster);
    var applied =
        startAndAwaitBlocked(() ->
            services.manifests(Permissions.ALL).apply(Optional.empty(), manifest, Consent.DEFAULT));
    var created = startAndAwaitBlocked(() -> new Topics(controller).create(topic("t")));

    freeDefaultDirectory();

    first.get();
    assertThat(applied.get()).hasSize(1);
    created.get();
  }

  private static TopicRequest topic(String name) {
    return new TopicRequest(Optional.empty(), name, OptionalInt.empty(), config -> config);
  }

  private @Nullable Void ensureCluster() {
    controller.creator().ensureCluster(Optional.empty());
    return null;
  }

  @Test
  void deletionEndsTheWaitForAClusterThatCannotBecomeReady() throws Exception {
    var first = startAndAwaitBlocked(this::ensureCluster);

    controller.deleteCluster(ClusterCreator.MAIN);

    assertThatThrownBy(first::get)
        .cause()
        .isInstanceOf(ServiceException.class)
        .hasMessageEndingWith("has deleted it");
    controller.createCluster(OTHER);
    assertThat(controller.onlineClusters()).extracting(Cluster::name).containsExactly("other");
  }

  /** Starts a creation, and returns once it has ended or waits for a cluster. */
  private static <T> Future<T> startAndAwaitBlocked(Callable<T> creation) {
    var result = new FutureTask<>(creation);
    Thread thread = Thread.startVirtualThread(result);
    await()
        .until(() ->
            result.isDone()
                || Stream.of(thread.getStackTrace())
                    .map(StackTraceElement::getMethodName)
                    .anyMatch("awaitReady"::equals));
    return result;
  }
}
