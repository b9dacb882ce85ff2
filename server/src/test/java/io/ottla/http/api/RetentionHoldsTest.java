package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.TestTime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that retention waits for jobs. Topics retain events for an hour, and begin with an event
 * that no job needs. Its deletion shows that retention has run, and where it stopped.
 */
@Execution(ExecutionMode.SAME_THREAD)
class RetentionHoldsTest {
  private static final AtomicLong NOW_MS = new AtomicLong(1_800_000_000_000L);
  private static final String IN_FIVE_HOURS = "'delay_ms':18000000";

  /** Fills a segment of the smallest size. */
  private static final String LARGE_EVENT = "{'value':'" + "x".repeat(1024) + "'}";

  @AutoClose private static EmbeddedDeployment server;

  @RegisterExtension final QueueFixture queue = new QueueFixture(server.api());

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    var settings = EmbeddedDeployment.settings(Duration.ofMillis(10));
    server = EmbeddedDeployment.open(directory, new TestTime(NOW_MS::get), settings);
    server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void publishUnneededEvent() {
    queue.send("PATCH", "/topic/$", "{'retention_hours':1,'segment_bytes':1024}").ok(200);
    queue.publish("{'value':0}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ",'order':'partition'", ",'order':'key'", ",'filter':'value > 0'"})
  void jobKeepsItsEventInEveryStateUntilItHasFinished(String settings) {
    createQueue(",'lease_ms':43200000" + settings);
    queue.publish("{'key':'a','value':1},{'key':'a','value':2}");
    queue.publish("{'key':'a','value':3," + IN_FIVE_HOURS + "}");
    advanceMinutes(61);
    assertRetentionStopsAt(1);

    queue.settleNext("accept");
    JsonNode lease = take();
    assertRetentionStopsAt(2);

    ack("release", lease, ",'delay_ms':7200000");
    advanceMinutes(121);
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(2);
    assertRetentionStopsAt(3);

    advanceMinutes(120);
    assertThat(queue.settleNext("accept").asInt()).isEqualTo(3);
    assertRetentionStopsAt(4);
    queue.awaitFields("status=ok accepted=3 expired=0");
  }

  @Test
  void sizeLimitWaitsForAPausedQueueWhichIsListedAsAProblem() {
    createQueue("");
    queue.send("PATCH", "/queue/$", "{'paused':true}").ok(200);
    publishLargeEvents(3);

    queue.send("PATCH", "/topic/$", "{'retention_bytes':1}").ok(200);

    assertRetentionStopsAt(1);
    awaitProblem("holding_events", server.api(), queue.name());
    JsonNode problem = queue.get("/problems?name=$").at("/problems/0");
    assertThat(problem.get("summary").asString()).contains("keeps 2.1 KiB", "3 unfinished jobs");
    assertThat(queue.get("/topic/$").get("retention_note").asString()).contains("job");

    queue.send("POST", "/queue/$/cancel", "{'all':true}").ok(200);

    assertRetentionStopsAt(3);
    await().until(() -> !queue.get("/problems?name=$").toString().contains("holding_events"));
  }

  @Test
  void deadLetterExpiresOneRetentionPeriodAfterItDied() {
    createQueue("");
    queue.publish("{'value':1,'timestamp':1000000000000}");
    advanceMinutes(50);
    queue.settleNext("reject");

    assertThat(deadLetterExpiry()).isEqualTo(inMinutes(60));
    advanceMinutes(59);
    assertRetentionStopsAt(1);

    advanceMinutes(2);
    assertRetentionStopsAt(2);
    queue.awaitFields("status=losing_events dead=0 expired=1");
  }

  @Test
  void deadLetterOfATopicWithOnlyASizeLimitIsKeptForAWeek() {
    createQueue("");
    publishLargeEvents(2);
    queue.settleNext("reject");
    queue.settleNext("accept");

    queue.send("PATCH", "/topic/$", "{'retention_ms':-1,'retention_bytes':1}").ok(200);

    assertThat(deadLetterExpiry()).isEqualTo(inMinutes(7 * 24 * 60));
    assertRetentionStopsAt(1);
    advanceMinutes(7 * 24 * 60 + 1);
    assertRetentionStopsAt(2);
    queue.awaitFields("dead=0 expired=1");
  }

  @Test
  void idleQueueWithAFilterHoldsNothing() {
    createQueue(",'filter':'value > 5'");
    queue.publish("{'value':1},{'value':2}");
    queue.awaitFields("filtered=2");

    advanceMinutes(61);

    assertRetentionStopsAt(3);
    queue.awaitFields("status=ok filtered=2 expired=0");
  }

  @Test
  void deletedQueueReleasesItsEvents() {
    createQueue("");
    queue.publish("{'value':1}");
    advanceMinutes(61);
    assertRetentionStopsAt(1);

    queue.send("DELETE", "/queue/$?force=true", "").ok(204);

    assertRetentionStopsAt(2);
  }

  @Test
  void webhookKeepsEachEventForOneRetentionPeriodAfterItWasDue() {
    createPausedWebhook();
    queue.publish("{'value':1},{'value':2," + IN_FIVE_HOURS + "},{'value':3}");
    queue.publish("{'value':4,'delay_ms':36000000}");

    advanceMinutes(5 * 60 + 59);
    assertRetentionStopsAt(2);
    awaitProblem("holding_events", server.api(), queue.name());

    advanceMinutes(2);
    assertRetentionStopsAt(4);

    advanceMinutes(5 * 60);
    assertRetentionStopsAt(5);
    assertThat(queue.get("/webhook/$").get("expired").asInt()).isEqualTo(4);
  }

  @Test
  void sizeLimitWaitsForAWebhookForOneRetentionPeriod() {
    createPausedWebhook();
    publishLargeEvents(2);

    queue.send("PATCH", "/topic/$", "{'retention_ms':-1,'retention_bytes':1}").ok(200);

    assertRetentionStopsAt(1);
    advanceMinutes(7 * 24 * 60 + 1);
    assertRetentionStopsAt(2);
  }

  @Test
  void jobOfAWebhookCannotBeRescheduledBeyondItsHold() {
    createPausedWebhook();
    queue.publish("{'id':'a','value':1," + IN_FIVE_HOURS + "}");

    for (String jobs : new String[] {"'id':'a'", "'all':true", "'all':true,'dry_run':true"}) {
      String reschedule = "{" + jobs + ",'delay_ms':";
      queue
          .send("POST", "/queue/$/reschedule", reschedule + "21600001}")
          .problem(400, "invalid_request");
      queue.send("POST", "/queue/$/reschedule", reschedule + "21000000}").ok(200);
    }
  }

  @Test
  void lowerRetentionNeedsForceOnlyForDeadLettersAndWebhooks() {
    createQueue("");
    queue.publish("{'value':1},{'value':2}");

    queue.send("PATCH", "/topic/$", "{'retention_ms':2}").ok(200);
    queue.settleNext("reject");

    JsonNode problem =
        queue.send("PATCH", "/topic/$", "{'retention_ms':1}").problem(409, "data_loss_not_allowed");
    assertThat(problem.get("detail").asString())
        .contains("1 dead letter")
        .doesNotContain("unfinished job");

    queue.send("DELETE", "/queue/$?force=true", "").ok(204);
    createPausedWebhook();
    queue.publish("{'value':3}");
    queue.send("PATCH", "/topic/$", "{'retention_ms':1}").problem(409, "data_loss_not_allowed");
  }

  private void createQueue(String settings) {
    queue
        .send("POST", "/queue", "{'name':'$','topics':['$'],'from':'latest'" + settings + "}")
        .ok(201);
  }

  private void createPausedWebhook() {
    String url = "'url':'http://127.0.0.1:" + server.port() + "/none'";
    queue
        .send("POST", "/webhook", "{'name':'$','topics':['$'],'from':'latest'," + url + "}")
        .ok(201);
    queue.send("PATCH", "/webhook/$", "{'paused':true}").ok(200);
  }

  private void publishLargeEvents(int count) {
    for (int i = 0; i < count; i++) {
      queue.publish(LARGE_EVENT);
    }
  }

  private JsonNode take() {
    return queue.send("POST", "/queue/$/take", "{'wait_ms':50000}").ok(200).get("lease");
  }

  private void ack(String type, JsonNode lease, String fields) {
    queue.send("POST", "/queue/$/ack", "{'" + type + "':" + lease + fields + "}").ok(200);
  }

  private Instant deadLetterExpiry() {
    return Instant.parse(
        queue.get("/queue/$/jobs?state=dead").at("/events/0/expires_at").asString());
  }

  private static Instant inMinutes(long minutes) {
    return Instant.ofEpochMilli(NOW_MS.get()).plus(Duration.ofMinutes(minutes));
  }

  private static void advanceMinutes(long minutes) {
    NOW_MS.set(inMinutes(minutes).toEpochMilli());
  }

  /** Retention may take several steps, as while a request cancels one job after another. */
  private void assertRetentionStopsAt(long expected) {
    long startOffset =
        await()
            .until(
                () -> queue.get("/topic/$").at("/partition_details/0/start_offset").asLong(),
                offset -> offset >= expected);
    assertThat(startOffset).isEqualTo(expected);
  }
}
