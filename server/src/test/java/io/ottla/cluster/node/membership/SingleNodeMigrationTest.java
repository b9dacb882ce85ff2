package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the migration of a standalone server with clusters to three nodes, with arbitrarily
 * interleaved steps, stale statuses, power failures and intervening standalone runs.
 */
@Tag("soak")
class SingleNodeMigrationTest {
  private static final List<String> JOIN_LIST = List.of("10.0.0.1:9", "10.0.0.2:9", "10.0.0.3:9");

  private static final int RUNS = 30;

  private final Map<String, MigratingNode> nodes = new HashMap<>();

  private void startNodes(int sourceId) throws IOException {
    nodes.clear();
    for (String address : JOIN_LIST) {
      nodes.put(address, new MigratingNode(address, JOIN_LIST, nodes));
    }
    MigratingNode source = node(sourceId);
    source.createCluster("c1", 0, 3);
    source.createCluster("deep/c2", 1, 3);
    for (MigratingNode node : nodes.values()) {
      node.start();
    }
  }

  private MigratingNode node(int number) {
    return nodes.get(JOIN_LIST.get(number - 1));
  }

  private Map<String, NodeStatus> statuses() {
    Map<String, NodeStatus> statuses = new HashMap<>();
    nodes.forEach((address, node) -> statuses.put(address, node.status()));
    return statuses;
  }

  /**
   * Asserts that exactly one node could open each broker, and that its directory has the expected
   * contents.
   */
  private void assertEachBrokerHasOneDirectory(
      Map<String, Map<String, String>> expected, String context) throws IOException {
    Map<String, List<String>> locations = new HashMap<>();
    expected.keySet().forEach(broker -> locations.put(broker, new ArrayList<>()));
    for (MigratingNode node : nodes.values()) {
      node.openableBrokers(expected.keySet())
          .forEach((broker, content) -> {
            locations.get(broker).add(node.address());
            assertThat(content).as("%s: %s", context, broker).isEqualTo(expected.get(broker));
          });
    }
    assertThat(locations)
        .as(context)
        .allSatisfy((_, addresses) -> assertThat(addresses).hasSize(1));
  }

  @Test
  void keepsTheClaimsToTopicNames() throws IOException {
    var source = new MigratingNode(JOIN_LIST.getFirst(), JOIN_LIST, nodes);
    source.createCluster("c1", 0, 3);
    var claim =
        new TopicClaims.Claim(
            "c2",
            new Precedence(List.of("c1")),
            Map.of("t", Precedence.FIRST),
            List.of(),
            Map.of());
    source.claim(claim);

    source.start();

    assertThat(source.proposedView().topicClaims()).isEqualTo(TopicClaims.NONE.with(claim));
  }

  @Test
  void eachBrokerHasExactlyOneDirectoryUnderRandomFaults() throws IOException {
    for (int seed = 1; seed <= RUNS; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int sourceId = 1 + random.nextInt(3);
      startNodes(sourceId);
      Map<String, Map<String, String>> expected = node(sourceId).brokerContents();
      Map<String, NodeStatus> lastStatuses = new HashMap<>();
      for (int step = 0; !nodes.values().stream().allMatch(MigratingNode::isMember); step++) {
        String context = "seed %d, step %d".formatted(seed, step);
        MigratingNode node = node(1 + random.nextInt(3));
        switch (random.nextInt(12)) {
          case 0, 1 -> node.losePower(lastStatuses, random);
          case 2 -> {
            if (random.nextInt(4) == 0 && node(sourceId).tryRunStandalone(random)) {
              expected = node(sourceId).brokerContents();
            }
          }
          case 3, 4, 5, 6 -> lastStatuses.put(node.address(), node.status());
          default -> node.step(lastStatuses);
        }
        assertEachBrokerHasOneDirectory(expected, context);
        assertThat(step).as("seed %d", seed).isLessThan(10_000);
      }
      assertMigrationComplete("seed " + seed);
    }
  }

  private void assertMigrationComplete(String context) throws IOException {
    for (int id = 1; id <= 3; id++) {
      MigratingNode node = node(id);
      DeploymentView view = node.bootstrapView().orElseThrow();
      assertThat(view.nextClusterNumber()).as(context).isEqualTo(2);
      assertThat(view.clusters()).as(context).hasSize(2);
      assertThat(view.clusters())
          .as(context)
          .allSatisfy(cluster -> assertThat(cluster.provisionedOn()).containsExactly(1, 2, 3));
      assertThat(view.tokens()).as(context).isEqualTo("tokens");
      assertThat(node.openCluster("c1")).as(context).containsExactly(id);
      assertThat(node.openCluster("deep/c2")).as(context).containsExactly(id);
      assertThat(node.listBrokers())
          .as(context)
          .containsOnly("c1/broker-" + id, "deep/c2/broker-" + id);
    }
  }

  @Test
  void survivesPowerFailureAtAnyPointOfCopyOrBootstrap() throws IOException {
    int operations = 0;
    boolean powerFailed = true;
    for (int failAfter = 0; powerFailed; failAfter += 3) {
      powerFailed = false;
      for (int victim = 1; victim <= 3; victim++) {
        startNodes(2);
        Map<String, Map<String, String>> expected = node(2).brokerContents();
        node(victim).failPowerAfter(failAfter);
        for (int step = 0; !nodes.values().stream().allMatch(MigratingNode::isMember); step++) {
          for (MigratingNode node : List.of(node(1), node(2), node(3))) {
            try {
              node.step(statuses());
            } catch (SimulatedDisk.PowerFailureException e) {
              node.restart(new SplittableRandom(failAfter));
              powerFailed = true;
            }
            assertEachBrokerHasOneDirectory(
                expected, "node " + victim + ", power failure at " + failAfter);
          }
          assertThat(step).isLessThan(100);
        }
        node(victim).failPowerAfter(Integer.MAX_VALUE / 2);
        assertMigrationComplete("node " + victim + ", power failure at " + failAfter);
        operations = failAfter;
      }
    }
    assertThat(operations).as("disk operations covered by power failures").isGreaterThan(100);
  }

  @Test
  void rejectsMigrationIfTwoNodesHaveClusters() throws IOException {
    startNodes(1);
    node(3).createCluster("other", 0, 3);
    node(3).start();

    assertThatThrownBy(() -> node(2).step(statuses()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("10.0.0.1:9 and 10.0.0.3:9 have clusters, but only one node may");
  }

  @Test
  void rejectsClusterWithWrongBrokerCountWithoutModifyingIt() throws IOException {
    startNodes(1);
    node(2).createCluster("small", 0, 1);
    Map<String, Map<String, String>> before = node(2).brokerContents();

    assertThatThrownBy(() -> node(2).start())
        .isInstanceOf(IOException.class)
        .hasMessageContaining(
            "cluster small has 1 brokers, but each of the 3 nodes needs exactly one");

    assertThat(node(2).brokerContents()).isEqualTo(before);
  }

  @Test
  void reportsBrokerWithMissingDirectory() throws IOException {
    startNodes(1);
    node(1).deleteBroker("c1/broker-3");

    assertThatThrownBy(() -> node(1).start())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("broker 3 of cluster c1 is not intact");
  }

  @Test
  void nodesWithCopiesDoNotBootstrapEmptyDeploymentWithoutSource() throws IOException {
    startNodes(1);
    node(2).step(statuses());
    node(3).step(statuses());
    nodes.put(JOIN_LIST.getFirst(), new MigratingNode(JOIN_LIST.getFirst(), JOIN_LIST, nodes));
    node(1).start();

    for (MigratingNode node : nodes.values()) {
      node.step(statuses());
    }

    assertThat(nodes.values()).noneMatch(MigratingNode::isMember);
  }

  @Test
  void replacementNodeDoesNotUseStaleCopy() throws IOException {
    startNodes(1);
    MigratingNode replacement = node(3);
    replacement.step(statuses());
    nodes.put(JOIN_LIST.getLast(), new MigratingNode(JOIN_LIST.getLast(), JOIN_LIST, nodes));
    node(3).start();
    while (!nodes.values().stream().allMatch(MigratingNode::isMember)) {
      for (MigratingNode node : nodes.values()) {
        node.step(statuses());
      }
    }

    node(1).recordReplacement(3, replacement);
    node(2).recordReplacement(3, replacement);
    nodes.put(JOIN_LIST.getLast(), replacement);
    replacement.step(statuses());

    assertThat(replacement.isMember()).isTrue();
    assertThat(replacement.listBrokers()).isEmpty();
  }

  @Test
  void migrationKeepsTheFeatureLevel() throws IOException {
    int oldLevel = FeatureLevel.LATEST - 1;
    startNodes(1);
    node(1).setFeatureLevel(oldLevel);
    node(1).start();

    while (!node(2).isMember()) {
      for (MigratingNode node : nodes.values()) {
        node.step(statuses());
      }
    }

    assertThat(node(2).bootstrapView().orElseThrow().topology().featureLevel()).isEqualTo(oldLevel);
  }
}
