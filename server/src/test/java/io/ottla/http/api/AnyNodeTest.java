package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Four nodes and one cell, so that one node has no replica of anything. Each request goes to the
 * next node.
 */
@Timeout(180)
class AnyNodeTest {
  @TempDir private static Path directory;
  private static ServedNodes nodes;
  private static final AtomicInteger turn = new AtomicInteger();

  private final String name = "t-" + UUID.randomUUID();

  @BeforeAll
  static void fourNodes() throws Exception {
    InstantSource clock = InstantSource.system();
    nodes = ServedNodes.found(directory, clock, clock, clock);
    nodes.createCluster("c1");
    nodes.add(directory);
  }

  @AfterAll
  static void close() throws IOException {
    if (nodes != null) {
      nodes.close();
    }
  }

  @BeforeEach
  void createTopic() {
    assertThat(send("POST", "/topic", "{'name':'$','partitions':3}").status()).isIn(201, 409);
  }

  @Test
  void whatOneNodeHasAckedTheNextOneShows() {
    for (int i = 0; i < 15; i++) {
      publish(i);
      JsonNode read = get("/events?topic=$&partition=" + i % 3 + "&offset=" + i / 3);
      assertThat(read.findValuesAsString("value")).containsExactly("" + i);
      turn.getAndIncrement();
    }
    assertThat(get("/search?topic=$").findValuesAsString("value")).hasSize(15);
    send("PATCH", "/topic/$", "{'partitions':4}").ok(200);
    nodes.ids().forEach(_ -> get("/events?topic=$&partition=3&offset=0"));
    send("DELETE", "/topic/$", null);
    nodes
        .ids()
        .forEach(
            _ -> send("POST", "/events?topic=$", "{'value':1}").problem(404, "topic_not_found"));
  }

  @Test
  void aConsumerPollsAndCommitsAnywhere() {
    JsonNode answer = get("/events?topic=$&auto_commit=false");
    long id = answer.get("consumer_id").asLong();
    for (int i = 0; i < 6; i++) {
      String poll = "/events?topic=$&wait_ms=50000&cursor=" + answer.get("cursor").asString();
      var waiting = CompletableFuture.supplyAsync(() -> get(poll), Thread::startVirtualThread);
      publish(i);
      answer = waiting.join();
      while (answer.get("events").isEmpty()) {
        answer = get(poll); // its coordinator has changed
      }
      assertThat(answer.findValuesAsString("value")).containsExactly("" + i);
      send("POST", "/offset", "{'consumer_id':" + id + ",'cursor':" + answer.get("cursor") + "}")
          .ok(200);
    }
    assertThat(get("/offset?consumer_id=" + id).findValuesAsString("lag")).containsOnly("0");
    assertThat(get("/consumer").findValuesAsString("consumer_id")).contains("" + id);
  }

  @Test
  void aBrowsersStreamIsPassedOnToItsCoordinator() throws IOException {
    publish(77);
    for (int node : nodes.ids()) {
      await()
          .atMost(ServedNodes.PATIENCE)
          .ignoreExceptions()
          .until(
              () -> {
                var connection =
                    URI.create(
                            "http://127.0.0.1:%d/events?from=earliest&topic=%s&group=%s"
                                .formatted(nodes.port(node), name, name + node))
                        .toURL()
                        .openConnection();
                connection.setRequestProperty("Accept", "text/event-stream");
                try (var lines =
                    new BufferedReader(new InputStreamReader(connection.getInputStream(), UTF_8))) {
                  return lines.lines().anyMatch(line -> line.contains("\"value\":77"));
                }
              });
    }
  }

  @Test
  void aWorkerRepeatsItsRequestAtAnotherNode() {
    send("POST", "/queue", "{'name':'$','topics':['$']}");
    for (int i = 0; i < 6; i++) {
      String take = "{'id':'r" + i + "','wait_ms':50000}";
      var waiting =
          CompletableFuture.supplyAsync(
              () -> send("POST", "/queue/$/take", take), Thread::startVirtualThread);
      publish(i);
      assertThat(waiting.join().ok(200).findValuesAsString("value")).containsExactly("" + i);
      JsonNode again = send("POST", "/queue/$/take", take).ok(200);
      assertThat(again.findValuesAsString("value")).containsExactly("" + i);
      send("POST", "/queue/$/ack", "{'reject':" + again.get("lease") + "}").ok(200);
    }
    assertThat(get("/queue/$/dead").findValuesAsString("value")).hasSize(6);
  }

  @Test
  void aDrainedNodeGivesUpItsBrokerAndItsVoteAndKeepsNoEvent() throws IOException {
    IntStream.range(0, 3).forEach(this::publish);
    send("DELETE", "/node/1", null).problem(409, "node_in_use");
    send("POST", "/node/1/drain", "{}").ok(200);
    send("POST", "/node/2/drain", "{}").problem(422, "not_enough_nodes");
    await()
        .atMost(ServedNodes.PATIENCE)
        .untilAsserted(
            () -> {
              assertThat(get("/node").findValuesAsString("voter"))
                  .containsExactly("false", "true", "true", "true");
              assertThat(directory.resolve("node-1/c1/broker-1")).doesNotExist();
              nodes.api(4).get("/health/ready?scope=node").ok(200);
            });
    assertThat(
            nodes
                .deployment(4)
                .onlineClusters()
                .getFirst()
                .brokers()
                .getFirst()
                .raft()
                .orElseThrow()
                .rebuildsStarted())
        .as("it was moved, and not rebuilt")
        .isZero();
    assertThat(get("/search?topic=$").findValuesAsString("value")).hasSize(3);
  }

  private void publish(int value) {
    assertThat(
            send(
                    "POST",
                    "/events?topic=$",
                    "{'id':'e%d','partition':%d,'value':%d}".formatted(value, value % 3, value))
                .status())
        .isIn(200, 201);
  }

  private JsonNode get(String path) {
    return send("GET", path, null).ok(200);
  }

  /** Asks the same node again while it says that a leader is being elected, as any client does. */
  private Api.Answer send(String method, String path, String body) {
    Api api = nodes.api(1 + turn.getAndIncrement() % 4);
    return await()
        .atMost(ServedNodes.PATIENCE)
        .pollDelay(Duration.ZERO)
        .until(
            () ->
                api.send(
                    method,
                    path.replace("$", name),
                    body == null ? null : body.replace('\'', '"').replace("$", name)),
            answer -> answer.status() != 503);
  }
}
