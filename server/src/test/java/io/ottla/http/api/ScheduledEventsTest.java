package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * Tests due times, and changes to topics that have queues. In requests, {@code '} stands for a
 * double quote and {@code $} for the name of the test's topic and queue.
 */
class ScheduledEventsTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();
  @TempDir private static Path backups;

  private static final long HOUR_MS = 3_600_000;

  private final String name = "s-" + UUID.randomUUID();
  private final Api api = deployment.api();

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopicAndQueue() {
    send("POST", "/topic", "{'name':'$','partitions':1,'segment_bytes':4096,'compression':'none'}")
        .ok(201);
    createQueue();
  }

  @Test
  void everyReadShowsTheDueTime() {
    long beforeMs = deployment.clusterTimeMs();
    publish("{'value':1,'delay_ms':1,'timestamp':5}").ok(201);

    JsonNode event = take().at("/events/0");

    long dueMs = event.at("/headers/ottla-due").asLong(0);
    assertThat(dueMs).isBetween(beforeMs + 1, deployment.clusterTimeMs());
    assertThat(List.of(read().toString(), dump(), api.get("/search?topic=" + name).text()))
        .allSatisfy(text -> assertThat(text).contains("\"ottla-due\":\"" + dueMs));
  }

  @Test
  void dueTimeTakesEffectOnEveryWritePath() {
    long dueMs = deployment.clusterTimeMs() + HOUR_MS;
    publish("{'value':1,'headers':{'ottla-due':'" + dueMs + "'}}").ok(201);
    publish("{'value':2,'due_at':'" + Instant.ofEpochMilli(dueMs) + "'}").ok(201);
    publish("{'value':3,'delay_ms':3600000,'headers':{'ottla-due':'5'}}").ok(201);
    upload("", "{'value':4,'delay_ms':3600000}").ok(201);
    send("POST", "/transaction", "{'events':[{'topic':'$','value':5,'delay_ms':3600000}]}").ok(201);
    await().until(() -> values(read()).size() == 5);
    upload("&lines=dump", dump()).ok(201);
    publish("{'value':6,'due_at':'1969-01-01T00:00Z'}").ok(201);

    assertThat(values(take())).containsExactly(6);
    List<JsonNode> dueTimes = read().findValues("ottla-due");
    assertThat(dueTimes.subList(5, 10)).isEqualTo(dueTimes.subList(0, 5));
  }

  @Test
  void invalidDueTimesAreRejected() {
    publish("{'headers':{'ottla-due':'tomorrow'}}").invalid("headers");
    publish("{'due_at':'9999-01-01T00:00Z'}").invalid("due_at");
    publish("{'due_at':'2026-01-31T12:00:00'}").invalid("due_at");
    publish("{'delay_ms':1,'due_at':'2026-01-31'}").invalid("due_at");

    assertThat(read().get("events")).isEmpty();
  }

  @Test
  void retryIsDeduplicatedOnlyIfItHasTheSameDelay() {
    JsonNode producer = send("POST", "/producer", "{'name':'$'}").ok(201).get("producer_id");
    String withSequence = "{'producer_id':" + producer + ",'sequence':0,'value':2,'delay_ms':";
    for (int attempt = 0; attempt < 2; attempt++) {
      publish("{'id':'a','value':1,'delay_ms':3600000}").ok(201);
      publish(withSequence + "3600000}").ok(201);
      long publishedMs = deployment.clusterTimeMs();
      await().until(() -> deployment.clusterTimeMs() > publishedMs);
    }

    publish("{'id':'a','value':1,'delay_ms':7200000}").problem(422, "id_reused");
    publish("{'id':'a','value':1}").problem(422, "id_reused");
    publish(withSequence + "7200000}").problem(409, "sequence_reused");
    assertThat(values(read())).containsExactly(1, 2);
  }

  @Test
  void delayMayExceedRetention() {
    String twoWeeks = "'delay_ms':1209600000";
    publish("{'value':1}").ok(201);

    publish("{" + twoWeeks + "}").ok(201);
    publish("{'due_at':'" + Instant.ofEpochMilli(deployment.clusterTimeMs() + 200 * HOUR_MS) + "'}")
        .ok(201);
    assertThat(upload("", "{" + twoWeeks + "}").status()).isBetween(200, 201);
    assertThat(send("POST", "/transaction", "{'events':[{'topic':'$'," + twoWeeks + "}]}").status())
        .isBetween(200, 201);
    send("POST", "/queue/$/ack", "{'release':" + take().get("lease") + "," + twoWeeks + "}")
        .ok(200);

    alter("'retention_hours':2,'retention_bytes':1").ok(200);
  }

  @Test
  void expiredEventsAreLoggedWithTheirQueue() {
    var logger = (Logger) LoggerFactory.getLogger("io.ottla.cluster.maintenance.QueueLossLog");
    var appender = new ListAppender<ILoggingEvent>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.WARN);
    try {
      publish("[{'value':1},{'value':2,'delay_ms':3600000}]").ok(201);

      api.delete("/topic/" + name + "/events?force=true&all=true").ok(200);

      String warning = "\\[WARN].* queue=" + name + " .* expiredTotal=2 .*";
      await()
          .until(() -> appender.list.stream().anyMatch(line -> line.toString().matches(warning)));
    } finally {
      logger.setLevel(null);
      logger.detachAppender(appender);
    }
  }

  @Test
  void topicWithAQueueCannotBecomeCompacted() throws IOException {
    alter("'cleanup_policy':'compact'").problem(422, "topic_compacted");
    alter("'cleanup_policy':'compact,delete'").problem(422, "topic_compacted");
    delete("/queue/");
    alter("'cleanup_policy':'compact'").ok(200);
    TestBackup compacted = backUp();
    alter("'cleanup_policy':'delete'").ok(200);
    createQueue();
    delete("/topic/");

    send("POST", "/topic", "{'name':'$','cleanup_policy':'compact'}")
        .problem(422, "topic_compacted");
    restore("", compacted).problem(422, "topic_compacted");
  }

  @Test
  void topicListsItsQueuesWhichReadAddedPartitions() {
    JsonNode topic = alter("'partitions':2").ok(200);
    publish("{'value':1,'partition':1}").ok(201);

    assertThat(topic.path("queues")).extracting(JsonNode::asString).containsExactly(name);
    assertThat(values(take())).containsExactly(1);
  }

  @Test
  void queueThatIsNewerThanTheBackupContinuesAfterRestoredEvents() throws IOException {
    delete("/queue/");
    publish("[{'value':1},{'value':2,'delay_ms':3600000},{'value':3}]").ok(201);
    TestBackup backup = backUp();
    createQueue();
    delete("/topic/");

    JsonNode restored = restore("", backup).ok(201);
    publish("{'value':4}").ok(201);

    assertThat(values(take())).containsExactly(4);
    assertThat(api.get("/queue/" + name).ok(200).get("scheduled").asInt()).isOne();
    assertThat(restored.path("scheduled_events").asInt(0)).isOne();
    assertThat(restored.at("/continued_queues/0").asString()).isEqualTo(name);
    assertThat(restored.propertyNames()).doesNotContain("missing_queues", "replayed_queues");
  }

  @Test
  void existingQueueReplaysRestoredEventsOnRequest() throws IOException {
    TestBackup backup = publishBackUpAndDelete();
    restore("&queues=pause", backup).invalid("queues");

    JsonNode restored = restore("&queues=replay", backup).ok(201);

    assertThat(values(take())).containsExactly(1, 3);
    assertThat(restored.at("/replayed_queues/0").asString()).isEqualTo(name);
  }

  @Test
  void dueTimesSurviveARestoreWithoutTheQueue() throws IOException {
    TestBackup backup = publishBackUpAndDelete();
    delete("/queue/");

    JsonNode restored = restore("", backup).ok(201);
    createQueue();

    assertThat(values(take())).containsExactly(1, 3);
    assertThat(restored.at("/missing_queues/0").asString()).isEqualTo(name);
  }

  private TestBackup publishBackUpAndDelete() throws IOException {
    publish("[{'value':1},{'value':2,'delay_ms':3600000},{'value':3}]").ok(201);
    TestBackup backup = backUp();
    delete("/topic/");
    return backup;
  }

  private TestBackup backUp() throws IOException {
    return TestBackup.create(api, "c1", backups);
  }

  private Api.Response restore(String query, TestBackup backup) {
    return backup.restore(api, "topics=" + name + query);
  }

  private void createQueue() {
    send("POST", "/queue", "{'name':'$','topics':['$']}").ok(201);
  }

  private void delete(String pathPrefix) {
    assertThat(api.delete(pathPrefix + name + "?force=true").status()).isEqualTo(204);
  }

  private Api.Response alter(String fields) {
    return send("PATCH", "/topic/$", "{" + fields + "}");
  }

  private Api.Response publish(String body) {
    return send("POST", "/events?topic=$", body);
  }

  private Api.Response upload(String query, String lines) {
    byte[] body = lines.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    return api.post("/events?topic=" + name + query, body, "Content-Type", "application/x-ndjson");
  }

  private JsonNode read() {
    return api.get("/events?partition=0&topic=" + name).ok(200);
  }

  private String dump() {
    return api.getAs("application/x-ndjson", "/events?partition=0&topic=" + name).text();
  }

  private JsonNode take() {
    return send("POST", "/queue/$/take", "{'max_events':99,'wait_ms':50000}").ok(200);
  }

  private static List<Integer> values(JsonNode response) {
    return response.findValues("value").stream().map(JsonNode::asInt).toList();
  }

  private Api.Response send(String method, String target, String body) {
    return api.send(method, target.replace("$", name), body.replace('\'', '"').replace("$", name));
  }
}
