package io.ottla.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SimulatedDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A server with clusters becomes one of three nodes. Steps come in any order, nodes hear each other
 * late and lose their power, and the server is started alone again meanwhile.
 */
@Tag("slow")
class SingleNodeMigrationTest {
  private static final List<String> JOIN = List.of("10.0.0.1:9", "10.0.0.2:9", "10.0.0.3:9");

  private static final int RUNS = 30;

  private final Map<String, GrowingNode> nodes = new HashMap<>();

  private void threeNodes(int server) throws IOException {
    nodes.clear();
    for (String address : JOIN) {
      nodes.put(address, new GrowingNode(address, JOIN, nodes));
    }
    GrowingNode old = node(server);
    old.makeCluster("c1", 0, 3);
    old.makeCluster("deep/c2", 1, 3);
    for (GrowingNode node : nodes.values()) {
      node.start();
    }
  }

  private GrowingNode node(int number) {
    return nodes.get(JOIN.get(number - 1));
  }

  private Map<String, NodeStatus> words() {
    Map<String, NodeStatus> words = new HashMap<>();
    nodes.forEach((address, node) -> words.put(address, node.word()));
    return words;
  }

  /** Each broker has one directory that may be opened, and it is as the broker left it. */
  private void assertEachBrokerHasOneDirectory(Map<String, Map<String, String>> left, String when)
      throws IOException {
    Map<String, List<String>> places = new HashMap<>();
    left.keySet().forEach(broker -> places.put(broker, new ArrayList<>()));
    for (GrowingNode node : nodes.values()) {
      node.openable(left.keySet())
          .forEach(
              (broker, content) -> {
                places.get(broker).add(node.address());
                assertThat(content).as("%s: %s", when, broker).isEqualTo(left.get(broker));
              });
    }
    assertThat(places).as(when).allSatisfy((_, where) -> assertThat(where).hasSize(1));
  }

  @Test
  void whateverHappensEachBrokerHasExactlyOneDirectory() throws IOException {
    for (int run = 1; run <= RUNS; run++) {
      SplittableRandom random = new SplittableRandom(run);
      int server = 1 + random.nextInt(3);
      threeNodes(server);
      Map<String, Map<String, String>> left = node(server).brokers();
      Map<String, NodeStatus> last = new HashMap<>();
      for (int turn = 0; !nodes.values().stream().allMatch(GrowingNode::isMember); turn++) {
        String when = "seed %d, turn %d".formatted(run, turn);
        GrowingNode node = node(1 + random.nextInt(3));
        switch (random.nextInt(12)) {
          case 0, 1 -> node.losePower(last, random);
          case 2 -> {
            if (random.nextInt(4) == 0 && node(server).runsAlone(random)) {
              left = node(server).brokers();
            }
          }
          case 3, 4, 5, 6 -> last.put(node.address(), node.word());
          default -> node.step(last);
        }
        assertEachBrokerHasOneDirectory(left, when);
        assertThat(turn).as("seed %d", run).isLessThan(10_000);
      }
      assertAllNodesAgree("seed " + run);
    }
  }

  private void assertAllNodesAgree(String when) throws IOException {
    for (int id = 1; id <= 3; id++) {
      GrowingNode node = node(id);
      DeploymentView first = node.firstAgreement().orElseThrow();
      assertThat(first.nextClusterNumber()).as(when).isEqualTo(2);
      assertThat(first.clusters()).as(when).hasSize(2);
      assertThat(first.clusters())
          .as(when)
          .allSatisfy(cluster -> assertThat(cluster.madeOn()).containsExactly(1, 2, 3));
      assertThat(first.tokens()).as(when).isEqualTo("tokens");
      assertThat(node.opened("c1")).as(when).containsExactly(id);
      assertThat(node.opened("deep/c2")).as(when).containsExactly(id);
      assertThat(node.brokersInPlace())
          .as(when)
          .containsOnly("c1/broker-" + id, "deep/c2/broker-" + id);
    }
  }

  @Test
  void aCrashAtAnyPointOfACopyOrOfTheFoundingDoesNoHarm() throws IOException {
    int operations = 0;
    boolean wasCut = true;
    for (int cutAt = 0; wasCut; cutAt += 3) {
      wasCut = false;
      for (int victim = 1; victim <= 3; victim++) {
        threeNodes(2);
        Map<String, Map<String, String>> left = node(2).brokers();
        node(victim).cutPowerAfter(cutAt);
        for (int turn = 0; !nodes.values().stream().allMatch(GrowingNode::isMember); turn++) {
          for (GrowingNode node : List.of(node(1), node(2), node(3))) {
            try {
              node.step(words());
            } catch (SimulatedDisk.PowerFailureException e) {
              node.restart(new SplittableRandom(cutAt));
              wasCut = true;
            }
            assertEachBrokerHasOneDirectory(left, "node " + victim + " cut at " + cutAt);
          }
          assertThat(turn).isLessThan(100);
        }
        node(victim).cutPowerAfter(Integer.MAX_VALUE / 2);
        assertAllNodesAgree("node " + victim + " cut at " + cutAt);
        operations = cutAt;
      }
    }
    assertThat(operations).as("operations that were cut").isGreaterThan(100);
  }

  @Test
  void twoNodesWithClustersAreRefused() throws IOException {
    threeNodes(1);
    node(3).makeCluster("other", 0, 3);
    node(3).start();

    assertThatThrownBy(() -> node(2).step(words()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("10.0.0.1:9 and 10.0.0.3:9 have clusters, and only one node may");
  }

  @Test
  void aClusterWithAnotherNumberOfBrokersIsRefusedAndNothingChanges() throws IOException {
    threeNodes(1);
    node(2).makeCluster("small", 0, 1);
    Map<String, Map<String, String>> before = node(2).brokers();

    assertThatThrownBy(() -> node(2).start())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cluster small has 1 brokers, and each of 3 nodes must get one");

    assertThat(node(2).brokers()).isEqualTo(before);
  }

  @Test
  void aBrokerWithoutItsDirectoryIsNamed() throws IOException {
    threeNodes(1);
    node(1).lose("c1/broker-3");

    assertThatThrownBy(() -> node(1).start())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("broker 3 of cluster c1 is not whole");
  }

  @Test
  void nodesWithCopiesDoNotFoundAnEmptyDeploymentWithoutTheServer() throws IOException {
    threeNodes(1);
    node(2).step(words());
    node(3).step(words());
    nodes.put(JOIN.getFirst(), new GrowingNode(JOIN.getFirst(), JOIN, nodes));
    node(1).start();

    for (GrowingNode node : nodes.values()) {
      node.step(words());
    }

    assertThat(nodes.values()).noneMatch(GrowingNode::isMember);
  }

  @Test
  void anOldCopyDoesNotComeBackAtANodeThatTakesALostOnesPlace() throws IOException {
    threeNodes(1);
    GrowingNode late = node(3);
    late.step(words());
    nodes.put(JOIN.getLast(), new GrowingNode(JOIN.getLast(), JOIN, nodes));
    node(3).start();
    while (!nodes.values().stream().allMatch(GrowingNode::isMember)) {
      for (GrowingNode node : nodes.values()) {
        node.step(words());
      }
    }

    node(1).replaced(3, late);
    node(2).replaced(3, late);
    nodes.put(JOIN.getLast(), late);
    late.step(words());

    assertThat(late.isMember()).isTrue();
    assertThat(late.brokersInPlace()).isEmpty();
  }
}
