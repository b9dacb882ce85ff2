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

/** Queues end to end, over a real deployment. In the JSON here, {@code '} stands for a quote. */
class QueuesTest {
  @RegisterExtension static final SharedDeployment served = new SharedDeployment();

  private final String name = "q-" + UUID.randomUUID();
  private final String path = "/queue/" + name;
  private Api api = served.api();

  @BeforeAll
  static void createCluster() {
    served.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @Test
  void aRepeatedRequestGetsItsEventsAgainAndFinishesNothingUnseen() {
    create(4, "");
    for (int i = 0; i < 24; i++) {
      publish("{'value':" + i + "}");
    }
    List<Integer> done = new ArrayList<>();
    String request = "'id':'w'";

    for (JsonNode lost = take(request); !values(lost).isEmpty(); lost = take(request)) {
      JsonNode again = take(request);
      assertThat(values(again)).isEqualTo(values(lost));
      assertThat(again.at("/events/0/delivery").asInt()).isEqualTo(2);
      assertThat(again.get("lost")).isEmpty();
      done.addAll(values(again));
      request = "'accept':" + again.get("lease");
    }

    assertThat(done).hasSize(24).doesNotHaveDuplicates();
    assertThat(counts()).isEqualTo("accepted=24");
  }

  @Test
  void anEventIsDueAgainWhenItsLeaseEndsAndTheOldLeaseIsLost() {
    create(1, ",'lease_ms':1000");
    publish("{'value':1}");
    JsonNode first = take("").get("lease");

    JsonNode second = take("'wait_ms':30000");

    assertThat(second.at("/events/0/delivery").asInt()).isEqualTo(2);
    assertThat(ack("'accept':" + first)).containsExactly(first);
    assertThat(ack("'renew':" + second.get("lease"))).isEmpty();
    assertThat(ack("'accept':" + second.get("lease"))).isEmpty();
    assertThat(counts()).isEqualTo("accepted=1");
  }

  @Test
  void deadLettersAreListedRedrivenAndDiscarded() {
    create(1, ",'max_deliveries':1");
    publish("[{'value':0},{'value':1},{'value':2}]");
    JsonNode job = take("'max_events':3");

    assertThat(
            ack(
                "'release':%s,'accept':[%s],'reason':'<no>'"
                    .formatted(job.get("lease"), job.at("/events/1/lease"))))
        .isEmpty();

    JsonNode page = api.get(path + "/dead?max_events=1").ok(200);
    assertThat(values(page)).containsExactly(0);
    assertThat(page.at("/events/0/reason").asString()).isEqualTo("<no>");
    assertThat(values(api.get(path + "/dead?cursor=" + page.get("cursor").asString()).ok(200)))
        .containsExactly(2);
    assertThat(api.get("/metrics").text()).contains("queue=\"" + name + "\",state=\"dead\"} 2");
    assertThat(send("DELETE", path + "/dead", "{'events':[]}").ok(200).get("count").asInt())
        .isZero();
    send("DELETE", path + "/dead", "{'events':null}").invalid("events");
    send("POST", path + "/redrive", "{'events':[{'topic':'$','partition':0,'offset':2}]}").ok(200);
    assertThat(api.delete(path + "/dead").ok(200).get("count").asInt()).isOne();
    assertThat(values(take("'max_events':9"))).containsExactly(2);
    assertThat(counts()).isEqualTo("in_flight=1 accepted=1");
  }

  @Test
  void delaysHoldEventsBackFromQueuesOnly() {
    create(1, "");
    publish(
        "{'events':[{'value':0,'delay_ms':3600000},{'value':1},{'value':2,'delay_ms':3600000,'id':'a'}]}");
    publish("{'value':2,'delay_ms':3600000,'id':'a'}");
    assertThat(counts()).isEqualTo("new=1 waiting=2");
    JsonNode job = take("'max_events':9");
    long beforeMs = served.guardedMs();
    publish("{'value':3,'delay_ms':300}");

    JsonNode later =
        take("'max_events':9,'wait_ms':30000,'delay_ms':3600000,'release':" + job.get("lease"));

    assertThat(served.guardedMs() - beforeMs).isGreaterThanOrEqualTo(300);
    assertThat(List.of(values(job), values(later))).containsExactly(List.of(1), List.of(3));
    assertThat(values(api.get("/events?partition=0&topic=" + name).ok(200))).hasSize(4);
    assertThat(counts()).isEqualTo("in_flight=1 waiting=3");
  }

  @Test
  void tooManyDelaysAreRefusedWhole() {
    create(1, "");
    String many =
        "{'events':[" + "{'delay_ms':3600000},{'delay_ms':7200000},".repeat(30_000) + "{}]}";
    publish(many);

    send("POST", "/events?topic=" + name, many).problem(429, "too_many_delayed");

    assertThat(counts()).isEqualTo("new=1 waiting=60000");
    assertThat(api.delete("/topic/" + name).status()).isEqualTo(204);
  }

  @Test
  void waitingWorkersGetOneEventEachAfterAPauseAndOneThatHungUpGetsNone() throws Exception {
    create(3, "");
    send("PATCH", path, "{'paused':true}").ok(200);
    await().until(() -> served.requestsUnderWay() == 0);
    try (Socket gone = new Socket(InetAddress.getLoopbackAddress(), served.port())) {
      gone.getOutputStream()
          .write(
              ("POST " + path + "/take?wait_ms=50000 HTTP/1.1\r\nHost: localhost\r\n\r\n")
                  .getBytes(UTF_8));
      await().until(() -> served.requestsUnderWay() == 1);
    }
    await().until(() -> served.requestsUnderWay() == 0);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var workers =
          IntStream.range(0, 30)
              .mapToObj(_ -> threads.submit(() -> take("'wait_ms':50000")))
              .toList();
      await().until(() -> served.requestsUnderWay() == 30);
      IntStream.range(0, 15).forEach(i -> publish("{'value':" + i + "}"));
      assertThat(counts()).isEqualTo("new=15");

      send("PATCH", path, "{'paused':false}").ok(200);
      IntStream.range(15, 30).forEach(i -> publish("{'value':" + i + "}"));

      assertThat(workers)
          .flatExtracting(worker -> values(worker.get()))
          .hasSize(30)
          .doesNotHaveDuplicates();
    }
  }

  @Test
  void eventsThatDoNotFitTheAnswerLoseNoDelivery() {
    create(1, "");
    for (int i = 0; i < 6; i++) {
      publish("{'value':'" + "x".repeat(900_000) + "'}");
    }

    assertThat(take("'max_events':9").findValuesAsString("offset"))
        .containsExactly("0", "1", "2", "3");
    assertThat(take("'max_events':9").findValuesAsString("delivery")).containsExactly("1", "1");
  }

  @Test
  void aQueueFollowsItsTopicThroughGrowthRetentionAndANewLife() {
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
    publish("{'value':0}");
    send("POST", "/queue", "{'name':'$','topics':['$'],'from':'latest'}").ok(201);
    send("PATCH", "/topic/" + name, "{'partitions':2}").ok(200);
    publish("[{'value':1,'partition':1},{'value':2,'partition':1}]");
    JsonNode old = take("'wait_ms':30000");
    assertThat(values(old)).containsExactly(1);
    api.delete("/topic/" + name + "/events?partition=1&before=2").ok(200);
    assertThat(counts()).isEqualTo("expired=2");

    api.delete("/topic/" + name);
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
    publish("{'value':3}");

    JsonNode job = take("'wait_ms':30000,'accept':" + old.get("lease"));
    assertThat(values(job)).containsExactly(3);
    assertThat(job.get("lost")).hasSize(1);
    assertThat(api.delete(path).status()).isEqualTo(204);
    send("POST", path + "/take", "{}").problem(404, "queue_not_found");
    assertThat(send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201).get("new").asInt())
        .isOne();
  }

  @Test
  void aRestoreNamesTheQueuesThatItCannotBringBack() throws IOException {
    create(1, "");
    try (var tar = served.url().resolve("/cluster/c1/backup?topics=" + name).toURL().openStream()) {
      var restored =
          api.post("/restore?as=copy", tar.readAllBytes(), "Content-Type", "application/x-tar");

      assertThat(restored.ok(201).at("/missing_queues/0").asString()).isEqualTo(name);
    }
  }

  @Test
  void aDamagedEventIsADeadLetterUntilItsBytesAreBack() throws IOException {
    create(1, "");
    publish("{'value':1}");
    Path segment =
        served.directory().resolve("c1/broker-1/topics/" + name + "-0/" + "0".repeat(20) + ".log");
    byte[] whole = Files.readAllBytes(segment);
    publish("{'value':2}");
    byte[] rotten = whole.clone();
    rotten[rotten.length - 2] ^= 1;
    Files.write(segment, rotten, StandardOpenOption.WRITE);

    assertThat(values(take("'wait_ms':30000"))).containsExactly(2);
    assertThat(counts()).isEqualTo("in_flight=1 dead=1");

    Files.write(segment, whole, StandardOpenOption.WRITE);
    send("POST", path + "/redrive", "{}").ok(200);
    assertThat(values(take(""))).containsExactly(1);
  }

  @Test
  void badRequestsAreRefused() {
    create(1, "");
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
  void leasesDelaysAndDeadLettersOutliveTheLeaderAndTheProcess(@TempDir Path directory)
      throws IOException {
    JsonNode job;
    try (ServedDeployment own = ServedDeployment.open(directory)) {
      api = own.api();
      create(1, ",'lease_ms':3600000");
      publish("[{'value':0},{'value':1},{'value':2,'delay_ms':3600000},{'value':3}]");
      ack("'reject':" + take("").get("lease"));
      job = take("'id':'w'");
      int leader = api.get("/topic/" + name).ok(200).findValue("leader").asInt();
      send("POST", "/cluster/main/brokers/" + leader + "/stop", "{'mode':'crash'}").ok(200);
      await().atMost(ServedNodes.PATIENCE).until(() -> api.get(path).status() == 200);
      assertThat(counts()).isEqualTo("new=1 in_flight=1 waiting=1 dead=1");
    }
    try (ServedDeployment own = ServedDeployment.open(directory)) {
      api = own.api();
      await().atMost(ServedNodes.PATIENCE).until(() -> api.get(path).status() == 200);
      assertThat(values(take("'id':'w'"))).containsExactly(1);
      assertThat(values(take("'max_events':9,'accept':" + job.get("lease")))).containsExactly(3);
      assertThat(counts()).isEqualTo("in_flight=1 waiting=1 dead=1 accepted=1");
    }
  }

  private void create(int partitions, String settings) {
    send("POST", "/topic", "{'name':'$','partitions':" + partitions + "}").ok(201);
    send("POST", "/queue", "{'name':'$','topics':['$']" + settings + "}").ok(201);
  }

  private void publish(String body) {
    send("POST", "/events?topic=" + name, body).ok(201);
  }

  private JsonNode take(String fields) {
    return send("POST", path + "/take", "{" + fields + "}").ok(200);
  }

  /** Returns the leases that are lost. */
  private JsonNode ack(String fields) {
    return send("POST", path + "/ack", "{" + fields + "}").ok(200).get("lost");
  }

  /** Returns the counts that are not 0. */
  private String counts() {
    JsonNode queue = api.get(path).ok(200);
    return Stream.of("new", "in_flight", "waiting", "dead", "accepted", "expired")
        .filter(count -> queue.get(count).asLong() != 0)
        .map(count -> count + "=" + queue.get(count))
        .collect(Collectors.joining(" "));
  }

  private static List<Integer> values(JsonNode answer) {
    return answer.findValues("value").stream().map(JsonNode::asInt).toList();
  }

  /** In the body, {@code $} stands for the name of this test's topic and queue. */
  private Api.Answer send(String method, String target, String body) {
    return api.send(method, target, body.replace('\'', '"').replace("$", name));
  }
}
