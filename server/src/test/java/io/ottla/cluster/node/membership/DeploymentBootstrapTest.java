package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests deployment bootstrap with arbitrarily interleaved steps, stale node statuses and power
 * failures.
 */
class DeploymentBootstrapTest {
  private static final Path DATA_DIRECTORY = Path.of("/data").toAbsolutePath();
  private static final List<String> JOIN_LIST = List.of("10.0.0.1:9", "10.0.0.2:9", "10.0.0.3:9");

  private final List<Node> nodes = new ArrayList<>();

  /** A simulated node. Its peers may act on a status that it reported earlier. */
  private static final class Node {
    private final String address;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final List<String> joinList;
    private NodeFile file;

    private Node(String address, List<String> joinList) throws IOException {
      this.address = address;
      this.joinList = joinList;
      disk.createDirectoriesDurably(DATA_DIRECTORY);
      file = files().open();
    }

    private NodeFiles files() {
      return new NodeFiles(disk, DATA_DIRECTORY);
    }

    private void step(Map<String, NodeStatus> statuses) throws IOException {
      if (!file.hasDeployment()) {
        NodeConfig config =
            new NodeConfig(
                address,
                address,
                joinList,
                Optional.empty(),
                "http://" + address,
                List.of(DATA_DIRECTORY),
                () -> "",
                disk,
                DiskReserve.automatic(),
                InstantSource.system(),
                ReplicationSettings.production(),
                NodeConfig.NodePolicy.DEFAULT);
        var bootstrap = new DeploymentBootstrap(config, files(), SingleNodeMigration.open(config));
        if (bootstrap.step(file, statuses) instanceof DeploymentBootstrap.Joined joined) {
          file = joined.file();
        }
      }
    }

    /** Injects a power failure at a random point of a step, then restarts the node. */
    private void losePower(Map<String, NodeStatus> statuses, SplittableRandom random)
        throws IOException {
      disk.failPowerAfter(random.nextInt(12));
      try {
        step(statuses);
      } catch (SimulatedDisk.PowerFailureException e) {
        // Expected: the node restarts below.
      }
      disk.powerCycle(new Random(random.nextLong()));
      file = files().open();
    }

    private NodeStatus status() {
      return new NodeStatus(
          file.uuid(),
          file.deploymentId(),
          file.nodes(),
          file.replaced(),
          file.incarnations(),
          joinList,
          List.of(),
          List.of(),
          "http://" + address,
          /* requiresAuthentication= */ false,
          /* safeMode= */ false,
          Build.CURRENT,
          QuorumStatus.NONE,
          MigrationStatus.NONE,
          BrokersStatus.NONE);
    }
  }

  @BeforeEach
  void createNodes() throws IOException {
    nodes.clear();
    for (String address : JOIN_LIST) {
      nodes.add(new Node(address, JOIN_LIST));
    }
  }

  private Map<String, NodeStatus> statuses(Node... reportingNodes) {
    Map<String, NodeStatus> statuses = new HashMap<>();
    for (Node node : reportingNodes) {
      statuses.put(node.address, node.status());
    }
    return statuses;
  }

  private Node[] allNodes() {
    return nodes.toArray(Node[]::new);
  }

  @Test
  void allNodesJoinSameDeploymentInAnyStepOrder() throws IOException {
    for (int seed = 1; seed <= TestScale.of(30, 400); seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      nodes.clear();
      for (String address : JOIN_LIST) {
        nodes.add(new Node(address, JOIN_LIST));
      }
      Map<String, NodeStatus> lastStatuses = new HashMap<>();
      int steps = 0;
      while (!nodes.stream().allMatch(node -> node.file.hasDeployment())) {
        Node node = nodes.get(random.nextInt(3));
        switch (random.nextInt(8)) {
          case 0 -> {
            node.losePower(lastStatuses, random);
            lastStatuses.remove(node.address);
          }
          case 1, 2, 3 -> lastStatuses.put(node.address, node.status());
          default -> node.step(lastStatuses);
        }
        steps++;
        assertThat(steps).as("seed %d", seed).isLessThan(10_000);
      }
      Set<UUID> deployments = new HashSet<>();
      Set<Integer> ids = new HashSet<>();
      for (Node node : nodes) {
        deployments.add(node.file.deploymentId());
        ids.add(node.file.id());
      }
      assertThat(deployments).as("seed %d", seed).hasSize(1);
      assertThat(ids).as("seed %d", seed).containsExactlyInAnyOrder(1, 2, 3);
    }
  }

  @Test
  void doesNotBootstrapWhileNodeIsMissing() throws IOException {
    Node first = nodes.getFirst();

    first.step(statuses(first, nodes.get(1)));

    assertThat(first.file.hasDeployment()).isFalse();
  }

  @Test
  void rejectsMismatchedJoinLists() throws IOException {
    Node other = new Node("10.0.0.3:9", List.of("10.0.0.3:9", "10.0.0.4:9"));

    assertThatThrownBy(() -> nodes.getFirst().step(statuses(nodes.get(0), nodes.get(1), other)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("10.0.0.3:9 was started with a different join list");
  }

  @Test
  void emptyNodeDoesNotBootstrapSecondDeployment() throws IOException {
    for (int step = 0; step < 2; step++) {
      for (Node node : nodes) {
        node.step(statuses(allNodes()));
      }
    }
    Node newNode = new Node("10.0.0.1:9", JOIN_LIST);

    newNode.step(statuses(newNode, nodes.get(1), nodes.get(2)));

    assertThat(newNode.file.hasDeployment()).isFalse();
  }

  @Test
  void replacementJoinsOnlyAfterAllPeersHaveRecordedIt() throws IOException {
    for (int step = 0; step < 2; step++) {
      for (Node node : nodes) {
        node.step(statuses(allNodes()));
      }
    }
    Node newNode = new Node("10.0.0.1:9", JOIN_LIST);
    Node second = nodes.get(1);
    Node third = nodes.get(2);
    List<UUID> newMembers = List.of(newNode.file.uuid(), second.file.uuid(), third.file.uuid());

    second.file = second.file.memberOf(second.file.deploymentId(), newMembers, List.of(1));
    newNode.step(statuses(newNode, second, third));
    assertThat(newNode.file.hasDeployment())
        .as("the third node still accepts votes from the lost node")
        .isFalse();

    third.file = third.file.memberOf(third.file.deploymentId(), newMembers, List.of(1));
    newNode.step(statuses(newNode, second, third));

    assertThat(newNode.file.id()).isEqualTo(1);
    assertThat(newNode.file.joined())
        .as("marked as joined, so missing data is treated as lost")
        .isTrue();
  }

  /** Otherwise the third node and the lost node could still elect a leader. */
  @Test
  void replacementWithPartialJoinListStillWaitsForAllPeers() throws IOException {
    for (int step = 0; step < 2; step++) {
      for (Node node : nodes) {
        node.step(statuses(allNodes()));
      }
    }
    Node newNode = new Node("10.0.0.1:9", JOIN_LIST.subList(0, 2));
    Node second = nodes.get(1);
    List<UUID> newMembers =
        List.of(newNode.file.uuid(), second.file.uuid(), nodes.get(2).file.uuid());
    second.file = second.file.memberOf(second.file.deploymentId(), newMembers, List.of(1));

    newNode.step(statuses(newNode, second));

    assertThat(newNode.file.hasDeployment()).isFalse();
  }

  @Test
  void rejectsNewDeploymentOfTwoNodes() throws IOException {
    List<String> joinList = JOIN_LIST.subList(0, 2);
    Node first = new Node(joinList.getFirst(), joinList);
    Node second = new Node(joinList.getLast(), joinList);

    assertThatThrownBy(() -> first.step(statuses(first, second)))
        .hasMessageContaining("at least three nodes");
    assertThat(first.files().open().hasDeployment()).isFalse();
  }
}
