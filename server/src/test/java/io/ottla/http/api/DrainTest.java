package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.replication.HookedDisk;
import io.ottla.replication.RaftBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Drains node 3 of four in-process nodes while its broker cannot be handed over. */
@Tag("soak")
class DrainTest {
  @TempDir private Path directory;
  private EmbeddedNodes nodes;
  private int published;

  /** No file can be written below this path, on nodes that are started after the bootstrap. */
  private volatile Path failingPath = Path.of("none");

  @BeforeEach
  void startNodes() throws Exception {
    InstantSource clock = InstantSource.system();
    nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock);
    nodes.createCluster("c1");
    nodes.setDisk(
        HookedDisk.before((operation, path) -> {
          if (List.of("open", "writeDurably").contains(operation) && path.startsWith(failingPath)) {
            throw new IOException("injected failure");
          }
        }));
    nodes.addNode(directory);
    post("/topic", "{'name':'t','partitions':3}");
    publishToAllPartitions();
  }

  @AfterEach
  void close() throws IOException {
    nodes.close();
  }

  @Test
  void cellSurvivesSecondLossDuringRebuildOnceTheFirstNodeReturns() throws Exception {
    nodes.stop(3);
    post("/node/3/drain", "{}");
    eventually(
        () -> assertThat(nodeList().findValuesAsString("reason")).contains("node_unreachable"));
    failingPath = directory.resolve("node-4/c1/broker-3/rebuild/3");
    post("/node/3/drain", "{'lost':true}");
    eventually(
        () -> assertThat(List.of(0, 1, 2)).allMatch(group -> raft(4).status(group).running()));
    eventually(() -> assertThat(nodeList().at("/nodes/3/voter_in_sync").asBoolean()).isTrue());
    // All survivors may be rebuilding at once, so this must not take a node out of service.
    eventually(() -> nodes.api(4).get("/health/ready?scope=node").ok(200));
    long standbyIndex = raft(4).status(1).appliedIndex();
    publishToAllPartitions();
    assertThat(nodeList().findValuesAsString("step")).containsExactly("rebuilding");
    assertStandbyDoesNotCountTowardsQuorum();

    nodes.stop(2);
    eventually(() ->
        assertThat(nodeList().findValuesAsString("detail"))
            .anyMatch(detail -> detail.startsWith("broker 2 on node 2")));
    assertThat(raft(4).status(1).appliedIndex()).as("index on standby").isEqualTo(standbyIndex);
    nodes.start(3);

    publishToAllPartitions();
    assertAllEventsAreStored();
  }

  @Test
  void rebuildReusesItsSegmentsAfterItsTargetWasDown() throws Exception {
    nodes.stop(3);
    failingPath = directory.resolve("node-4/c1/broker-3/rebuild/0");
    post("/node/3/drain", "{'lost':true}");
    eventually(
        () -> assertThat(List.of(1, 2, 3)).allMatch(group -> raft(4).status(group).running()));
    Path segment = directory.resolve("node-4/c1/broker-3/topics/t-0/00000000000000000000.log");
    Path original = Files.createLink(directory.resolve("original"), segment);
    nodes.stop(4);
    eventually(() -> assertThat(nodes.nodes(1).quorum().view().topology().rebuilds()).isEmpty());
    publishToAllPartitions();

    failingPath = Path.of("none");
    nodes.start(4);

    eventually(() -> assertThat(nodeList().at("/nodes/3/brokers/0/in_sync").asBoolean()).isTrue());
    assertThat(Files.isSameFile(segment, original)).as("the segment was reused").isTrue();
    assertThat(segment)
        .hasSameBinaryContentAs(
            directory.resolve("node-1/c1/broker-1/topics/t-0").resolve(segment.getFileName()));
  }

  @Test
  void failedBrokerOnRunningNodeIsRebuiltAndItsDirectoryDeleted() throws Exception {
    nodes.stop(3);
    nodes.start(3);
    eventually(() -> nodes.api(3).get("/health/ready?scope=node").ok(200));
    RaftBroker failing = raft(3);
    failingPath = directory.resolve("node-3/c1/broker-3/checkpoints");
    publishToAllPartitions();
    eventually(() -> assertThatIOException().isThrownBy(() -> failing.checkpoint(1)));

    post("/node/3/drain", "{}");

    eventually(() -> assertThat(directory.resolve("node-3/c1/broker-3")).doesNotExist());
    eventually(() -> nodes.api(4).get("/health/ready?scope=node").ok(200));
    nodes.stop(2);
    publishToAllPartitions();
    assertAllEventsAreStored();
  }

  /** Otherwise, broker 1 would suspend itself on a full disk although its cell needs it. */
  private void assertStandbyDoesNotCountTowardsQuorum() {
    Cluster cluster = nodes.deployment(1).onlineClusters().getFirst();
    Broker standby = cluster.brokers().get(2);
    eventually(() -> assertThat(cluster.locator().stateOf(standby)).isEqualTo(BrokerState.RUNNING));
    assertThat(cluster.locator().countsTowardsQuorum(standby)).isFalse();
    eventually(
        () -> assertThat(cluster.locator().countsTowardsQuorum(cluster.brokers().get(1))).isTrue());
  }

  /** Returns the replication layer of broker 3 on a node. */
  private RaftBroker raft(int node) {
    return nodes.deployment(node).onlineClusters().getFirst().brokers().get(2).raft().orElseThrow();
  }

  private JsonNode nodeList() {
    return nodes.api(1).get("/node").ok(200);
  }

  private void publishToAllPartitions() {
    for (int partition = 0; partition < 3; partition++) {
      post(
          "/events?topic=t",
          "{'id':'e%s','partition':%s,'value':1}".formatted(published++, partition));
    }
  }

  private void assertAllEventsAreStored() {
    eventually(() ->
        assertThat(nodes.api(1).get("/search?topic=t").ok(200).findValuesAsString("value"))
            .hasSize(published));
  }

  /** Sends a request until it succeeds, as a client would during a failover. */
  private void post(String path, String body) {
    eventually(
        () -> assertThat(nodes.api(1).post(path, body.replace('\'', '"')).status()).isIn(200, 201));
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().ignoreExceptions().untilAsserted(assertion);
  }
}
