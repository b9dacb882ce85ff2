package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/**
 * Tests filters and order by key against a real deployment. In JSON literals, {@code '} stands for
 * a double quote, and {@code $} for the name of the test's topic and queue.
 */
class ScannedQueuesTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private final String name = "q-" + UUID.randomUUID();
  private final String path = "/queue/" + name;
  private final Api api = deployment.api();

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    send("POST", "/topic", "{'name':'$','partitions':1}").ok(201);
  }

  @Test
  void filterCanBeAddedChangedAndRemoved() {
    createQueue("'order':'partition'").ok(201);

    send("PATCH", path, "{'filter':'value > 1'}").ok(200);
    publish("{'value':1},{'value':2}");
    acceptNext(2);
    send("PATCH", path, "{'filter':'value < 0'}").ok(200);
    publish("{'value':3},{'value':-1}");
    acceptNext(-1);
    awaitCounts("accepted=2 filtered=2");
    assertThat(send("PATCH", path, "{'filter':null}").ok(200).get("filter").isNull()).isTrue();
    publish("{'value':4}");
    acceptNext(4);
  }

  @Test
  void takeWithoutAWaitFindsAnEarlierPublishOrWaitsForItsScan() {
    createQueue("'order':'key'").ok(201);

    for (int i = 0; i < 20; i++) {
      publish("{'value':1}");
      long startNanos = System.nanoTime();
      if (send("POST", path + "/take", "{'wait_ms':0}").ok(200).get("events").isEmpty()) {
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos).toSeconds()).isPositive();
      }
    }
  }

  @Test
  void failingOrDelayedEventHoldsUpOnlyItsKey() {
    assertThat(createQueue("'order':'key'").ok(201).get("order").asString()).isEqualTo("key");
    publish("{'key':'failing','value':1},{'key':'late','value':2,'delay_ms':3600000}");
    send("POST", path + "/ack", "{'release':%s,'delay_ms':3600000}".formatted(take(1))).ok(200);

    publish("{'key':'failing','value':3},{'key':'late','value':4}");
    publish("{'key':'good','value':5},{'key':'good','value':6}");

    acceptNext(5);
    acceptNext(6);
    awaitCounts("scheduled=1 retrying=1 blocked=2 accepted=2");
    assertThat(api.get("/metrics").text()).contains("queue=\"" + name + "\",state=\"blocked\"} 2");
  }

  @Test
  void backlogOfAKeyIsNamedClearedAndRedrivenInOrder() {
    createQueue("'order':'key'").ok(201);
    publish("{'key':'hot','value':1},{'key':'hot','value':2},{'key':'hot','value':3}");
    publish("{'key_base64':'/w==','value':4,'delay_ms':3600000},{'key_base64':'/w==','value':5}");
    awaitCounts("ready=1 scheduled=1 blocked=3");

    JsonNode keys = api.get(path).ok(200).get("blocked_keys");
    JsonNode cleared = send("POST", path + "/clear-key", "{'key':'hot'}").ok(200);

    assertThat(keys.at("/0/key").asString()).isEqualTo("hot");
    assertThat(keys.at("/1/key_base64").asString()).isEqualTo("/w==");
    assertThat(cleared).hasToString("{\"dead\":3,\"complete\":true}");
    send("POST", path + "/redrive", "{'all':true}").ok(200);
    List.of(1, 2, 3).forEach(this::acceptNext);
  }

  @Test
  void textOfABlockedKeyWithASchemaIdIsRejectedInsteadOfClearingNothing() {
    createQueue("'order':'key'").ok(201);
    String avroBob = "'key_base64':'AAAAAAEGYm9i'";
    publish("{%1$s,'value':1},{%1$s,'value':2}".formatted(avroBob));
    awaitCounts("ready=1 blocked=1");

    send("POST", path + "/clear-key", "{'key':'bob'}").invalid("key");

    assertThat(api.get(path).ok(200).at("/blocked_keys/0/key_base64").asString())
        .isEqualTo("AAAAAAEGYm9i");
    assertThat(send("POST", path + "/clear-key", "{'key':'bo'}").ok(200).get("dead").asInt())
        .isZero();
    assertThat(send("POST", path + "/clear-key", "{" + avroBob + "}").ok(200).get("dead").asInt())
        .isEqualTo(2);
  }

  @Test
  void textKeyMustBeABlockedKeyIfTheTopicHasAKeySchema() {
    createQueue("'order':'key'").ok(201);
    publish("{'key':'old','value':1},{'key':'old','value':2}");
    awaitCounts("ready=1 blocked=1");
    String subject = "/registry/c1/subjects/" + name + "-key/versions";
    send("POST", subject, "{'schemaType':'JSON','schema':'true'}").ok(200);

    send("POST", path + "/clear-key", "{'key':'bob'}").invalid("key");
    assertThat(send("POST", path + "/clear-key", "{'key':'old'}").ok(200).get("dead").asInt())
        .isEqualTo(2);
  }

  @Test
  void queueFollowsAddedPartitionsAndARecreatedTopic() {
    createQueue("'filter':'value > 1'").ok(201);

    send("PATCH", "/topic/" + name, "{'partitions':2}").ok(200);
    publish("{'partition':1,'value':1},{'partition':1,'value':2}");
    acceptNext(2);
    assertThat(api.delete("/topic/" + name).status()).isEqualTo(204);
    createTopic();
    publish("{'value':0},{'value':3}");
    acceptNext(3);
  }

  @Test
  void manifestAppliesAndExportsBothSettings() {
    String manifest = "{'yaml':'queues: [{name: $, topics: [$], filter: %s, order: %s}]'}";

    send("POST", "/manifest", manifest.formatted("value > 17", "key")).ok(200);

    assertThat(api.get("/manifest").ok(200).get("yaml").asString())
        .containsPattern("filter: .?value > 17.?\\s+order: .?key");
    assertThat(send("POST", "/manifest?dry_run=true", manifest.formatted("value >", "key")).text())
        .contains("invalid_filter");
    assertThat(
            send("POST", "/manifest?dry_run=true", manifest.formatted("value > 1", "partition"))
                .text())
        .contains("cannot be changed");
  }

  @Test
  void filteredEventDoesNotCountAsExpiredWhenRetentionRemovesItAtOnce() {
    createQueue("'filter':'value > 1'").ok(201);

    for (int count = 1; count <= 3; count++) {
      send("PATCH", "/topic/" + name, "{'retention_ms':-1}").ok(200);
      publish("{'value':0}");
      awaitCounts("filtered=" + count);
      send("PATCH", "/topic/" + name, "{'force':true,'retention_ms':1}").ok(200);
      await()
          .until(
              () -> api.get("/topic/" + name).ok(200).findValue("start_offset").asInt(),
              Integer.valueOf(count)::equals);

      assertThat(api.get(path).ok(200).get("expired").asLong()).isZero();
    }
  }

  @Test
  void rejectsInvalidRequests() {
    Api.Response badFilter = createQueue("'filter':'value >'");
    assertThat(badFilter.status()).isEqualTo(422);
    assertThat(badFilter.text()).contains("invalid_filter", "\"column\":8");
    createQueue("'order':'value'").invalid("order");

    createQueue("'order':'none'").ok(201);
    send("PATCH", path, "{'order':'key'}").invalid("order");
    send("POST", path + "/clear-key", "{'key':'a'}").invalid("key");
    send("POST", path + "/clear-key", "{'key_base64':'!'}").invalid("key_base64");
    send("POST", path + "/clear-key", "{'key':'a','topic':'other'}").invalid("topic");
  }

  private Api.Response createQueue(String settings) {
    return send(
        "POST", "/queue", "{'name':'$','topics':['$'],'lease_ms':3600000," + settings + "}");
  }

  private void publish(String events) {
    send("POST", "/events?topic=" + name, "[" + events + "]").ok(201);
  }

  /**
   * Takes all available events, checks that there is only the expected one, and returns its lease.
   */
  private JsonNode take(int expected) {
    JsonNode response = send("POST", path + "/take", "{'max_events':9,'wait_ms':50000}").ok(200);
    assertThat(response.findValues("value")).map(JsonNode::asInt).containsExactly(expected);
    return response.get("lease");
  }

  private void acceptNext(int expected) {
    send("POST", path + "/ack", "{'accept':" + take(expected) + "}").ok(200);
  }

  private void awaitCounts(String expected) {
    await().untilAsserted(() -> assertThat(counts()).isEqualTo(expected));
  }

  private String counts() {
    JsonNode queue = api.get(path).ok(200);
    return Stream.of(
            "ready", "scheduled", "retrying", "blocked", "unscanned", "accepted", "filtered")
        .filter(count -> queue.get(count).asLong() != 0)
        .map(count -> count + "=" + queue.get(count))
        .collect(Collectors.joining(" "));
  }

  private Api.Response send(String method, String target, String body) {
    return api.send(method, target, body.replace('\'', '"').replace("$", name));
  }
}
