package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.node.membership.Build;
import io.ottla.replication.RaftBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * The steps of a rolling upgrade of three nodes, in order. All nodes run the same code, so formats
 * are tested by {@code qa/checks/upgrade}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("merge")
class UpgradeTest {
  /** Before the second release, this level exists only in tests. */
  private static final int OLD_LEVEL = FeatureLevel.LATEST - 1;

  private static final Build OLD_BUILD = new Build("old", OLD_LEVEL);

  @TempDir private static Path directory;
  private static EmbeddedNodes nodes;

  @BeforeAll
  static void startOldNodes() throws Exception {
    nodes = EmbeddedNodes.bootstrapWithStableLeaders(directory, OLD_BUILD);
    nodes.createCluster("c1");
    assertThat(post("/topic", "{\"name\":\"t\",\"partitions\":3}").status()).isIn(201, 409);
  }

  @AfterAll
  static void stopNodes() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  @Order(1)
  void newDeploymentStartsAtTheHighestLevelOfItsNodes() {
    awaitLevel(OLD_LEVEL);

    assertThat(upgradeError(FeatureLevel.LATEST))
        .contains("node 3 supports only up to " + OLD_LEVEL);
  }

  @Test
  @Order(2)
  void controllerIsTransferredOnlyToANodeThatServes() {
    nodes.nodes(2).setServing(false);
    nodes.nodes(3).setServing(false);
    // Node 1 learns of the change with the next report of each voter.
    awaitCondition(() -> !transfersControllerFrom(1));
    for (int round = 0; round < 3; round++) {
      assertThat(transfersControllerFrom(1)).isFalse();
    }

    nodes.nodes(2).setServing(true);
    nodes.nodes(3).setServing(true);
    awaitCondition(() -> transfersControllerFrom(1));
  }

  private static boolean transfersControllerFrom(int node) {
    nodes.moveControllerTo(node);
    nodes.nodes(node).quorum().stepDown();
    return !nodes.nodes(node).quorum().isController();
  }

  @Test
  @Order(3)
  void leadershipReturnsOnlyToANodeThatServes() {
    awaitCondition(() -> isDataLeader(2));
    nodes.nodes(2).setServing(false);
    awaitCondition(() -> {
      raftBroker(2).transferLeadership(2, 1);
      return raftBroker(1).status(2).leaderReady();
    });

    // The same balancer returns another group to node 3, so it has run in the meantime.
    for (int round = 0; round < 2; round++) {
      awaitCondition(() -> isDataLeader(3));
      raftBroker(3).transferLeadership(3, 1);
    }
    awaitCondition(() -> isDataLeader(3));
    assertThat(isDataLeader(2)).isFalse();

    nodes.nodes(2).setServing(true);
    awaitCondition(() -> isDataLeader(2));
  }

  @Test
  @Order(4)
  void stoppingNodeGivesUpLeadershipWhileItStillServes() {
    nodes.moveControllerTo(1);
    awaitCondition(() -> isDataLeader(1));

    nodes.deployment(1).beginShutdown();

    assertThat(isDataLeader(1)).isFalse();
    assertThat(raftBroker(1).status(0).leaderReady()).isFalse();
    assertThat(nodes.nodes(1).quorum().isController()).isFalse();
    assertThat(nodes.api(1).get("/health/ready").text()).contains("stopping");
    assertThat(nodes.api(1).get("/health/ready?scope=node").status()).isEqualTo(503);
    for (int partition = 0; partition < 3; partition++) {
      nodes.api(1).post("/events?topic=t", "{\"value\":1,\"partition\":" + partition + "}").ok(201);
    }
  }

  @Test
  @Order(5)
  void levelCannotBeRaisedWhileANodeIsUnreachable() throws IOException {
    nodes.stop(1);

    awaitCondition(() -> upgradeError(FeatureLevel.LATEST).contains("node 1 is unreachable"));
  }

  @Test
  @Order(6)
  void neitherNewBuildsNorClientsRaiseTheLevel() throws Exception {
    nodes.setBuild(Build.CURRENT);
    for (int node = 1; node <= 3; node++) {
      if (node > 1) {
        nodes.stop(node);
      }
      nodes.start(node);
      Api api = nodes.api(node);
      awaitCondition(() -> api.get("/health/ready?scope=node").status() == 200);
    }
    for (int node : nodes.ids()) {
      awaitCondition(
          () -> features(node).required("available_level").asInt() == FeatureLevel.LATEST);
    }

    post("/transaction", "{\"events\":[{\"topic\":\"t\",\"value\":1}]}").ok(201);

    for (int node : nodes.ids()) {
      assertThat(features(node).required("level").asInt()).isEqualTo(OLD_LEVEL);
    }
  }

  @Test
  @Order(7)
  void operatorRaisesTheLevelForGood() throws IOException {
    upgrade(FeatureLevel.LATEST).ok(200);

    awaitLevel(FeatureLevel.LATEST);
    upgrade(FeatureLevel.LATEST).ok(200);
    assertThat(upgradeError(OLD_LEVEL)).contains("cannot be lowered");
    nodes.stop(1);
    nodes.setBuild(OLD_BUILD);
    assertThatThrownBy(() -> nodes.start(1)).hasMessageContaining("upgrade this node");
  }

  private static RaftBroker raftBroker(int node) {
    return nodes
        .deployment(node)
        .onlineClusters()
        .getFirst()
        .locator()
        .localBrokers()
        .getFirst()
        .raft()
        .orElseThrow();
  }

  /** Returns whether the node is the leader of the data group that prefers it. */
  private static boolean isDataLeader(int node) {
    return raftBroker(node).status(node).leaderReady();
  }

  private static JsonNode features(int node) {
    return nodes.api(node).get("/feature").ok(200);
  }

  private static void awaitLevel(int level) {
    for (int node : nodes.ids()) {
      Path file = directory.resolve("node-" + node).resolve("deployment.json");
      awaitCondition(() -> features(node).required("level").asInt() == level);
      awaitCondition(() -> Files.readString(file).contains("\"feature_level\" : " + level));
    }
  }

  private static Api.Response upgrade(int level) {
    return post("/feature/upgrade", "{\"level\":" + level + "}");
  }

  private static String upgradeError(int level) {
    return upgrade(level).problem(422, "invalid_feature_level").required("detail").asString();
  }

  /** Sends a request to node 2, again after each 503, because leaders change during these tests. */
  private static Api.Response post(String path, String body) {
    return await().until(() -> nodes.api(2).post(path, body), response -> response.status() != 503);
  }

  private static void awaitCondition(Callable<Boolean> condition) {
    await().until(condition);
  }
}
