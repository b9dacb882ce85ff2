package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.testkit.HangTimeout;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.FutureTask;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the documented recovery after two voters are lost while the cell keeps its majority. */
@Tag("soak")
class LostQuorumTest {
  @TempDir private Path directory;

  @Test
  void recoveryRestoresAdministrationAndKeepsAllEvents() throws Exception {
    InstantSource clock = InstantSource.system();
    try (EmbeddedNodes nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c1");
      Api api = nodes.api(nodes.addNode(directory));
      api.post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
      publish(api, 1);
      nodes.moveBroker(1, 4);
      api.post("/quorum/recover", "{\"execute\":true}").problem(409, "recovery_rejected");
      api.post("/quorum/recover", "{\"lost\":[\"1\"]}").invalid("lost");
      nodes.stop(1);
      nodes.stop(2);
      new SystemDisk().deleteTree(directory.resolve("node-2"));
      eventually(
          () -> assertThat(api.post("/node/2/replace", "{}").text()).contains("recover-quorum"));
      publish(api, 2);
      eventually(() ->
          assertThat(api.get("/events?cluster=missing&topic=t&partition=0").text())
              .contains("no controller"));

      assertThat(api.post("/quorum/recover", "{}").ok(200).get("lost")).hasToString("[1,2]");
      api.post("/quorum/recover", "{\"lost\":[1,2],\"execute\":true}").ok(200);

      publish(api, 3);
      eventually(() -> assertThat(api.post("/topic", "{\"name\":\"u\"}").status()).isIn(201, 409));
      nodes.start(1);
      assertPlanWarnsWhileASecondBrokerIsStopped(api);
      replaceSecondNode(nodes, api);
      nodes.stop(3);
      publish(api, 4);
      assertThat(
              api.get("/events?topic=t&partition=0&offset=0").ok(200).findValuesAsString("value"))
          .containsExactly("1", "2", "3", "4");
      eventually(() -> assertThat(api.post("/topic", "{\"name\":\"v\"}").status()).isIn(201, 409));
    }
  }

  /** A recovery leads to this state if the start of a split has reached only the lost nodes. */
  @Test
  void splitThatOnlyTheMetadataGroupKnowsIsCompleted() throws Exception {
    InstantSource clock = InstantSource.system();
    try (EmbeddedNodes nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c1");
      Api api = nodes.api(1);
      api.post("/topic", "{\"name\":\"t\",\"partitions\":6}").ok(201);
      publishToSixPartitions(api, "before");
      nodes.stop(3);
      Cluster cluster = nodes.deployment(1).onlineClusters().getFirst();
      var split = new MetadataCommand.SplitCells(cluster.identity().split(2, clock.millis()));

      cluster.submit(split, HangTimeout.DURATION);

      eventually(() ->
          assertThat(nodes.nodes(1).quorum().view().clusters().getFirst().identity().brokers())
              .hasSize(6));
      publishToSixPartitions(api, "after");
      eventually(() ->
          assertThat(api.get("/search?topic=t").ok(200).findValuesAsString("value")).hasSize(12));
    }
  }

  private static void publishToSixPartitions(Api api, String idPrefix) {
    for (int partition = 0; partition < 6; partition++) {
      String event =
          "{\"id\":\"%s\",\"partition\":%s,\"value\":1}".formatted(idPrefix + partition, partition);
      eventually(() -> assertThat(api.post("/events?topic=t", event).status()).isIn(200, 201));
    }
  }

  private static void assertPlanWarnsWhileASecondBrokerIsStopped(Api api) {
    eventually(() -> api.post("/cluster/c1/brokers/3/stop?force=true", "{}").ok(200));
    eventually(() ->
        assertThat(
                PlanAssertions.summarize(
                    api.post("/node/2/replace?dry_run=true", "{}").ok(200).get("plan")))
            .isEqualTo("data_deleted=1 majority_lost=1"));
    eventually(() -> api.post("/cluster/c1/brokers/3/start", "{}").ok(200));
  }

  private static void replaceSecondNode(EmbeddedNodes nodes, Api api) throws Exception {
    FutureTask<Boolean> replacement =
        new FutureTask<>(() -> {
          nodes.start(2);
          return true;
        });
    Thread.ofPlatform().daemon().start(replacement);
    eventually(() ->
        PlanAssertions.assertPredicts(
            "replaceNode",
            query -> api.post("/node/2/replace?" + query, "{}").text(),
            replacement::isDone,
            "data_deleted=1"));
    replacement.get();
    nodes.awaitInSync();
  }

  private static void publish(Api api, int value) {
    String event = "{\"id\":\"e%s\",\"value\":%s}".formatted(value, value);
    eventually(() -> assertThat(api.post("/events?topic=t", event).status()).isIn(200, 201));
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().untilAsserted(assertion);
  }
}
