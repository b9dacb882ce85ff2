package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ottla.cluster.node.membership.Build;
import io.ottla.http.server.StableLeaders;
import io.ottla.security.audit.AuditLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * Tests readiness, metrics and the audit log on each node of a three-node deployment. The last test
 * stops two of the nodes.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("merge")
class NodesTest {
  private static final List<Integer> NODE_IDS = List.of(1, 2, 3);

  /** How far the clock of the third node is ahead. */
  private static final Duration CLOCK_SKEW = Duration.ofMinutes(10);

  @RegisterExtension static final SharedDeployment SINGLE_SERVER = new SharedDeployment();

  private static EmbeddedNodes nodes;

  @BeforeAll
  static void startNodes(@TempDir Path directory) throws IOException, InterruptedException {
    InstantSource clock = InstantSource.system();
    nodes =
        EmbeddedNodes.bootstrap(
            directory,
            EmbeddedNodes.settingsWith(StableLeaders.settings()),
            Build.CURRENT,
            clock,
            clock,
            InstantSource.offset(clock, CLOCK_SKEW));
    nodes.createCluster("c1");
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().untilAsserted(assertion);
  }

  private static MetricsPage metrics(int node) {
    return MetricsPage.read(nodes.api(node));
  }

  private static void assertOneProblemWithStart(int node, String code) {
    assertThat(nodes.api(node).get("/problems").ok(200).required("problems"))
        .filteredOn(problem -> problem.required("code").asString().equals(code))
        .singleElement()
        .matches(problem -> problem.required("since").isString());
  }

  @Test
  void stoppedBrokerMakesOnlyItsOwnNodeNotReady() {
    int stopped = nodes.controllerId() % 3 + 1;
    eventually(() ->
        nodes
            .api(stopped)
            .post("/cluster/c1/brokers/" + stopped + "/stop?force=true", "{}")
            .ok(200));

    String reasons =
        nodes.api(stopped).get("/health/ready?scope=node").problem(503, "not_ready").toString();
    assertThat(reasons).contains("broker " + stopped + " of cluster c1 is not running");
    nodes.api(stopped % 3 + 1).get("/health/ready?scope=node").ok(200);
    eventually(() -> assertOneProblemWithStart(stopped % 3 + 1, "broker_down"));

    eventually(
        () -> nodes.api(stopped).post("/cluster/c1/brokers/" + stopped + "/start", "{}").ok(200));
    eventually(() -> nodes.api(stopped).get("/health/ready?scope=node").ok(200));
    eventually( // The wrong clock of this fixture is its only other problem.
        () ->
            assertThat(nodes.api(stopped).get("/problems").ok(200).findValuesAsString("summary"))
                .isNotEmpty()
                .allMatch(summary -> summary.contains("the clock of node 3")));
  }

  @Test
  void backupOfOneBrokerIsRestoredAsOneCell(@TempDir Path backups) throws IOException {
    Api single = SINGLE_SERVER.api();
    single.post("/cluster", "{\"name\":\"small\",\"num_brokers\":1}").ok(201);
    single.post("/topic", "{\"name\":\"kept\",\"partitions\":1}").ok(201);
    single.post("/events?topic=kept", "{\"value\":7}").ok(201);
    Api api = nodes.api(1);

    TestBackup.create(single, "small", backups).restore(api, "into=small").ok(201);

    assertThat(api.get("/cluster/small").ok(200).get("brokers")).hasSize(3);
    assertThat(
            api.get("/events?cluster=small&topic=kept&partition=0&offset=0")
                .ok(200)
                .findValuesAsString("value"))
        .containsExactly("7");
    assertThat(api.delete("/cluster/small").status()).isEqualTo(204);
  }

  @Test
  void everyNodeExportsPeerMetrics() {
    for (int node : NODE_IDS) {
      eventually(() -> assertPeerMetrics(metrics(node), node));
    }
  }

  private static void assertPeerMetrics(MetricsPage page, int node) {
    assertThat(page.find("ottla_node_up", "node", "" + node)).as("itself").isEmpty();
    double controllers = 0;
    for (int peer : NODE_IDS) {
      controllers += page.value("ottla_node_controller", "node", "" + peer);
      if (peer != node) {
        assertThat(page.value("ottla_node_up", "node", "" + peer)).isEqualTo(1);
        double expectedSkewSeconds =
            peer == 3 ? CLOCK_SKEW.toSeconds() : node == 3 ? -CLOCK_SKEW.toSeconds() : 0;
        assertThat(page.value("ottla_node_clock_ahead_seconds", "node", "" + peer))
            .isCloseTo(expectedSkewSeconds, within(10.0));
      }
    }
    assertThat(controllers).isEqualTo(1);
    assertThat(page.value("ottla_node_received_bytes_total")).isPositive();
    assertThat(page.value("ottla_node_requests_total", "kind", "append")).isPositive();
    assertThat(page.value("ottla_broker_rebuilding_replicas", "broker", "" + node)).isZero();
  }

  /** Otherwise the missing-leader alert would fire on every follower. */
  @Test
  void everyNodeReportsThatGroupsHaveLeaders() {
    for (int node : NODE_IDS) {
      eventually(() -> {
        MetricsPage page = metrics(node);
        for (int group = 0; group <= 3; group++) {
          assertThat(page.value("ottla_raft_group_has_leader", "raft_group", "" + group))
              .as("group %d at node %d", group, node)
              .isEqualTo(1);
        }
      });
    }
  }

  @Test
  void everyNodeReturnsAuditLogOfController() {
    eventually(() -> {
      int controller = nodes.controllerId();
      nodes.api(controller % 3 + 1).post("/topic", "{\"name\":\"a b\"}").invalid("name");
      for (int node : NODE_IDS) {
        JsonNode audit = nodes.api(node).get("/audit?outcome=failed&limit=1").ok(200);
        assertThat(audit.get("node").asInt()).isEqualTo(controller);
        assertThat(audit.get("entries").get(0).get("resource").asString()).isEqualTo("a b");
      }
    });
  }

  @Test
  void forwardedOperationIsAuditedOnce() {
    nodes.awaitInSync();
    var appender = new ListAppender<ILoggingEvent>();
    var logger = (Logger) LoggerFactory.getLogger(AuditLog.LOGGER);
    Level level = logger.getLevel();
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.INFO);
    try {
      for (int node : NODE_IDS) {
        // The controller creates the topic, and the coordinator of the group resets and deletes it.
        nodes.api(node).post("/topic?name=audited&partitions=1", "{}").ok(201);
        nodes.api(node).post("/offset?group=audited&topic=audited&to=earliest", "{}").ok(200);
        nodes.api(node).delete("/group/audited").ok(204);
        nodes.api(node).delete("/topic/audited").ok(204);
      }
    } finally {
      logger.setLevel(level);
      logger.detachAppender(appender);
    }

    List<String> expected =
        List.of(
            "changed topic.create",
            "changed offset.reset",
            "changed group.delete",
            "changed topic.delete");
    // The servers of other tests in this process write to the same logger.
    assertThat(List.copyOf(appender.list))
        .filteredOn(
            line -> line.getKeyValuePairs().stream().anyMatch(pair -> "audited".equals(pair.value)))
        .map(line -> line.getMessage() + " " + line.getKeyValuePairs().getFirst().value)
        .containsExactlyElementsOf(NODE_IDS.stream().flatMap(_ -> expected.stream()).toList());
  }

  @Test
  void countsForwardedRequestsOnForwardingNode() {
    int follower = nodes.controllerId() % 3 + 1;
    double before = metrics(follower).value("ottla_forwarded_request_duration_seconds_count");

    eventually(() -> {
      nodes.api(follower).get("/topic").ok(200);
      assertThat(metrics(follower).value("ottla_forwarded_request_duration_seconds_count"))
          .isGreaterThan(before);
    });
  }

  @Test
  void replicatesLargeTokenFileSubmittedByFollower() throws Exception {
    int follower = nodes.controllerId() % 3 + 1;
    String tokens = "\"line\"\n".repeat(300_000);

    nodes.nodes(follower).controllerClient().replicateTokens("", tokens);

    eventually(() -> {
      for (int node : NODE_IDS) {
        assertThat(nodes.nodes(node).quorum().view().tokens().equals(tokens)).isTrue();
      }
    });
  }

  private static void assertReportedAsNotChecked(int stopped, int survivor) {
    Api api = nodes.api(survivor);
    assertOneProblemWithStart(survivor, "node_unreachable");
    assertThat(api.get("/problems?type=group").ok(200).findValuesAsString("code"))
        .containsOnly("not_checked");
    assertThat(api.get("/disks").ok(200).required("unavailable_nodes"))
        .map(JsonNode::asInt)
        .containsExactly(stopped);
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void stoppedNodeIsAProblemAndTheLastNodeIsNotReady() throws IOException {
    int controller = nodes.controllerId();
    int survivor = controller % 3 + 1;
    int third = survivor % 3 + 1;
    nodes.stop(third);
    eventually(() -> assertReportedAsNotChecked(third, survivor));
    awaitProblem("node_unreachable", nodes.api(controller), "" + third);
    eventually(() -> assertThat(metrics(survivor).families()).doesNotContainKey("ottla_problems"));

    nodes.stop(controller);
    // A stopping controller may have transferred its leadership to the survivor.
    await().until(() -> !nodes.nodes(survivor).quorum().isController());
    eventually(() ->
        assertThat(nodes.api(survivor).get("/health/ready").problem(503, "not_ready").toString())
            .contains("this node is isolated"));

    awaitProblem("no_controller", nodes.api(survivor), "");
    nodes.api(survivor).get("/health/ready?scope=node").problem(503, "not_ready");
    double before = metrics(survivor).value("ottla_forwarded_request_failures_total");
    JsonNode problem = nodes.api(survivor).get("/topic").problem(503, "no_leader");
    assertThat(problem.path("isolated").asBoolean()).isTrue();
    MetricsPage page = metrics(survivor);
    assertThat(page.value("ottla_forwarded_request_failures_total")).isEqualTo(before + 1);
    assertThat(page.value("ottla_controller_reachable")).isZero();
    assertThat(page.value("ottla_node_view_age_seconds")).isGreaterThan(5);
    for (int peer : NODE_IDS) {
      assertThat(page.value("ottla_node_controller", "node", "" + peer)).isZero();
      if (peer != survivor) {
        assertThat(page.value("ottla_node_up", "node", "" + peer)).isZero();
        assertThat(page.value("ottla_node_voter_in_sync", "node", "" + peer)).isZero();
        assertThat(page.find("ottla_node_clock_ahead_seconds", "node", "" + peer)).isEmpty();
      }
    }
  }
}
