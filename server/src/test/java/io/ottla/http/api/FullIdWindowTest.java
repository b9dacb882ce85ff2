package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.http.server.StableLeaders;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.producer.IdWindow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
 * Tests a partition that remembers as many ids as its three nodes allow. All requests go through a
 * fourth node, which hosts no broker and has far more memory.
 */
@Tag("soak")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FullIdWindowTest {
  private static final int BATCH_EVENTS = 10_000;
  private static final int BATCHES = 46;

  /** Enough for 400,000 ids per data group, which exceed 8 MiB even when compressed. */
  private static final MemoryBudget MEMORY = MemoryBudget.ofHeap(1300L << 20);

  /** The oldest batch whose ids are certain to be retained. */
  private static final int OLD_BATCH = BATCHES - 34;

  @TempDir private static Path directory;
  private static EmbeddedNodes nodes;
  private static Api api;

  @BeforeAll
  static void fillWindow() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings settings =
        EmbeddedNodes.settingsWith(StableLeaders.settings()).withMemory(MEMORY);
    nodes = EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock);
    nodes.createCluster("c1");
    api = nodes.api(nodes.addNode(directory, MemoryBudget.ofHeap(8L << 30)));
    var created = send("POST", "/topic", "{'name':'t','partitions':1,'min_id_window_ms':1000}");
    assertThat(created.status()).as(created.text()).isIn(201, 409);
    for (int batch = 0; batch < BATCHES; batch++) {
      assertStoredOnce("t", batch);
    }
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  @Order(1)
  void memoryOfTheReplicasLimitsTheIds() {
    StateUsage ids =
        dataGroup().queryLeader(new LeaderQuery.ReportUsage()).stream()
            .filter(usage -> usage.kind() == StateKind.EVENT_IDS)
            .findAny()
            .orElseThrow();

    assertThat(ids.limit()).isLessThan((long) BATCHES * BATCH_EVENTS * IdWindow.HEAP_BYTES_PER_ID);
    assertThat(ids.used()).isBetween(ids.limit() / 4 * 3, ids.limit());
  }

  @Test
  @Order(2)
  void idsLeaveMemoryForProducers() {
    long producer = send("POST", "/producer", "{'name':'p'}").ok(201).get("producer_id").asLong();

    assertThat(
            send("POST", "/events?topic=t&sequence=0&producer_id=" + producer, "[{'value':1}]")
                .status())
        .isIn(200, 201);
  }

  @Test
  @Order(3)
  void topicIsRestoredWithAllIds(@TempDir Path backups) throws Exception {
    nodes.moveControllerTo(dataGroup().leaderNode().orElseThrow() % 3 + 1);
    TestBackup backup = TestBackup.create(api, "c1", backups);

    backup.restore(api, "topics=t&as=copy").ok(201);

    for (int batch = OLD_BATCH; batch < BATCHES; batch += 11) {
      assertStoredOnce("copy", batch);
    }
  }

  @Test
  @Order(4)
  void splitThatWouldEvictIdsNeedsConsent() {
    JsonNode problem =
        send("PATCH", "/cluster/c1", "{'num_brokers':6}").problem(409, "id_window_would_shrink");

    assertThat(problem.get("detail").asString()).contains("event_ids", "allow_shorter_id_window");
    assertStoredOnce("t", OLD_BATCH);
    await()
        .untilAsserted(() ->
            assertThat(
                    send("PATCH", "/cluster/c1", "{'num_brokers':6,'allow_shorter_id_window':true}")
                        .ok(200)
                        .get("brokers"))
                .hasSize(6));
  }

  private static DataGroup dataGroup() {
    var cluster = nodes.deployment(1).onlineClusters().getFirst();
    return cluster.dataGroup(cluster.view().topic("t").orElseThrow(), 0);
  }

  /** Publishes a batch, and asserts that its events have the offsets of its first publication. */
  private static void assertStoredOnce(String topic, int batch) {
    int end = (batch + 1) * BATCH_EVENTS;
    String events =
        IntStream.range(end - BATCH_EVENTS, end)
            .mapToObj(i -> "{'id':'" + i + "','value':" + i + "}")
            .collect(Collectors.joining(",", "[", "]"));
    Api.Response response = send("POST", "/events?topic=" + topic, events);
    assertThat(response.json().findValuesAsString("last_offset"))
        .as(response::text)
        .containsExactly(String.valueOf(end - 1));
  }

  /** Sends a request and, like a real client, retries during leader elections and at the limit. */
  private static Api.Response send(String method, String path, String body) {
    return await()
        .until(
            () -> api.send(method, path, body.replace('\'', '"')),
            response -> response.status() != 503 && response.status() != 429);
  }
}
