package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.driver.FreePorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests membership and the controller quorum with three nodes in one JVM. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("merge")
class NodesTest {
  private static final int NODES = 3;
  private static final int CLUSTERS = 10;

  @TempDir private Path directory;

  private final List<Nodes> nodes = new ArrayList<>();
  private final List<String> joinList = new ArrayList<>();

  /** Starts nodes that elect a new controller soon after they lose one. */
  private void bootstrap() throws Exception {
    bootstrap(ReplicationSettings.production());
  }

  /** Starts nodes that keep their first controller, however slow the machine is. */
  private void bootstrapWithoutFailover() throws Exception {
    ReplicationSettings defaults = ReplicationSettings.production();
    bootstrap(
        new ReplicationSettings(
            HangTimeout.DURATION,
            HangTimeout.DURATION.multipliedBy(2),
            defaults.firstElectionTimeoutMin(),
            defaults.firstElectionTimeoutMax(),
            defaults.journalSegmentBytes(),
            defaults.journalPreallocateBytes(),
            defaults.checkpointIntervalBytes(),
            defaults.checkpointInterval(),
            defaults.lagRetentionBytes(),
            defaults.lagRetentionEntries(),
            defaults.stallTimeout(),
            defaults.leaderBalanceInterval(),
            defaults.erasureDeadline()));
  }

  private void bootstrap(ReplicationSettings settings) throws Exception {
    for (int port : FreePorts.find(NODES)) {
      joinList.add("127.0.0.1:" + port);
    }
    joinList.sort(null); // node ids follow this order
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Nodes>> starting =
          joinList.stream()
              .map(address ->
                  executor.submit(() -> open(dataDirectory(address), address, joinList, settings)))
              .toList();
      for (Future<Nodes> future : starting) {
        nodes.add(future.get());
      }
    }
    // A node can know the controller before it has an entry, and its votes would then not count.
    for (Nodes node : nodes) {
      eventually(() -> node.quorum().controllerId().isPresent() && node.quorum().isInSync());
    }
  }

  /** Returns the data directory of the node that was bootstrapped at the given address. */
  private Path dataDirectory(String originalAddress) throws IOException {
    return Files.createDirectories(directory.resolve(originalAddress.replace(':', '-')));
  }

  static Nodes open(Path data, String address, List<String> joinList)
      throws IOException, InterruptedException {
    return open(data, address, joinList, ReplicationSettings.production());
  }

  private static Nodes open(
      Path data, String address, List<String> joinList, ReplicationSettings settings)
      throws IOException, InterruptedException {
    return Nodes.open(
        new NodeConfig(
            address,
            address,
            joinList,
            Optional.empty(),
            "http://" + address,
            List.of(data),
            () -> "",
            new SystemDisk(),
            TestDeployment.NO_RESERVE,
            InstantSource.system(),
            settings,
            NodeConfig.NodePolicy.DEFAULT),
        () -> false,
        _ -> {});
  }

  @AfterEach
  void close() throws IOException {
    for (Nodes node : nodes) {
      node.close();
    }
  }

  static ClusterIdentity cluster(String name) {
    List<BrokerIdentity> brokers = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      brokers.add(new BrokerIdentity(id, "127.0.0.1", 8080, 0));
    }
    return new ClusterIdentity(
        UUID.randomUUID(),
        1,
        name,
        name,
        3,
        168,
        UUID.randomUUID(),
        brokers,
        0,
        false,
        List.of(),
        Optional.empty(),
        Precedence.FIRST);
  }

  /** Otherwise a node that has just lost leadership would treat the cluster creation as failed. */
  @Test
  void createdClusterIsImmediatelyVisibleOnCreatingNode() throws Exception {
    bootstrapWithoutFailover();
    for (int i = 0; i < CLUSTERS; i++) {
      for (Nodes node : nodes) {
        ClusterIdentity created =
            node.controllerClient()
                .create(
                    cluster("c" + i + "-" + node.members().id()), 0, List.of(1), Optional.empty());

        assertThat(node.quorum().view().cluster(created.clusterId())).isPresent();
      }
    }
  }

  @Test
  void discoversChangedAddressWithoutJoinListUpdate() throws Exception {
    bootstrap();
    nodes.get(2).close();
    String newAddress = "127.0.0.1:" + FreePorts.find(1).getFirst();

    nodes.set(
        2, open(dataDirectory(joinList.get(2)), newAddress, List.of(joinList.get(0), newAddress)));

    for (Nodes node : nodes) {
      Awaitility.await().until(() -> node.states().get(2).url().equals("http://" + newAddress));
    }
    Awaitility.await().until(nodes.get(2).quorum()::isInSync);
  }

  @Test
  void replacementJoinsDespiteStaleAddressInJoinList() throws Exception {
    bootstrap();
    nodes.get(2).close();
    String newAddress = "127.0.0.1:" + FreePorts.find(1).getFirst();
    nodes.set(
        2, open(dataDirectory(joinList.get(2)), newAddress, List.of(joinList.get(0), newAddress)));
    nodes.get(1).close();

    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      String address = joinList.get(1);
      Future<Nodes> starting = executor.submit(() -> open(dataDirectory("new"), address, joinList));
      Awaitility.await()
          .ignoreExceptions() // until the new node is seen and a controller is elected
          .until(() -> {
            nodes.get(0).controllerClient().replaceNode(2, Optional.empty());
            return true;
          });

      nodes.set(1, starting.get(HangTimeout.SECONDS, TimeUnit.SECONDS));
    }
    assertThat(nodes.get(1).members().id()).isEqualTo(2);
  }

  @Test
  void twoReplacementsJoinWithoutListingEachOther() throws Exception {
    bootstrap();
    List<String> addresses = FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
    List<String> survivors = joinList.subList(0, 2);
    nodes.add(open(dataDirectory("fourth"), addresses.getFirst(), survivors));
    nodes.removeLast().close();
    nodes.removeLast().close();
    for (Nodes survivor : nodes) {
      eventually(() -> survivor.members().statuses().size() == 2);
    }
    List<Future<Nodes>> starting = new ArrayList<>();
    for (String address : addresses.subList(1, 3)) {
      FutureTask<Nodes> task =
          new FutureTask<>(() -> open(dataDirectory(address), address, survivors));
      Thread.startVirtualThread(task);
      starting.add(task);
    }
    eventually(() -> nodes.getFirst().members().waitingToJoin().size() == 2);
    ControllerClient client = nodes.getFirst().controllerClient();

    assertThatThrownBy(() -> client.replaceNode(3, Optional.empty()))
        .hasMessageContainingAll("--peer", addresses.get(1), addresses.get(2));
    client.replaceNode(3, Optional.of(addresses.get(1)));
    client.replaceNode(4, Optional.empty());

    for (Future<Nodes> replacement : starting) {
      nodes.add(replacement.get(HangTimeout.SECONDS, TimeUnit.SECONDS));
    }
    assertThat(nodes).map(node -> node.members().id()).containsExactly(1, 2, 3, 4);
  }

  private static void eventually(Callable<Boolean> condition) {
    Awaitility.await().until(condition);
  }

  private static Path copyTree(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
    return to;
  }

  /** Closes a node and returns a copy of its data directory. */
  private Path closeAndCopy(int index) throws IOException {
    nodes.get(index).close();
    return copyTree(dataDirectory(joinList.get(index)), directory.resolve("copy"));
  }

  private Nodes reopen(int index) throws IOException, InterruptedException {
    nodes.set(index, open(dataDirectory(joinList.get(index)), joinList.get(index), joinList));
    return nodes.get(index);
  }

  private UUID createClusterOn(int index, String name) {
    ClusterIdentity identity = cluster(name);
    Awaitility.await()
        .ignoreExceptions() // until a controller is elected
        .untilAsserted(() ->
            nodes.get(index).controllerClient().create(identity, 0, List.of(1), Optional.empty()));
    return identity.clusterId();
  }

  /**
   * Creates a cluster on the second and third node while the first is down, then closes them too.
   */
  private UUID createClusterWithoutFirstNode() throws IOException {
    nodes.get(0).close();
    UUID clusterId = createClusterOn(1, "acked");
    nodes.get(1).close();
    nodes.get(2).close();
    return clusterId;
  }

  /**
   * Asserts that the first node and the stale node, which both lack the cluster, elect no
   * controller, and that the cluster reappears when the second node starts.
   */
  private void assertNoElectionWith(Nodes staleNode, UUID clusterId) throws Exception {
    Nodes first = reopen(0);
    eventually(() -> staleNode.members().isStale() || first.quorum().controllerId().isPresent());
    assertThat(first.quorum().controllerId()).isEmpty();

    reopen(1);

    eventually(() -> first.quorum().view().cluster(clusterId).isPresent());
    assertThat(staleNode.quorum().controllerId()).isEmpty();
    assertThat(first.states().get(2).isUp()).as("the fenced node is reported as down").isFalse();
  }

  @Test
  void nodeStartedFromStaleDiskImageDoesNotVote() throws Exception {
    bootstrap();
    Path image = closeAndCopy(2);
    eventually(reopen(2).quorum()::isInSync);
    nodes.get(1).close();
    createClusterOn(0, "seen"); // Ensures that the first node has recorded the new incarnation.
    eventually(reopen(1).quorum()::isInSync);
    UUID clusterId = createClusterWithoutFirstNode();

    nodes.set(2, open(image, joinList.get(2), joinList));

    assertNoElectionWith(nodes.get(2), clusterId);
  }

  @Test
  void onlyOneOfTwoClonesEverParticipates() throws Exception {
    bootstrap();
    Path copy = closeAndCopy(2);
    String newAddress = "127.0.0.1:" + FreePorts.find(1).getFirst();
    List<Nodes> clones;
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<Nodes> startingClone =
          executor.submit(
              () -> open(copy, newAddress, List.of(joinList.get(0), joinList.get(1), newAddress)));
      clones = List.of(reopen(2), startingClone.get());
    }
    nodes.add(clones.getLast());

    eventually(() -> clones.stream().anyMatch(local -> local.quorum().isInSync()));
    int acceptedIndex = clones.getFirst().quorum().isInSync() ? 0 : 1;
    Nodes fenced = clones.get(1 - acceptedIndex);
    nodes.set(2, clones.get(acceptedIndex));
    nodes.set(3, fenced);
    eventually(fenced.members()::isStale);

    assertThat(fenced.quorum().isInSync()).isFalse();
    assertNoElectionWith(fenced, createClusterWithoutFirstNode());
  }

  @Test
  void nodeRestartedTwiceInIsolationFormsQuorumWithEitherPeer() throws Exception {
    bootstrap();
    for (Nodes node : nodes) {
      node.close();
    }
    reopen(2).close();
    reopen(2);

    eventually(reopen(0).quorum()::isInSync);
    nodes.get(0).close();

    eventually(reopen(1).quorum()::isInSync);
  }

  @Test
  void unsupportedFeatureLevelStopsNodeAndPreventsItsRestart() throws Exception {
    bootstrap();
    int unsupportedLevel = FeatureLevel.LATEST + 1;
    CompletableFuture<String> stopReason = new CompletableFuture<>();
    nodes.getFirst().onIncompatibleFeatureLevel(stopReason::complete);
    nodes
        .getFirst()
        .controllerClient()
        .changeTopology(new TopologyCommand.RaiseFeatureLevel(unsupportedLevel));
    assertThat(stopReason.get()).contains("upgrade this node");
    nodes.removeFirst().close();
    assertThatThrownBy(() -> reopen(0))
        .hasMessageContaining("feature level " + unsupportedLevel)
        .hasMessageContaining("run the newer build");
  }
}
