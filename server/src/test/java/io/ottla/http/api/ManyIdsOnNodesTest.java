package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.http.server.StableLeaders;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.storage.ids.IdRecord;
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

/**
 * Tests a partition on three nodes whose ids exceed 8 MiB, even when compressed. All requests go
 * through a fourth node, which hosts no broker.
 */
@Tag("soak")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ManyIdsOnNodesTest {
  private static final int BATCH_EVENTS = 10_000;
  private static final int BATCHES = 46;

  @TempDir private static Path directory;
  private static EmbeddedNodes nodes;
  private static Api api;

  @BeforeAll
  static void publish() throws Exception {
    InstantSource clock = InstantSource.system();
    BrokerSettings settings = EmbeddedNodes.settingsWith(StableLeaders.settings());
    nodes = EmbeddedNodes.bootstrap(directory, settings, Build.CURRENT, clock, clock, clock);
    nodes.createCluster("c1");
    api = nodes.api(nodes.addNode(directory, MemoryBudget.ofHeap(8L << 30)));
    var created = send("POST", "/topic", "{'name':'t','partitions':1}");
    assertThat(created.status()).as(created.text()).isIn(201, 409);
    assertAllStoredOnce("t");
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  @Order(1)
  void anotherNodeShowsTheDiskSpaceOfTheIds() {
    long recordBytes = (long) BATCHES * BATCH_EVENTS * IdRecord.BYTES;

    assertThat(api.get("/topic/t").ok(200).findValues("id_bytes"))
        .hasSize(1 + 3)
        .allSatisfy(bytes -> assertThat(bytes.asLong()).isGreaterThan(recordBytes / 2));
    await()
        .untilAsserted(() ->
            assertThat(api.get("/topic?view=summary").ok(200).findValues("id_bytes"))
                .anyMatch(bytes -> bytes.asLong(0) >= recordBytes));
  }

  @Test
  @Order(2)
  void topicIsRestoredWithAllIds(@TempDir Path backups) throws Exception {
    nodes.moveControllerTo(dataGroup().leaderNode().orElseThrow() % 3 + 1);
    TestBackup backup = TestBackup.create(api, "c1", backups);

    backup.restore(api, "topics=t&as=copy").ok(201);

    assertAllStoredOnce("copy");
  }

  @Test
  @Order(3)
  void splitKeepsAllIds() {
    assertThat(send("PATCH", "/cluster/c1", "{'num_brokers':6}").ok(200).get("brokers")).hasSize(6);

    assertAllStoredOnce("t");
    assertAllStoredOnce("copy");
  }

  private static void assertAllStoredOnce(String topic) {
    IntStream.range(0, BATCHES).forEach(batch -> assertStoredOnce(topic, batch));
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

  /** Sends a request and, like a real client, retries during leader elections. */
  private static Api.Response send(String method, String path, String body) {
    return await()
        .until(
            () -> api.send(method, path, body.replace('\'', '"')),
            response -> response.status() != 503);
  }
}
