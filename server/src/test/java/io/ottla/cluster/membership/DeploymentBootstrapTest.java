package io.ottla.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.testkit.Effort;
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

/** The nodes take their steps in any order, hear each other late, and lose their power. */
class DeploymentBootstrapTest {
  private static final Path HOME = Path.of("/data").toAbsolutePath();
  private static final List<String> JOIN = List.of("10.0.0.1:9", "10.0.0.2:9", "10.0.0.3:9");

  private final List<Node> nodes = new ArrayList<>();

  /** A node that may have lost its power; what it has said may still be heard. */
  private static final class Node {
    private final String address;
    private final SimulatedDisk disk = new SimulatedDisk();
    private final List<String> join;
    private NodeFile file;

    private Node(String address, List<String> join) throws IOException {
      this.address = address;
      this.join = join;
      disk.createDirectoriesDurably(HOME);
      file = files().open();
    }

    private NodeFiles files() {
      return new NodeFiles(disk, HOME);
    }

    private void step(Map<String, NodeStatus> words) throws IOException {
      if (!file.hasDeployment()) {
        NodeConfig config =
            new NodeConfig(
                address,
                join,
                Optional.empty(),
                "http://" + address,
                List.of(HOME),
                () -> "",
                disk,
                InstantSource.system(),
                ReplicationSettings.production(),
                NodeConfig.NodePolicy.USUAL);
        file =
            new DeploymentBootstrap(config, files(), SingleNodeMigration.open(config))
                .step(file, words)
                .file();
      }
    }

    /** Loses the power at some moment of a step, and starts again. */
    private void losePower(Map<String, NodeStatus> words, SplittableRandom random)
        throws IOException {
      disk.failPowerAfter(random.nextInt(12));
      try {
        step(words);
      } catch (SimulatedDisk.PowerFailureException e) {
        // It goes on below.
      }
      disk.powerCycle(new Random(random.nextLong()));
      file = files().open();
    }

    private NodeStatus word() {
      return new NodeStatus(
          file.uuid(),
          file.deploymentId(),
          file.nodes(),
          file.replaced(),
          file.starts(),
          join,
          List.of(),
          "http://" + address,
          QuorumStatus.NONE,
          MigrationStatus.NONE,
          0,
          BrokersStatus.NONE);
    }
  }

  @BeforeEach
  void threeNewNodes() throws IOException {
    nodes.clear();
    for (String address : JOIN) {
      nodes.add(new Node(address, JOIN));
    }
  }

  private Map<String, NodeStatus> words(Node... heard) {
    Map<String, NodeStatus> words = new HashMap<>();
    for (Node node : heard) {
      words.put(node.address, node.word());
    }
    return words;
  }

  private Node[] all() {
    return nodes.toArray(Node[]::new);
  }

  @Test
  void whateverTheOrderAllNodesEndInOneDeployment() throws IOException {
    for (int run = 1; run <= Effort.of(30, 400); run++) {
      SplittableRandom random = new SplittableRandom(run);
      nodes.clear();
      for (String address : JOIN) {
        nodes.add(new Node(address, JOIN));
      }
      Map<String, NodeStatus> last = new HashMap<>();
      int turns = 0;
      while (!nodes.stream().allMatch(node -> node.file.hasDeployment())) {
        Node node = nodes.get(random.nextInt(3));
        switch (random.nextInt(8)) {
          case 0 -> {
            node.losePower(last, random);
            last.remove(node.address);
          }
          case 1, 2, 3 -> last.put(node.address, node.word());
          default -> node.step(last);
        }
        turns++;
        assertThat(turns).as("seed %d", run).isLessThan(10_000);
      }
      Set<UUID> deployments = new HashSet<>();
      Set<Integer> ids = new HashSet<>();
      for (Node node : nodes) {
        deployments.add(node.file.deploymentId());
        ids.add(node.file.id());
      }
      assertThat(deployments).as("seed %d", run).hasSize(1);
      assertThat(ids).as("seed %d", run).containsExactlyInAnyOrder(1, 2, 3);
    }
  }

  @Test
  void noNodeFoundsADeploymentWhileAnotherIsMissing() throws IOException {
    Node first = nodes.getFirst();

    first.step(words(first, nodes.get(1)));

    assertThat(first.file.hasDeployment()).isFalse();
  }

  @Test
  void nodesWithDifferentListsSaySo() throws IOException {
    Node other = new Node("10.0.0.3:9", List.of("10.0.0.3:9", "10.0.0.4:9"));

    assertThatThrownBy(() -> nodes.getFirst().step(words(nodes.get(0), nodes.get(1), other)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("10.0.0.3:9 was started with another list of nodes");
  }

  @Test
  void aNewNodeDoesNotFoundASecondDeploymentBesideAnOldOne() throws IOException {
    for (int turn = 0; turn < 2; turn++) {
      for (Node node : nodes) {
        node.step(words(all()));
      }
    }
    Node fresh = new Node("10.0.0.1:9", JOIN);

    fresh.step(words(fresh, nodes.get(1), nodes.get(2)));

    assertThat(fresh.file.hasDeployment()).isFalse();
  }

  @Test
  void aNodeTakesTheLostOnesPlaceOnlyWhenAllOthersKnowIt() throws IOException {
    for (int turn = 0; turn < 2; turn++) {
      for (Node node : nodes) {
        node.step(words(all()));
      }
    }
    Node fresh = new Node("10.0.0.1:9", JOIN);
    Node second = nodes.get(1);
    Node third = nodes.get(2);
    List<UUID> after = List.of(fresh.file.uuid(), second.file.uuid(), third.file.uuid());

    second.file = second.file.memberOf(second.file.deploymentId(), after, List.of(1));
    fresh.step(words(fresh, second, third));
    assertThat(fresh.file.hasDeployment()).as("the third node still takes votes").isFalse();

    third.file = third.file.memberOf(third.file.deploymentId(), after, List.of(1));
    fresh.step(words(fresh, second, third));

    assertThat(fresh.file.id()).isEqualTo(1);
    assertThat(fresh.file.joined()).as("whatever is missing is lost").isTrue();
  }

  /** Otherwise, the third node and the lost one could still elect a leader. */
  @Test
  void aNodeWithAShortListStillWaitsForAllOthers() throws IOException {
    for (int turn = 0; turn < 2; turn++) {
      for (Node node : nodes) {
        node.step(words(all()));
      }
    }
    Node fresh = new Node("10.0.0.1:9", JOIN.subList(0, 2));
    Node second = nodes.get(1);
    List<UUID> after = List.of(fresh.file.uuid(), second.file.uuid(), nodes.get(2).file.uuid());
    second.file = second.file.memberOf(second.file.deploymentId(), after, List.of(1));

    fresh.step(words(fresh, second));

    assertThat(fresh.file.hasDeployment()).isFalse();
  }
}
