package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Restores deleted topics. In requests, {@code '} stands for a double quote and {@code $} for the
 * name of the test's topic and queue.
 */
class UndoDeletionTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private final String name = "u-" + UUID.randomUUID();
  private final Api api = server.api();

  @TempDir private Path directory;

  @BeforeAll
  static void createCluster() {
    server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    post("/topic", "{'name':'$','partitions':1}").ok(201);
  }

  @Test
  void timeInTheFutureIsRejected() {
    backUp();
    String tomorrow = Instant.now().plus(Duration.ofDays(1)).toString();

    restore("topics=$&as=$-copy&at=" + tomorrow).invalid("at");
    restore("at=" + tomorrow).invalid("at");
  }

  @Test
  void deletedTopicComesFromTheLastRestorePointThatHadIt() {
    publish("{'value':1}");
    backUp();
    publish("{'value':2}");
    String lastTime = backUp();
    delete("/topic/$");
    backUp();
    createTopic(); // No restore point has this one.
    delete("/topic/$");
    backUp();

    JsonNode restored = restore("topics=$").ok(201);

    assertThat(restored.get("time").asString()).isEqualTo(lastTime);
    assertThat(values(get("/events?partition=0&topic=$"))).containsExactly("1", "2");
  }

  @Test
  void listingNamesADeletedTopicUntilItIsRestored() {
    post("/topic", "{'name':'$-earlier','partitions':1}").ok(201);
    delete("/topic/$-earlier");
    backUp();
    delete("/topic/$");
    Supplier<JsonNode> listed =
        () -> post("/backup/list", "{'from':'" + directory + "'}").ok(200).path("deleted_topics");

    assertThat(listed.get().findValuesAsString("name")).containsExactly(name);
    restore("topics=$").ok(201);
    assertThat(listed.get()).isEmpty();
  }

  @Test
  void topicsAreRestoredTogetherOnlyIfTheyHaveTheSameLastRestorePoint() {
    post("/topic", "{'name':'$-same','partitions':1}").ok(201);
    post("/topic", "{'name':'$-later','partitions':1}").ok(201);
    backUp();
    delete("/topic/$");
    delete("/topic/$-same");
    backUp();
    delete("/topic/$-later");
    backUp();

    restore("topics=$,$-later").invalid("topics");
    restore("topics=$,$-same").ok(201);
  }

  @Test
  void explicitTimeAfterTheDeletionAndTopicWithoutRestorePointAreNotFound() {
    backUp();
    post("/topic", "{'name':'$-brief','partitions':1}").ok(201);
    delete("/topic/$-brief");
    delete("/topic/$");
    String afterDeletion = backUp();

    restore("topics=$&at=" + afterDeletion).problem(404, "topic_not_found");
    restore("topics=$-brief").problem(404, "topic_not_found");
  }

  @Test
  void queueContinuesWithItsUnfinishedJobs() {
    post("/queue", "{'name':'$','topics':['$'],'lease_ms':3600000}").ok(201);
    publish("{'value':'scheduled','delay_ms':3600000}");
    publish("{'value':'cancelled','id':'cancelled','delay_ms':3600000}");
    publish("{'value':'overdue','id':'overdue','delay_ms':3600000}");
    post("/queue/$/cancel", "{'id':'cancelled'}").ok(200);
    post("/queue/$/ack", "{'accept':%s}".formatted(publishAndTake("accepted"))).ok(200);
    post("/queue/$/ack", "{'reject':%s,'reason':'why'}".formatted(publishAndTake("dead"))).ok(200);
    post("/queue/$/ack", "{'release':%s,'delay_ms':60000}".formatted(publishAndTake("retrying")))
        .ok(200);
    publishAndTake("in flight");
    publish("{'value':'new'}");
    post("/queue/$/reschedule", "{'id':'overdue','delay_ms':0}").ok(200);

    JsonNode restored = backUpDeleteAndRestore();

    assertThat(values(take(99))).containsExactlyInAnyOrder("overdue", "in flight", "new");
    assertThat(values(get("/queue/$/jobs?state=scheduled"))).containsExactly("scheduled");
    assertThat(values(get("/queue/$/jobs?state=retrying"))).containsExactly("retrying");
    assertThat(values(get("/queue/$/jobs?state=dead"))).containsExactly("dead");
    assertThat(get("/queue/$/jobs?state=dead").findValuesAsString("last_error"))
        .containsExactly("why");
    assertThat(get("/queue/$").get("accepted").asInt()).isOne();
    assertThat(get("/queue/$").get("expired").asInt()).isZero();
    assertThat(restored.at("/restored_queues/0").asString()).isEqualTo(name);
    assertThat(restored.propertyNames()).doesNotContain("continued_queues", "scheduled_events");
  }

  @Test
  void queueThatIsOrderedByKeyKeepsItsOrderAndGetsItsCurrentFilter() {
    post("/queue", "{'name':'$','topics':['$'],'order':'key','filter':'value != 0'}").ok(201);
    publish("[{'key':'k','value':1},{'key':'k','value':0},{'key':'k','value':2}]");
    await().until(() -> get("/queue/$").get("blocked").asInt() == 1);
    backUp();
    send("PATCH", "/queue/$", "{'filter':'value < 3'}").ok(200);
    delete("/topic/$");

    restore("topics=$").ok(201);

    assertThat(acceptNext()).containsExactly("1");
    assertThat(acceptNext()).containsExactly("2");
    publish("[{'key':'k','value':3},{'key':'k','value':0}]");
    assertThat(acceptNext()).containsExactly("0");
  }

  @Test
  void webhookKeepsItsRetry() {
    post(
            "/webhook",
            "{'name':'$','topics':['$'],'url':'http://127.0.0.1:9','retry_backoff_ms':600000}")
        .ok(201);
    publish("{'value':1}");
    await().until(() -> get("/queue/$").get("retrying").asInt() == 1);

    backUpDeleteAndRestore();

    assertThat(get("/queue/$").get("retrying").asInt()).isOne();
  }

  @Test
  void runningWebhookSendsItsRestoredEvents() {
    post("/webhook", "{'name':'$','topics':['$'],'url':'http://127.0.0.1:9'}").ok(201);
    send("PATCH", "/webhook/$", "{'paused':true}").ok(200);
    publish("{'value':1}");
    backUp();
    delete("/topic/$");
    send("PATCH", "/webhook/$", "{'paused':false}").ok(200);

    restore("topics=$").ok(201);

    await().until(() -> !get("/queue/$").get("recent_failures").isEmpty());
  }

  private JsonNode backUpDeleteAndRestore() {
    backUp();
    delete("/topic/$");
    return restore("topics=$").ok(201);
  }

  /** Returns the lease. */
  private JsonNode publishAndTake(String value) {
    publish("{'value':'" + value + "'}");
    JsonNode taken = take(1);
    assertThat(values(taken)).containsExactly(value);
    return taken.get("lease");
  }

  private List<String> acceptNext() {
    JsonNode taken = take(99);
    assertThat(taken.get("events")).isNotEmpty();
    post("/queue/$/ack", "{'accept':%s}".formatted(taken.get("lease"))).ok(200);
    return values(taken);
  }

  private JsonNode take(int maxEvents) {
    return post("/queue/$/take", "{'max_events':%s,'wait_ms':30000}".formatted(maxEvents)).ok(200);
  }

  private void publish(String body) {
    post("/events?topic=$", body).ok(201);
  }

  private void delete(String target) {
    assertThat(
            api.delete(
                    target.replace("$", name) + (target.startsWith("/topic") ? "?force=true" : ""))
                .status())
        .isEqualTo(204);
  }

  private JsonNode get(String target) {
    return api.get(target.replace("$", name)).ok(200);
  }

  private static List<String> values(JsonNode response) {
    return response.findValuesAsString("value");
  }

  /** Returns the time of the new restore point. */
  private String backUp() {
    return new TestBackup(directory).addRestorePoint(api, "c1");
  }

  private Api.Response restore(String query) {
    return new TestBackup(directory).restore(api, query.replace("$", name));
  }

  private Api.Response post(String target, String body) {
    return send("POST", target, body);
  }

  private Api.Response send(String method, String target, String body) {
    return api.send(method, target.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
