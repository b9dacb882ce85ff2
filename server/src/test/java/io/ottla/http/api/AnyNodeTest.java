package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.membership.Build;
import io.ottla.driver.EventSource;
import io.ottla.http.server.StableLeaders;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.transaction.KafkaTransactions.WritePermit;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.testkit.HangTimeout;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests that any node can serve any request. There are four nodes and one cell, so one node has no
 * replicas. Requests are sent round-robin.
 */
@Tag("merge")
class AnyNodeTest {
  @TempDir private static Path directory;
  private static EmbeddedNodes nodes;
  private static final AtomicInteger nextNode = new AtomicInteger();

  private final String name = "t-" + UUID.randomUUID();

  @BeforeAll
  static void startNodes() throws Exception {
    nodes = EmbeddedNodes.bootstrapWithStableLeaders(directory, Build.CURRENT);
    nodes.createCluster("c1");
    nodes.addNode(directory, EmbeddedNodes.settingsWith(StableLeaders.settings()));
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
  void writeAckedByOneNodeIsVisibleOnOthers() {
    for (int i = 0; i < 15; i++) {
      publish(i);
      JsonNode read = get("/events?topic=$&partition=" + i % 3 + "&offset=" + i / 3);
      assertThat(read.findValuesAsString("value")).containsExactly("" + i);
      nextNode.getAndIncrement();
    }
    assertThat(Api.searchAll(this::get, "/search?topic=$").findValuesAsString("value")).hasSize(15);
    send("PATCH", "/topic/$", "{'partitions':4}").ok(200);
    nodes.ids().forEach(_ -> get("/events?topic=$&partition=3&offset=0"));
    send("DELETE", "/topic/$", null);
    nodes
        .ids()
        .forEach(
            _ -> send("POST", "/events?topic=$", "{'value':1}").problem(404, "topic_not_found"));
  }

  @Test
  void everyNodeKnowsWhoOwnsAGroupAndATransactionalId() {
    Permissions grants = Permissions.parse("produce:* consume:*");
    Permissions owner = grants.assignedTo(Owner.ANONYMOUS);
    Permissions stranger = grants.assignedTo(new Owner("token:stranger"));
    send("POST", "/offset", "{'group':'$','topic':'$','to':'latest'}").ok(200);
    var init = new InitProducer(owner.owner(), Optional.empty(), 3_600_000);
    ProducerKey producer =
        nodes
            .services(1)
            .kafkaTransactions(owner)
            .initProducer(cluster(1), name, init)
            .id()
            .orElseThrow()
            .producer();

    for (int node : nodes.ids()) {
      Function<Permissions, WritePermit> write =
          caller ->
              nodes
                  .services(node)
                  .kafkaTransactions(caller)
                  .acquireWritePermit(cluster(node), name, producer, 1, true);
      Function<Permissions, Object> describe =
          caller ->
              nodes.services(node).describeHistory(caller).groupProgress(Optional.empty(), name);

      assertThatThrownBy(() -> write.apply(stranger)).hasMessageContaining("produce:*@" + name);
      assertThatThrownBy(() -> describe.apply(stranger)).hasMessageContaining("describe:*@" + name);
      assertThat(write.apply(owner).result()).isEqualTo(TransactionResult.DONE);
      assertThat(describe.apply(owner)).isNotNull();
    }
  }

  private static ServingCluster cluster(int node) {
    return nodes.deployment(node).cluster(Optional.of("c1"));
  }

  @Test
  void filteredTopicStreamResumesOnEveryNode() throws IOException {
    String path = "/events?partition=all&filter=key=='a'&topic=" + name;
    String lastId = "";
    for (int node : nodes.ids()) {
      try (var stream =
          EventSource.open(URI.create("http://127.0.0.1:" + nodes.port(node)), path, lastId)) {
        for (int partition = 0; partition < 3; partition++) {
          String value = node + "-" + partition;
          for (String key : List.of("b", "a")) {
            send(
                    "POST",
                    "/events?topic=$",
                    "{'id':'%s','key':'%s','partition':%s,'value':'%s'}"
                        .formatted(key + value, key, partition, key + value))
                .ok(201);
          }

          assertThat(
                  stream
                      .readEvent(HangTimeout.DURATION)
                      .orElseThrow()
                      .json()
                      .required("value")
                      .asString())
              .isEqualTo("a" + value);
        }
        lastId = stream.lastId();
      }
    }
  }

  @Test
  void everyNodeListsTheSameProblemsAndAllDisks() {
    send("POST", "/events?topic=$", "{'value':1}").ok(201);
    send("POST", "/consumer", "{'topics':['$'],'group':'$','session_timeout_ms':1000}").ok(201);
    send("POST", "/queue", "{'name':'q$','topics':['$']}").ok(201);
    send("PATCH", "/queue/q$", "{'paused':true}").ok(200);

    for (int node : nodes.ids()) {
      Api api = nodes.api(node);
      assertThat(api.get("/queue/q" + name).ok(200).get("oldest_at").isString()).isTrue();
      await()
          .untilAsserted(() ->
              assertThat(api.get("/problems?name=" + name).ok(200).findValuesAsString("code"))
                  .containsExactly("group_without_consumers"));
      assertThat(api.get("/group/" + name).ok(200).get("lag_ms").asLong()).isPositive();
      await()
          .untilAsserted(() ->
              assertThat(api.get("/problems?name=q" + name).ok(200).findValuesAsString("code"))
                  .containsExactly("paused"));
      await()
          .untilAsserted(() ->
              assertThat(api.get("/problems?type=node").ok(200).findValuesAsString("summary"))
                  .isEmpty());
      await()
          .untilAsserted(() ->
              assertThat(api.get("/disks").ok(200).findValuesAsString("node"))
                  .containsExactly("1", "2", "3", "4"));
    }
  }

  @Test
  void everyNodeAcceptsShowsAndSkipsAFailure() {
    String join = "{'topics':['$'],'group':'$','session_timeout_ms':3600000}";
    long id = send("POST", "/consumer", join).ok(201).required("consumer_id").asLong();
    for (int offset = 0; offset < nodes.ids().size(); offset++) {
      send("POST", "/events?topic=$", "{'partition':0,'value':1}").ok(201);
      String position = "{'topic':'$','partition':0,'offset':" + offset;

      assertThat(send("POST", "/consumer/" + id + "/failure", position + ",'error':'e'}").status())
          .isEqualTo(204);

      for (int _ : nodes.ids()) {
        assertThat(get("/group/$").at("/partitions/0/failure/offset").asInt(-1)).isEqualTo(offset);
      }
      for (int _ : nodes.ids()) {
        await()
            .until(
                () -> get("/problems?name=$").findValuesAsString("code").contains("group_blocked"));
      }
      send("POST", "/group/$/skip", position + "}").ok(200);
    }
  }

  @Test
  void everyNodeReportsTheReplicatedLimitsAndDeletesProducers() {
    for (int node : nodes.ids()) {
      JsonNode report = get("/limits");
      assertThat(report.findValuesAsString("raft_group"))
          .as("request %d", node)
          .containsOnly("0", "1", "2", "3");
      assertThat(report.findValues("limit")).allMatch(limit -> limit.asLong() < 1L << 30);
    }
    nodes.ids().forEach(_ -> send("DELETE", "/producer?owner=anonymous", null).ok(200));
  }

  @Test
  void schemaRegisteredOnOneNodeIsUsableOnEveryOther() {
    for (int node : nodes.ids()) {
      String schema = "syntax = \\'proto3\\'; message M { int32 f%s = %<s; }".formatted(node);
      int id =
          send(
                  "POST",
                  "/registry/c1/subjects/$-value/versions",
                  "{'schemaType':'PROTOBUF','schema':'" + schema + "'}")
              .ok(200)
              .required("id")
              .asInt();

      for (int _ : nodes.ids()) {
        assertThat(get("/registry/c1/schemas/ids/" + id).required("schema").asString())
            .contains("f" + node);
      }
    }
  }

  @Test
  void everyNodeAppliesAndExportsManifests() {
    for (int node : nodes.ids()) {
      String lease = "lease_ms: " + (7000 + node);
      String manifest = "{'yaml':'queues: [{name: $, topics: [$], " + lease + "}]'}";

      assertThat(send("POST", "/manifest", manifest).ok(200).get("changes")).hasSize(1);

      assertThat(send("POST", "/manifest", manifest).ok(200).get("changes")).isEmpty();
      assertThat(get("/manifest").get("yaml").asString()).contains(lease);
    }
    send("DELETE", "/queue/$?force=true", null);
  }

  @Test
  void consumerPollsAndCommitsOnAnyNode() {
    JsonNode response = get("/events?topic=$&auto_commit=false");
    long id = response.get("consumer_id").asLong();
    for (int i = 0; i < 6; i++) {
      String poll = "/events?topic=$&wait_ms=50000&cursor=" + response.get("cursor").asString();
      var pending = CompletableFuture.supplyAsync(() -> get(poll), Thread::startVirtualThread);
      publish(i);
      response = pending.join();
      while (response.get("events").isEmpty()) {
        response = get(poll); // the coordinator has changed
      }
      assertThat(response.findValuesAsString("value")).containsExactly("" + i);
      send("POST", "/offset", "{'consumer_id':" + id + ",'cursor':" + response.get("cursor") + "}")
          .ok(200);
    }
    assertThat(get("/offset?consumer_id=" + id).findValuesAsString("lag")).containsOnly("0");
    assertThat(get("/consumer").findValuesAsString("consumer_id")).contains("" + id);
  }

  @Test
  void forwardsServerSentEventStreamToCoordinator() throws IOException {
    publish(77);
    for (int node : nodes.ids()) {
      await()
          .ignoreExceptions()
          .until(() -> {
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
  void streamOfADeletedConsumerContinuesOnEveryNode() throws IOException {
    String path = "/events?from=latest&topic=" + name;
    for (int node : nodes.ids()) {
      URI url = URI.create("http://127.0.0.1:" + nodes.port(node));
      String lastId;
      String consumer;
      try (var stream = EventSource.open(url, path, "")) {
        lastId = stream.readBlock(HangTimeout.DURATION).orElseThrow().id();
        consumer = stream.header("Ottla-Consumer-Id").orElseThrow();
      }
      send("DELETE", "/consumer/" + consumer, null).ok(204);
      publish(6 * node);

      try (var stream = EventSource.open(url, path, lastId)) {
        assertThat(stream.readEvent(HangTimeout.DURATION).orElseThrow().type())
            .isEqualTo("skipped");
        publish(6 * node + 3);
        JsonNode event = stream.readEvent(HangTimeout.DURATION).orElseThrow().json();
        assertThat(event.required("value").asInt()).isEqualTo(6 * node + 3);
      }
    }
  }

  @Test
  void jobsOfEachLeaderAreHeldAndListedAsAProblem() {
    send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
    for (int partition = 0; partition < 3; partition++) {
      send("POST", "/events?topic=$", "{'partition':%d,'value':1}".formatted(partition)).ok(201);
    }

    send("PATCH", "/topic/$", "{'retention_ms':1}").ok(200);

    await()
        .untilAsserted(() ->
            assertThat(send("GET", "/problems?name=$", "").ok(200).findValuesAsString("summary"))
                .anyMatch(
                    text -> text.contains("beyond their retention: it has 3 unfinished jobs")));
  }

  @Test
  void webhookWhoseRequestsHangOnOneNodePassesItsTurnToAnother() throws IOException {
    var hanging = new AtomicInteger();
    var endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    endpoint.createContext(
        "/",
        exchange -> {
          if (exchange.getRequestBody().read() == '0') {
            hanging.incrementAndGet();
          } else {
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
          }
        });
    endpoint.start();
    try {
      String webhook =
          "{'name':'$','topics':['$'],'url':'http://127.0.0.1:%d','rate_limit':{'jobs':1000,'per_ms':1000}}"
              .formatted(endpoint.getAddress().getPort());
      send("POST", "/webhook", webhook).ok(201);
      // Partition 0 has had the turn from the start, so its first delivery would end that.
      String backlog = String.join(",", Collections.nCopies(20, "{'partition':2,'value':0}"));
      send("POST", "/events?topic=$", "[" + backlog + "]").ok(201);
      await().until(() -> hanging.get() >= 10);

      publish(1);

      JsonNode attempts =
          await().until(() -> get("/webhook/$/attempts").get("attempts"), log -> !log.isEmpty());
      assertThat(attempts.findValuesAsString("status")).containsExactly("204");
    } finally {
      send("DELETE", "/webhook/$?force=true", null);
      endpoint.stop(0);
    }
  }

  @Test
  void everyNodeRecognizesRetriesAfterPartitionsAreAdded() {
    JsonNode producerId = send("POST", "/producer", "{'name':'p'}").ok(201).get("producer_id");
    String sequenced =
        "{'producer_id':%s,'sequence':%d,'events':[{'value':1},{'value':2},{'value':3},{'value':4}]}";
    String withIds = "{'events':[{'id':'a'},{'id':'b'},{'id':'c'},{'id':'d'},{'id':'e'}]}";
    String path = "/events?topic=$";
    JsonNode original = send("POST", path, sequenced.formatted(producerId, 0)).ok(201);
    send("POST", path, withIds).ok(201);

    send("PATCH", "/topic/$", "{'partitions':4}").ok(200);

    for (int _ : nodes.ids()) {
      assertThat(send("POST", path, sequenced.formatted(producerId, 0)).ok(201))
          .isEqualTo(original);
      assertThat(send("POST", path, withIds).ok(201).findValues("repeated")).hasSize(5);
    }
    send("POST", path, sequenced.formatted(producerId, 1)).ok(201);
  }

  @Test
  void takeRetriedOnAnotherNodeReturnsSameEvents() {
    send("POST", "/queue", "{'name':'$','topics':['$']}");
    for (int i = 0; i < 6; i++) {
      String take = "{'id':'r" + i + "','wait_ms':50000}";
      var pending =
          CompletableFuture.supplyAsync(
              () -> send("POST", "/queue/$/take", take), Thread::startVirtualThread);
      publish(i);
      assertThat(pending.join().ok(200).findValuesAsString("value")).containsExactly("" + i);
      JsonNode retry = send("POST", "/queue/$/take", take).ok(200);
      assertThat(retry.findValuesAsString("value")).containsExactly("" + i);
      send("POST", "/queue/$/ack", "{'reject':" + retry.get("lease") + "}").ok(200);
    }
    assertThat(get("/queue/$/jobs?state=dead").findValuesAsString("value")).hasSize(6);
  }

  @Test
  void jobChangesTakeEffectOnEveryNode() {
    send("POST", "/queue", "{'name':'$','topics':['$'],'time_limit_ms':3600000}");
    for (int i = 0; i < 6; i++) {
      send("POST", "/events?topic=$", "{'id':'%1$s','value':%1$s,'delay_ms':3600000}".formatted(i))
          .ok(201);
    }
    send("POST", "/queue/$/cancel", "{'id':'4'}").ok(200);

    for (int i = 0; i < 4; i++) {
      send("POST", "/queue/$/reschedule", "{'id':'" + i + "','delay_ms':0}").ok(200);
      JsonNode taken = send("POST", "/queue/$/take", "{'id':'r" + i + "','wait_ms':50000}").ok(200);
      assertThat(taken.findValuesAsString("value")).containsExactly("" + i);
      send("POST", "/queue/$/ack", "{'accept':" + taken.get("lease") + "}").ok(200);
    }

    assertThat(get("/queue/$/jobs?state=scheduled").findValuesAsString("value"))
        .containsExactly("5");
    assertThat(get("/queue/$/jobs?id=4").findValuesAsString("type")).containsExactly("cancelled");
    assertThat(get("/queue/$/history").get("accepted")).hasSize(60);
    assertThat(get("/queue/$").get("cancelled").asInt()).isOne();
  }

  @Test
  void drainMovesBrokerAndVoterAndDeletesLocalData() throws IOException {
    IntStream.range(0, 3).forEach(this::publish);
    nodes.ids().forEach(AnyNodeTest::awaitFourthNodeUnused);
    send("DELETE", "/node/1", null).problem(409, "node_in_use");
    send("POST", "/node/1/drain", "{'lost':true}").problem(409, "node_in_use");
    send("POST", "/node/1/drain", "{}").ok(200);
    send("POST", "/node/2/drain", "{}").problem(422, "not_enough_nodes");
    await()
        .untilAsserted(() -> {
          assertThat(get("/node").findValuesAsString("voter"))
              .containsExactly("false", "true", "true", "true");
          assertThat(get("/node").findValuesAsString("voter_in_sync"))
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
        .as("the broker was reassigned without a rebuild")
        .isZero();
    assertThat(Api.searchAll(this::get, "/search?topic=$").findValuesAsString("value")).hasSize(3);
  }

  private static void awaitFourthNodeUnused(int askedNode) {
    await()
        .untilAsserted(() -> {
          assertThat(nodes.api(askedNode).get("/node").ok(200).findValuesAsString("command"))
              .containsExactly("ottla cluster alter c1 --brokers 6");
          MetricsPage page = MetricsPage.read(nodes.api(nodes.controllerId()));
          assertThat(page.value("ottla_node_unused", "node", "4")).isEqualTo(1);
        });
  }

  @Test
  void clusterListsQuarantinedDirectoriesOfAllNodes() throws IOException {
    for (int node : nodes.ids()) {
      await().until(() -> !nodes.deployment(node).onlineClusters().isEmpty());
      Files.createDirectory(
          directory.resolve(
              "node-" + node + "/c1/broker-2.quarantined-0001-20260101T000000Z-older-copy"));
    }

    await()
        .untilAsserted(() ->
            assertThat(get("/cluster/c1").get("quarantined").findValuesAsString("node"))
                .containsExactly("1", "2", "3", "4"));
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

  /**
   * Sends a request to the next node, and retries there on 503 as a client would during an
   * election. In the path and body, {@code $} stands for the test's topic name.
   */
  private Api.Response send(String method, String path, String body) {
    Api api = nodes.api(1 + nextNode.getAndIncrement() % 4);
    return await()
        .until(
            () ->
                api.send(
                    method,
                    path.replace("$", name),
                    body == null ? null : body.replace('\'', '"').replace("$", name)),
            response -> response.status() != 503);
  }
}
