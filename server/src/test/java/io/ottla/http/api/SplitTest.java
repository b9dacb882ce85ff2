package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.node.membership.Build;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that partitions keep all their state when a three-node cluster is split to add brokers. */
@Tag("merge")
class SplitTest {
  private static final int PARTITIONS = 6;

  @TempDir private Path directory;
  private EmbeddedNodes nodes;

  @BeforeEach
  void startNodes() throws Exception {
    nodes = EmbeddedNodes.bootstrapWithStableLeaders(directory, Build.CURRENT);
    nodes.createCluster("c1");
  }

  @AfterEach
  void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @Test
  void eventsIdsSequencesCommitsAndLeasesSurviveASplit() throws Exception {

    send("POST", "/topic", "{'name':'t','partitions':6}");
    send("POST", "/queue", "{'name':'q','topics':['t'],'lease_ms':600000}");
    long producer = send("POST", "/producer", "{'name':'p'}").ok(201).get("producer_id").asLong();
    publish(0, "{'id':'a','partition':#,'value':0}", "");
    publish(1, "{'partition':#,'value':1}", "&sequence=0&producer_id=" + producer);
    List<JsonNode> leases =
        IntStream.range(0, PARTITIONS)
            .mapToObj(i ->
                send("POST", "/queue/q/take", "{'id':'w" + i + "','max_events':2,'wait_ms':50000}")
                    .ok(200)
                    .get("lease"))
            .toList();
    for (String group : List.of("a", "b", "c", "d")) {
      send("POST", "/offset", "{'group':'" + group + "','topic':'t','to':'latest'}").ok(200);
    }
    String file = "/topics/t-4/00000000000000000000.log";
    Path original =
        Files.createLink(
            directory.resolve("before"), directory.resolve("node-2/c1/broker-2" + file));
    var longPoll =
        CompletableFuture.supplyAsync(
            () -> send("GET", "/events?topic=t&partition=4&offset=2&wait_ms=50000", null),
            Thread::startVirtualThread);

    send("PATCH", "/cluster/c1", "{'num_brokers':7}").problem(400, "invalid_request");
    send("PATCH", "/cluster/c1", "{'num_brokers':99}").problem(422, "not_enough_nodes");
    await()
        .untilAsserted(() ->
            assertThat(send("PATCH", "/cluster/c1", "{'num_brokers':6}").ok(200).get("brokers"))
                .hasSize(6));

    publish(0, "{'id':'a','partition':#,'value':0}", "");
    publish(1, "{'partition':#,'value':1}", "&sequence=0&producer_id=" + producer);
    publish(2, "{'id':'b','partition':#,'value':2}", "");
    assertThat(longPoll.join().ok(200).findValuesAsString("value")).containsExactly("2");
    leases.forEach(lease ->
        assertThat(send("POST", "/queue/q/ack", "{'accept':" + lease + "}").ok(200).get("lost"))
            .isEmpty());
    await().until(() -> Files.notExists(directory.resolve("node-2/c1/broker-2" + file)));
    assertThat(Files.isSameFile(original, directory.resolve("node-2/c1/broker-5" + file)))
        .as("segment was not copied")
        .isTrue();

    assertStateSurvivesRestart();
  }

  @Test
  void keyOfATransactionIsFoundAfterItsInputHasMoved() {
    send("POST", "/topic", "{'name':'t','partitions':6}");
    publish(0, "{'partition':#,'value':0}", "");
    List<String> transactions = commitJobsWithKeys();

    await().untilAsserted(() -> send("PATCH", "/cluster/c1", "{'num_brokers':6}").ok(200));
    await()
        .until(() ->
            send("GET", "/topic/t", null).json().findValues("leader").stream()
                .anyMatch(leader -> leader.asInt(0) > 3));

    assertThat(transactions).allMatch(body -> transact(body).path("repeated").asBoolean());
  }

  /** Returns one committed transaction for each partition, which accepts a job of it. */
  private List<String> commitJobsWithKeys() {
    send("POST", "/topic", "{'name':'out','partitions':1}");
    send("POST", "/queue", "{'name':'k','topics':['t'],'from':'earliest','lease_ms':600000}");
    List<String> transactions = new ArrayList<>();
    for (int i = 0; i < PARTITIONS; i++) {
      String take = "{'id':'k" + i + "','wait_ms':50000}";
      JsonNode lease = send("POST", "/queue/k/take", take).ok(200).get("lease");
      transactions.add("{'queue':'k','accept':" + lease + ",'events':[{'topic':'out','value':1}]}");
      transact(transactions.getLast());
    }
    return transactions;
  }

  private JsonNode transact(String body) {
    byte[] json = body.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    String key = Integer.toString(body.hashCode());
    return await()
        .until(
            () -> nodes.api(1).post("/transaction", json, "Idempotency-Key", key),
            response -> response.status() == 201)
        .json();
  }

  private void assertStateSurvivesRestart() throws Exception {
    nodes.stop(1);
    nodes.start(1);
    for (String group : List.of("a", "b", "c", "d")) {
      assertThat(send("GET", "/offset?group=" + group, null).ok(200).findValuesAsString("lag"))
          .containsOnly("1");
    }
    assertThat(send("GET", "/queue/q", null).ok(200).get("accepted").asInt())
        .isEqualTo(2 * PARTITIONS);
    assertThat(
            Api.searchAll(path -> send("GET", path, null).ok(200), "/search?topic=t")
                .findValuesAsString("value"))
        .hasSize(3 * PARTITIONS);
    assertThat(nodes.deployment(2).onlineClusters().getFirst().locator().localBrokers())
        .hasSize(2)
        .allMatch(broker -> broker.raft().orElseThrow().rebuildsStarted() == 0);
  }

  private void publish(int offset, String event, String query) {
    String batch =
        IntStream.range(0, PARTITIONS)
            .mapToObj(partition -> event.replace("#", "" + partition))
            .collect(Collectors.joining(",", "[", "]"));
    await()
        .untilAsserted(() ->
            assertThat(
                    send("POST", "/events?topic=t" + query, batch)
                        .json()
                        .findValuesAsString("last_offset"))
                .hasSize(PARTITIONS)
                .containsOnly("" + offset));
  }

  /** Sends a request and, like a real client, retries on 503 during leader elections. */
  private Api.Response send(String method, String path, String body) {
    return await()
        .until(
            () -> nodes.api(1).send(method, path, body == null ? null : body.replace('\'', '"')),
            response -> response.status() != 503);
  }
}
