package io.ottla.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Three nodes in this JVM. */
@Execution(ExecutionMode.CONCURRENT)
class NodesTest {
  private static final int NODES = 3;
  private static final int CLUSTERS = 10;

  @TempDir private Path directory;

  private final List<Nodes> nodes = new ArrayList<>();
  private final List<String> join = new ArrayList<>();

  @BeforeEach
  void found() throws Exception {
    for (int port : FreePorts.find(NODES)) {
      join.add("127.0.0.1:" + port);
    }
    join.sort(null); // nodes are numbered in this order
    try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Nodes>> starting =
          join.stream().map(own -> each.submit(() -> open(directory(own), own, join))).toList();
      for (Future<Nodes> one : starting) {
        nodes.add(one.get());
      }
    }
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> nodes.stream().allMatch(node -> node.quorum().leadingNode().isPresent()));
  }

  /** Returns the data directory of the node that was founded at this address. */
  private Path directory(String founded) throws IOException {
    return Files.createDirectories(directory.resolve(founded.replace(':', '-')));
  }

  private static Nodes open(Path data, String own, List<String> join)
      throws IOException, InterruptedException {
    return Nodes.open(
        new NodeConfig(
            own,
            join,
            Optional.empty(),
            "http://" + own,
            List.of(data),
            () -> "",
            new SystemDisk(),
            InstantSource.system(),
            ReplicationSettings.production(),
            NodeConfig.NodePolicy.USUAL),
        () -> false,
        _ -> {});
  }

  @AfterEach
  void close() throws IOException {
    for (Nodes node : nodes) {
      node.close();
    }
  }

  private static ClusterIdentity cluster(String name) {
    List<BrokerIdentity> brokers = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      brokers.add(new BrokerIdentity(id, "127.0.0.1", 8080, 0));
    }
    return new ClusterIdentity(
        UUID.randomUUID(), 1, name, name, 3, 168, UUID.randomUUID(), brokers, 0, false, List.of());
  }

  /**
   * Otherwise, a node that has just lost its lead would take the new cluster for one that failed.
   */
  @Test
  void aNodeSeesTheClusterThatItHasCreatedThoughAnotherOneLeads() throws Exception {
    for (int i = 0; i < CLUSTERS; i++) {
      for (Nodes node : nodes) {
        ClusterIdentity created =
            node.controller().create(cluster("c" + i + "-" + node.members().id()), 0, List.of(1));

        assertThat(node.quorum().view().cluster(created.clusterId())).isPresent();
      }
    }
  }

  @Test
  void aNodeThatHasMovedIsFoundAlthoughTheOthersKeepTheirLists() throws Exception {
    nodes.get(2).close();
    String moved = "127.0.0.1:" + FreePorts.find(1).getFirst();

    nodes.set(2, open(directory(join.get(2)), moved, List.of(join.get(0), moved)));

    for (Nodes node : nodes) {
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> node.states().get(2).url().equals("http://" + moved));
    }
    Awaitility.await().atMost(Duration.ofSeconds(30)).until(nodes.get(2).quorum()::isWhole);
  }

  @Test
  void aNodeTakesTheLostOnesPlaceThoughItsListNamesAnOldAddressOfAnother() throws Exception {
    nodes.get(2).close();
    String moved = "127.0.0.1:" + FreePorts.find(1).getFirst();
    nodes.set(2, open(directory(join.get(2)), moved, List.of(join.get(0), moved)));
    nodes.get(1).close();

    try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
      String own = join.get(1);
      Future<Nodes> starting = each.submit(() -> open(directory("new"), own, join));
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .ignoreExceptions() // until the new node has been heard, and another one leads
          .until(
              () -> {
                nodes.get(0).controller().replace(2);
                return true;
              });

      nodes.set(1, starting.get(30, TimeUnit.SECONDS));
    }
    assertThat(nodes.get(1).members().id()).isEqualTo(2);
  }

  private static void eventually(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofSeconds(30)).until(condition);
  }

  private static Path copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
    return to;
  }

  /** Closes a node, and returns a copy of its data directory. */
  private Path closeAndCopy(int index) throws IOException {
    nodes.get(index).close();
    return copy(directory(join.get(index)), directory.resolve("copy"));
  }

  private Nodes openAgain(int index) throws IOException, InterruptedException {
    nodes.set(index, open(directory(join.get(index)), join.get(index), join));
    return nodes.get(index);
  }

  private UUID createAt(int index, String name) {
    ClusterIdentity wanted = cluster(name);
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .ignoreExceptions() // until a node leads
        .untilAsserted(() -> nodes.get(index).controller().create(wanted, 0, List.of(1)));
    return wanted.clusterId();
  }

  /** Lets the second and third node agree on a cluster that the first lacks, and closes all. */
  private UUID createWithoutTheFirst() throws IOException {
    nodes.get(0).close();
    UUID acked = createAt(1, "acked");
    nodes.get(1).close();
    nodes.get(2).close();
    return acked;
  }

  /** Starts the first node beside one that lacks the cluster, too, and then the second. */
  private void assertIsNotElectedWith(Nodes outdated, UUID acked) throws Exception {
    Nodes first = openAgain(0);
    eventually(() -> outdated.members().isOutdated() || first.quorum().leadingNode().isPresent());
    assertThat(first.quorum().leadingNode()).isEmpty();

    openAgain(1);

    eventually(() -> first.quorum().view().cluster(acked).isPresent());
    assertThat(outdated.quorum().leadingNode()).isEmpty();
    assertThat(first.states().get(2).isUp()).as("its place is free").isFalse();
  }

  @Test
  void aNodeWithAnOlderImageOfItsDiskElectsNobody() throws Exception {
    Path image = closeAndCopy(2);
    eventually(openAgain(2).quorum()::isWhole);
    nodes.get(1).close();
    createAt(0, "seen"); // so the first has seen this start
    eventually(openAgain(1).quorum()::isWhole);
    UUID acked = createWithoutTheFirst();

    nodes.set(2, open(image, join.get(2), join));

    assertIsNotElectedWith(nodes.get(2), acked);
  }

  @Test
  void ofTwoNodesWithOneIdentityOnlyOneTakesPartWhoeverIsAwayLater() throws Exception {
    Path copy = closeAndCopy(2);
    String moved = "127.0.0.1:" + FreePorts.find(1).getFirst();
    List<Nodes> twins;
    try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<Nodes> other =
          each.submit(() -> open(copy, moved, List.of(join.get(0), join.get(1), moved)));
      twins = List.of(openAgain(2), other.get());
    }
    nodes.add(twins.getLast());

    eventually(() -> twins.stream().anyMatch(local -> local.quorum().isWhole()));
    int taken = twins.getFirst().quorum().isWhole() ? 0 : 1;
    Nodes refused = twins.get(1 - taken);
    nodes.set(2, twins.get(taken));
    nodes.set(3, refused);
    eventually(refused.members()::isOutdated);

    assertThat(refused.quorum().isWhole()).isFalse();
    assertIsNotElectedWith(refused, createWithoutTheFirst());
  }

  @Test
  void aNodeThatStartsTwiceUnseenTakesPartWithEitherOfTheOthers() throws Exception {
    for (Nodes node : nodes) {
      node.close();
    }
    openAgain(2).close();
    openAgain(2);

    eventually(openAgain(0).quorum()::isWhole);
    nodes.get(0).close();

    eventually(openAgain(1).quorum()::isWhole);
  }

  @Test
  void aLevelNeedsAllNodesAndThenRefusesABuildThatDoesNotReadIt() throws Exception {
    int unknown = FeatureLevel.NEWEST + 1;
    assertThatThrownBy(() -> nodes.getFirst().controller().requireLevel(unknown))
        .hasMessageContaining("upgrade the nodes [1, 2, 3]");
    assertThat(nodes.getFirst().quorum().view().changed()).as("nothing new is written").isEmpty();
    nodes.getFirst().controller().change(new TopologyCommand.RaiseLevel(unknown));
    nodes.removeFirst().close();
    assertThatThrownBy(() -> openAgain(0))
        .hasMessageContaining("format level " + unknown)
        .hasMessageContaining("start the newer build");
  }
}
