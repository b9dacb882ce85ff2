package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * What operators see of a deployment of three nodes, whichever they ask. Two nodes are lost in the
 * last test.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class NodesTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  /** How far the clock of the third node is ahead. */
  private static final Duration WRONG_BY = Duration.ofMinutes(10);

  private static ServedNodes nodes;

  @BeforeAll
  static void threeNodes(@TempDir Path directory) throws IOException, InterruptedException {
    InstantSource clock = InstantSource.system();
    nodes = ServedNodes.found(directory, clock, clock, InstantSource.offset(clock, WRONG_BY));
    nodes.createCluster("c1");
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(ServedNodes.PATIENCE).untilAsserted(assertion);
  }

  private static MetricsPage metrics(int node) {
    return MetricsPage.read(nodes.api(node));
  }

  @Test
  void aNodeWhoseBrokerIsStoppedIsNotReadyAndTheOthersAre() {
    int stopped = nodes.leading() % 3 + 1;
    eventually(
        () -> nodes.api(stopped).post("/cluster/c1/brokers/" + stopped + "/stop", "{}").ok(200));

    String reasons =
        nodes.api(stopped).get("/health/ready?scope=node").problem(503, "not_ready").toString();
    assertThat(reasons).contains("broker " + stopped + " of cluster c1 does not run");
    nodes.api(stopped % 3 + 1).get("/health/ready?scope=node").ok(200);

    eventually(
        () -> nodes.api(stopped).post("/cluster/c1/brokers/" + stopped + "/start", "{}").ok(200));
    eventually(() -> nodes.api(stopped).get("/health/ready?scope=node").ok(200));
  }

  @Test
  void eachNodesMetricsTellWhatItSeesOfTheOthers() {
    for (int node : ALL) {
      eventually(() -> assertSeesTheOthers(metrics(node), node));
    }
  }

  private static void assertSeesTheOthers(MetricsPage page, int node) {
    assertThat(page.find("ottla_node_up", "node", "" + node)).as("itself").isEmpty();
    double leaders = 0;
    for (int other : ALL) {
      leaders += page.value("ottla_node_leader", "node", "" + other);
      if (other != node) {
        assertThat(page.value("ottla_node_up", "node", "" + other)).isEqualTo(1);
        double ahead = other == 3 ? WRONG_BY.toSeconds() : node == 3 ? -WRONG_BY.toSeconds() : 0;
        assertThat(page.value("ottla_node_clock_ahead_seconds", "node", "" + other))
            .isCloseTo(ahead, within(10.0));
      }
    }
    assertThat(leaders).isEqualTo(1);
    assertThat(page.value("ottla_node_received_bytes_total")).isPositive();
    assertThat(page.value("ottla_broker_rebuilding_replicas", "broker", "" + node)).isZero();
  }

  /** Otherwise, an alert would tell of each node that does not lead. */
  @Test
  void everyNodeKnowsThatTheGroupsHaveLeaders() {
    for (int node : ALL) {
      eventually(
          () -> {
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
  void everyNodeAnswersWithTheAuditEntriesOfTheNodeThatMakesTheChanges() {
    eventually(
        () -> {
          int leading = nodes.leading();
          nodes.api(leading % 3 + 1).post("/topic", "{\"name\":\"a b\"}").invalid("name");
          for (int node : ALL) {
            JsonNode audit = nodes.api(node).get("/audit?outcome=changed&max_entries=1").ok(200);
            assertThat(audit.get("node").asInt()).isEqualTo(leading);
            assertThat(audit.get("entries").get(0).get("fields").asString())
                .isEqualTo("{\"name\":\"a?b\"}");
          }
        });
  }

  @Test
  void requestsThatArePassedOnAreCountedWhereTheyArrive() {
    int asked = nodes.leading() % 3 + 1;
    double before = metrics(asked).value("ottla_forwarded_request_duration_seconds_count");

    eventually(
        () -> {
          nodes.api(asked).get("/topic").ok(200);
          assertThat(metrics(asked).value("ottla_forwarded_request_duration_seconds_count"))
              .isGreaterThan(before);
        });
  }

  @Test
  void aLargeFileOfTokensIsSharedByANodeThatDoesNotLead() throws Exception {
    int asked = nodes.leading() % 3 + 1;
    String tokens = "\"line\"\n".repeat(300_000);

    nodes.nodes(asked).controller().replicateTokens("", tokens);

    eventually(
        () -> {
          for (int node : ALL) {
            assertThat(nodes.nodes(node).quorum().view().tokens().equals(tokens)).isTrue();
          }
        });
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void theLastOfThreeNodesIsReadyByItselfAlthoughTheDeploymentHasNoLeader() throws IOException {
    int last = nodes.leading() % 3 + 1;
    for (int other : ALL) {
      if (other != last) {
        nodes.stop(other);
      }
    }
    eventually(
        () ->
            assertThat(nodes.api(last).get("/health/ready").problem(503, "not_ready").toString())
                .contains("no node leads"));

    nodes.api(last).get("/health/ready?scope=node").ok(200);
    double before = metrics(last).value("ottla_forwarded_request_failures_total");
    nodes.api(last).get("/topic").problem(503, "no_leader");
    MetricsPage page = metrics(last);
    assertThat(page.value("ottla_forwarded_request_failures_total")).isEqualTo(before + 1);
    for (int other : ALL) {
      assertThat(page.value("ottla_node_leader", "node", "" + other)).isZero();
      if (other != last) {
        assertThat(page.value("ottla_node_up", "node", "" + other)).isZero();
        assertThat(page.find("ottla_node_clock_ahead_seconds", "node", "" + other)).isEmpty();
      }
    }
  }
}
