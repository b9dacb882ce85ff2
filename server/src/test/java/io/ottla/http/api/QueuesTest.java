package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * End-to-end tests of queues against a real deployment. In JSON literals, {@code '} stands for a
 * double quote.
 */
class QueuesTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private final String name = "q-" + UUID.randomUUID();
  private final String path = "/queue/" + name;
  private Api api = deployment.api();

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    deployment.api().post("/topic", "{\"name\":\"reference\",\"partitions\":1}").ok(201);
  }

  @Test
  void retriedTakeReturnsSameEventsAndAcceptsNoUnseenEvent() {
    createQueue(4, "");
    for (int i = 0; i < 24; i++) {
      publish("{'value':" + i + "}");
    }
    List<Integer> processed = new ArrayList<>();
    String request = "'id':'w'";

    for (JsonNode lostResponse = take(request);
        !values(lostResponse).isEmpty();
        lostResponse = take(request)) {
      JsonNode retry = take(request);
      assertThat(values(retry)).isEqualTo(values(lostResponse));
      assertThat(retry.at("/events/0/delivery").asInt()).isOne();
      assertThat(retry.get("lost")).isEmpty();
      processed.addAll(values(retry));
      request = "'accept':" + retry.get("lease");
    }

    assertThat(processed).hasSize(24).doesNotHaveDuplicates();
    assertThat(counts()).isEqualTo("accepted=24");
  }

  @Test
  void concurrentTakeGetsOneEventOnceTheQueueIsOrdered() {
    createQueue(1, "");
    publish("[{'value':0},{'value':1},{'value':2},{'value':3}]");
    JsonNode unordered = take("'max_events':2,'concurrent':true");
    send("PATCH", path, "{'order':'partition'}").ok(200);

    JsonNode ordered = take("'max_events':2,'concurrent':true,'accept':" + unordered.get("lease"));

    assertThat(values(unordered)).containsExactly(0, 1);
    assertThat(values(ordered)).containsExactly(2);
  }

  @Test
  void renewalOfAFinishedEventIsReportedAsLost() {
    createQueue(1, "");
    publish("{'value':1}");
    JsonNode lease = take("").get("lease");
    take("'accept':" + lease);

    assertThat(take("'renew':" + lease).get("lost")).containsExactly(lease);
    assertThat(take("'accept':" + lease).get("lost")).isEmpty();
  }

  @Test
  void redeliversEventAfterLeaseExpiresAndReportsOldLeaseAsLost() {
    createQueue(1, "");
    send("PATCH", path, "{'lease_ms':1000}").ok(200);
    publish("{'value':1}");
    JsonNode first = take("").get("lease");
    send("PATCH", path, "{'lease_ms':3600000}").ok(200);

    JsonNode second = take("'wait_ms':50000");

    assertThat(second.at("/events/0/delivery").asInt()).isEqualTo(2);
    assertThat(ack("'accept':" + first)).containsExactly(first);
    assertThat(ack("'renew':" + second.get("lease"))).isEmpty();
    assertThat(ack("'accept':" + second.get("lease"))).isEmpty();
    assertThat(counts()).isEqualTo("accepted=1");
  }

  @Test
  void deadLettersAreListedRedrivenAndDiscarded() {
    createQueue(1, ",'max_deliveries':1");
    publish("[{'value':0},{'value':1},{'value':2}]");
    JsonNode job = take("'max_events':3");

    assertThat(
            ack(
                "'release':%s,'accept':[%s],'reason':'<no>'"
                    .formatted(job.get("lease"), job.at("/events/1/lease"))))
        .isEmpty();

    JsonNode page = api.get(path + "/jobs?state=dead&limit=1").ok(200);
    assertThat(values(page)).containsExactly(0);
    assertThat(page.at("/events/0/last_error").asString()).isEqualTo("<no>");
    assertThat(
            values(
                api.get(path + "/jobs?state=dead&cursor=" + page.get("next_cursor").asString())
                    .ok(200)))
        .containsExactly(2);
    assertThat(api.get("/metrics").text()).contains("queue=\"" + name + "\",state=\"dead\"} 2");
    send("POST", path + "/discard", "{'events':[]}").invalid("events");
    send("POST", path + "/discard", "{'events':null}").invalid("events");
    send("POST", path + "/redrive", "{'events':[{'topic':'$','partition':0,'offset':2}]}").ok(200);
    assertThat(api.post(path + "/discard?all=true", "").ok(200).get("count").asInt()).isOne();
    assertThat(values(take("'max_events':9"))).containsExactly(2);
    assertThat(counts()).isEqualTo("in_flight=1 accepted=1");
  }

  @Test
  void returnedEventKeepsItsAttempts() {
    createQueue(1, ",'max_deliveries':1");
    publish("{'value':1}");

    assertThat(ack("'postpone':" + take("").get("lease"))).isEmpty();

    assertThat(counts()).isEqualTo("ready=1");
    assertThat(take("").at("/events/0/delivery").asInt()).isOne();
  }

  @Test
  void descriptionShowsFailureReasonAndBlockingEventsCanBeDiscarded() {
    createQueue(1, ",'order':'partition'");
    publish("[{'value':0},{'value':1,'delay_ms':3600000},{'value':2}]");
    ack("'reason':'typo','delay_ms':3600000,'release':" + take("").get("lease"));

    assertThat(api.get(path).ok(200).at("/recent_failures/0/reason").asString()).isEqualTo("typo");
    assertThat(api.post(path + "/discard?all=true", "").ok(200).get("count").asInt()).isZero();
    for (int offset = 0; offset < 2; offset++) {
      assertThat(api.get(path).ok(200).at("/blocked_by/0/offset").asInt()).isEqualTo(offset);
      String selection = "{'events':[{'topic':'$','partition':0,'offset':" + offset + "}]}";
      assertThat(send("POST", path + "/discard", selection).ok(200).get("count").asInt()).isOne();
    }

    assertThat(api.get(path).ok(200).get("blocked_by")).isEmpty();
    assertThat(values(take(""))).containsExactly(2);
  }

  @Test
  void ageOfScheduledEventStartsWhenItIsDue() {
    createQueue(1, "");
    publish("{'value':0,'delay_ms':3600000}");
    assertThat(api.get(path).ok(200).get("oldest_at").isNull()).isTrue();

    publish("{'value':1,'delay_ms':100}");
    JsonNode oldest =
        await().until(() -> api.get(path).ok(200).get("oldest_at"), JsonNode::isString);
    long dueMs = take("'wait_ms':50000").at("/events/0/headers/ottla-due").asLong();

    assertThat(Instant.parse(oldest.asString())).isAfterOrEqualTo(Instant.ofEpochMilli(dueMs));
  }

  @Test
  void delaysApplyToQueuesOnly() {
    createQueue(1, "");
    publish(
        "{'events':[{'value':0,'delay_ms':3600000},{'value':1},{'value':2,'delay_ms':3600000,'id':'a'}]}");
    publish("{'value':2,'delay_ms':3600000,'id':'a'}");
    assertThat(counts()).isEqualTo("ready=1 scheduled=2");
    JsonNode job = take("'max_events':9");
    long beforeMs = deployment.clusterTimeMs();
    publish("{'value':3,'delay_ms':300}");

    JsonNode delayedJob =
        take("'max_events':9,'wait_ms':50000,'delay_ms':3600000,'release':" + job.get("lease"));

    assertThat(deployment.clusterTimeMs() - beforeMs).isGreaterThanOrEqualTo(300);
    assertThat(List.of(values(job), values(delayedJob))).containsExactly(List.of(1), List.of(3));
    assertThat(values(api.get("/events?partition=0&topic=" + name).ok(200))).hasSize(4);
    assertThat(counts()).isEqualTo("in_flight=1 scheduled=2 retrying=1");
  }

  @Test
  void resumedQueueDeliversOneEventPerWaitingWorkerAndSkipsDisconnectedWorker() throws Exception {
    createQueue(3, "");
    send("PATCH", path, "{'paused':true}").ok(200);
    ReferencePoll reference = ReferencePoll.start(api, "reference");
    await().until(() -> deployment.inFlightRequests() == 1);
    try (Socket disconnected = new Socket(InetAddress.getLoopbackAddress(), deployment.port())) {
      disconnected
          .getOutputStream()
          .write(
              ("POST " + path + "/take?wait_ms=60000 HTTP/1.1\r\nHost: localhost\r\n\r\n")
                  .getBytes(UTF_8));
      await().until(() -> deployment.inFlightRequests() == 2);
    }
    await().until(() -> deployment.inFlightRequests() == 1);
    reference.assertStillWaiting();
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      var workers =
          IntStream.range(0, 30)
              .mapToObj(_ -> executor.submit(() -> take("'wait_ms':50000")))
              .toList();
      await().until(() -> deployment.inFlightRequests() == 30);
      IntStream.range(0, 15).forEach(i -> publish("{'value':" + i + "}"));
      assertThat(counts()).isEqualTo("ready=15");

      send("PATCH", path, "{'paused':false}").ok(200);
      IntStream.range(15, 30).forEach(i -> publish("{'value':" + i + "}"));

      assertThat(workers)
          .flatExtracting(worker -> values(worker.get()))
          .hasSize(30)
          .doesNotHaveDuplicates();
    }
  }

  @Test
  void eventsThatDoNotFitInResponseKeepTheirDeliveryCount() {
    createQueue(1, "");
    for (int i = 0; i < 6; i++) {
      publish("{'value':'" + "x".repeat(900_000) + "'}");
    }

    assertThat(take("'max_events':9").findValuesAsString("offset"))
        .containsExactly("0", "1", "2", "3");
    assertThat(take("'max_events':9").findValuesAsString("delivery")).containsExactly("1", "1");
  }

  @Test
  void queueHandlesAddedPartitionsDeletedEventsAndRecreatedTopic() {
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
    publish("{'value':0}");
    send("POST", "/queue", "{'name':'$','topics':['$'],'from':'latest'}").ok(201);
    send("PATCH", "/topic/" + name, "{'partitions':2}").ok(200);
    publish("[{'value':1,'partition':1},{'value':2,'partition':1}]");
    JsonNode staleJob = take("'wait_ms':50000");
    assertThat(values(staleJob)).containsExactly(1);
    api.delete("/topic/" + name + "/events?force=true&partition=1&before=2").ok(200);
    assertThat(counts()).isEqualTo("expired=2");

    api.delete("/topic/" + name + "?force=true").ok(204);
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
    publish("{'value':3}");

    JsonNode job = take("'wait_ms':50000,'accept':" + staleJob.get("lease"));
    assertThat(values(job)).containsExactly(3);
    assertThat(job.get("lost")).hasSize(1);
    assertThat(api.delete(path + "?force=true").status()).isEqualTo(204);
    send("POST", path + "/take", "{}").problem(404, "queue_not_found");
    assertThat(send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201).get("ready").asInt())
        .isOne();
  }

  @Test
  void corruptEventIsDeadLetteredAndCanBeRedrivenAfterRepair() throws IOException {
    createQueue(1, "");
    publish("{'value':1}");
    Path segment =
        deployment
            .directory()
            .resolve("c1/broker-1/topics/" + name + "-0/" + "0".repeat(20) + ".log");
    byte[] intactBytes = Files.readAllBytes(segment);
    publish("{'value':2}");
    byte[] corruptBytes = intactBytes.clone();
    corruptBytes[corruptBytes.length - 2] ^= 1;
    Files.write(segment, corruptBytes, StandardOpenOption.WRITE);

    assertThat(values(take("'wait_ms':50000"))).containsExactly(2);
    assertThat(counts()).isEqualTo("in_flight=1 dead=1");

    Files.write(segment, intactBytes, StandardOpenOption.WRITE);
    send("POST", path + "/redrive", "{'all':true}").ok(200);
    assertThat(values(take(""))).containsExactly(1);
  }

  @Test
  void rejectsInvalidRequests() {
    createQueue(1, "");
    send("POST", "/consumer", "{'group':'$-g','topics':['$']}").ok(201);
    send("POST", "/topic", "{'name':'$-table','cleanup_policy':'compact'}").ok(201);

    send("POST", "/queue", "{'name':'$','topics':['$']}").problem(409, "queue_exists");
    send("POST", "/queue", "{'name':'$-g','topics':['$']}").problem(409, "group_protocol");
    send("POST", "/consumer", "{'group':'$','topics':['$']}").problem(409, "group_protocol");
    send("POST", "/offset", "{'group':'$','topic':'$','to':'latest'}")
        .problem(409, "group_protocol");
    send("POST", "/queue", "{'name':'x','topics':['$','none']}").problem(404, "topic_not_found");
    send("POST", "/queue", "{'name':'x','topics':['$-table']}").problem(422, "topic_compacted");
    send("POST", "/queue", "{'name':'consumer-1','topics':['$']}").invalid("name");
    for (String lease :
        List.of(
            "''", "7", "[null]", "'?'", "'" + "A".repeat(35) + "'", "'" + "_".repeat(35) + "'")) {
      send("POST", path + "/take", "{'accept':" + lease + "}").invalid("accept");
    }
  }

  @Test
  void leasesDelaysAndDeadLettersSurviveFailoverAndRestart(@TempDir Path directory)
      throws IOException {
    JsonNode job;
    try (EmbeddedDeployment dedicated = EmbeddedDeployment.open(directory)) {
      api = dedicated.api();
      createQueue(1, "");
      publish("[{'value':0},{'value':1},{'value':2,'delay_ms':3600000},{'value':3}]");
      ack("'reject':" + take("").get("lease"));
      job = take("'id':'w'");
      int leader = api.get("/topic/" + name).ok(200).findValue("leader").asInt();
      send("POST", "/cluster/main/brokers/" + leader + "/stop?force=true", "{'mode':'crash'}")
          .ok(200);
      await().until(() -> api.get(path).status() == 200);
      assertThat(counts()).isEqualTo("ready=1 in_flight=1 scheduled=1 dead=1");
    }
    try (EmbeddedDeployment dedicated = EmbeddedDeployment.open(directory)) {
      api = dedicated.api();
      await().until(() -> api.get(path).status() == 200);
      assertThat(values(take("'id':'w'"))).containsExactly(1);
      assertThat(values(take("'max_events':9,'accept':" + job.get("lease")))).containsExactly(3);
      assertThat(counts()).isEqualTo("in_flight=1 scheduled=1 dead=1 accepted=1");
    }
  }

  /** A script with a misspelled variable sends these, and must not take them for a success. */
  @Test
  void acknowledgementWithoutALeaseIsRejected() {
    createQueue(1, "");

    send("POST", path + "/ack", "{}").invalid("accept");
    send("POST", path + "/ack", "{'accept':null,'reason':'done'}").invalid("accept");
    assertThat(ack("'accept':[]")).isEmpty();
  }

  private void createQueue(int partitions, String settings) {
    send("POST", "/topic", "{'name':'$','partitions':" + partitions + "}").ok(201);
    send("POST", "/queue", "{'name':'$','topics':['$'],'lease_ms':3600000" + settings + "}")
        .ok(201);
  }

  private void publish(String body) {
    send("POST", "/events?topic=" + name, body).ok(201);
  }

  private JsonNode take(String fields) {
    return send("POST", path + "/take", "{" + fields + "}").ok(200);
  }

  /** Sends an acknowledgement and returns the leases that the server reports as lost. */
  private JsonNode ack(String fields) {
    return send("POST", path + "/ack", "{" + fields + "}").ok(200).get("lost");
  }

  /** Returns the queue's non-zero counts as space-separated {@code name=count} pairs. */
  private String counts() {
    JsonNode queue = api.get(path).ok(200);
    return Stream.of("ready", "in_flight", "scheduled", "retrying", "dead", "accepted", "expired")
        .filter(count -> queue.get(count).asLong() != 0)
        .map(count -> count + "=" + queue.get(count))
        .collect(Collectors.joining(" "));
  }

  private static List<Integer> values(JsonNode response) {
    return response.findValues("value").stream().map(JsonNode::asInt).toList();
  }

  /**
   * Sends a request, replacing {@code $} in the body with the name of this test's topic and queue.
   */
  private Api.Response send(String method, String target, String body) {
    return api.send(method, target, body.replace('\'', '"').replace("$", name));
  }
}
