package io.ottla.http.api;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.TestTime;
import io.ottla.platform.result.Consent;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import tools.jackson.databind.JsonNode;

/**
 * Tests the ages of queues and groups, on a server whose clock only the tests move. In requests,
 * {@code $} stands for the name of the test's topic and group.
 */
@Tag("merge")
@Execution(ExecutionMode.SAME_THREAD)
class WaitingAgeTest {
  private static final AtomicLong NOW_MS = new AtomicLong(1_800_000_000_000L);
  private static final String IMPORTED = "'timestamp':1000000000000";

  @TempDir private static Path directory;
  private static EmbeddedDeployment server;
  private String name;

  @BeforeAll
  static void start() throws IOException {
    server = EmbeddedDeployment.open(directory, new TestTime(NOW_MS::get));
    server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @AfterAll
  static void close() throws IOException {
    server.close();
  }

  @BeforeEach
  void createTopic(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
    post("/topic", "{'name':'$','partitions':2}");
  }

  @Test
  void jobWaitsSinceItWasStoredWhateverItsTimestamp() {
    createQueue("");
    advance(ofHours(1));
    publish(IMPORTED);
    assertQueueAge(Duration.ZERO);
    advance(ofMinutes(20));
    assertQueueAge(ofMinutes(20));

    ack("accept", take(), "");
    publish("'timestamp':" + (NOW_MS.get() + ofHours(1).toMillis()));
    advance(ofMinutes(30));

    assertQueueAge(ofMinutes(30));
  }

  @Test
  void retryWaitsSinceItsDelayEndedAndNotWhileItIsInFlight() {
    createQueue("");
    publish("");
    ack("release", take(), ",'delay_ms':36000000");
    advance(ofHours(9));
    assertNoJobWaits();
    advance(ofHours(2));
    assertQueueAge(ofHours(1));

    String lease = take();
    assertNoJobWaits();
    ack("release", lease, ",'delay_ms':0");
    advance(ofMinutes(5));

    assertQueueAge(ofMinutes(5));
  }

  @Test
  void redrivenJobWaitsSinceTheRedrive() {
    createQueue("");
    publish("");
    ack("reject", take(), "");
    advance(ofHours(5));
    assertNoJobWaits();

    post("/queue/q$/redrive", "{'all':true}");
    advance(ofMinutes(2));

    assertQueueAge(ofMinutes(2));
  }

  @Test
  void delayedJobDoesNotHideAnOlderOneBehindIt() {
    createQueue("");
    publish("'delay_ms':3600000");
    publish("");
    advance(ofMinutes(61));
    publish(""); // Frees the elapsed due time.

    assertQueueAge(ofMinutes(61));
  }

  @Test
  void delayedJobWaitsSinceItsDueTimeWithoutAnyWorker() {
    createQueue("");
    publish("'delay_ms':3600000");
    advance(ofMinutes(61));
    publish("");

    assertQueueAge(ofMinutes(1));
  }

  @Test
  void jobThatIsBlockedByItsKeyWaits() {
    createQueue(",'order':'key'");
    publish("'key':'a'");
    String lease = take();
    advance(Duration.ofSeconds(10));
    publish("'key':'a'");
    ack("release", lease, ",'delay_ms':36000000");
    advance(ofHours(1));

    assertQueueAge(ofHours(1));
  }

  @Test
  void newQueueHasNotWaitedForOldEvents() {
    publish("");
    advance(ofHours(5));
    createQueue("");
    advance(ofMinutes(3));

    assertQueueAge(ofMinutes(3));
  }

  @Test
  void groupLagsSinceItsOldestUncommittedEventWasStored() {
    long consumerId = join("earliest");
    advance(ofMinutes(1));
    Instant stored = Instant.ofEpochMilli(NOW_MS.get());
    publish("'timestamp':" + (NOW_MS.get() + ofHours(1).toMillis()));
    advance(ofMinutes(20));

    assertThat(get("/offset?group=$").findValuesAsString("lag_ms")).containsExactly("1200000", "0");
    assertThat(get("/group/$").get("lag_ms").asLong()).isEqualTo(1_200_000);
    assertThat(awaitGroupAgeSeconds()).isEqualTo(1200);
    assertThat(problems()).containsExactly("group_lagging");
    assertThat(Instant.parse(get("/problems?name=$").at("/problems/0/since").asString()))
        .isEqualTo(stored);

    String cursor = get("/events?wait_ms=50000&consumer_id=" + consumerId).get("cursor").asString();
    post("/offset", "{'consumer_id':%d,'cursor':'%s'}".formatted(consumerId, cursor));
    assertThat(awaitGroupAgeSeconds()).isZero();
    assertThat(problems()).isEmpty();
  }

  @Test
  void importDoesNotMakeAGroupLag() {
    join("earliest");
    advance(ofMinutes(20));
    publish(IMPORTED);

    assertThat(awaitGroupAgeSeconds()).isZero();
    assertThat(problems()).isEmpty();
  }

  @Test
  void newGroupHasNotWaitedForOldEvents() {
    publish("");
    advance(ofHours(5));
    join("earliest");

    assertThat(get("/group/$").get("lag").asLong()).isEqualTo(1);
    assertThat(awaitGroupAgeSeconds()).isZero();
    assertThat(problems()).isEmpty();
  }

  @Test
  void consumerThatStartsAtTheEndOfAQuietPartitionDoesNotLag() {
    publish("");
    join("latest");
    advance(ofMinutes(20));

    assertThat(awaitGroupAgeSeconds()).isZero();
    assertThat(problems()).isEmpty();
  }

  @Test
  void rewoundGroupLagsSinceTheRewindAlsoAfterLaterCommitsAndARestart() throws IOException {
    long consumerId = join("earliest");
    publish("");
    publish("");
    server.api().delete("/consumer/" + consumerId).ok(204);
    post("/offset", "{'group':'$','topic':'$','to':'latest'}");
    advance(ofHours(5));

    post("/offset", "{'group':'$','topic':'$','to':'earliest'}");
    advance(ofMinutes(2));
    assertGroupAge(ofMinutes(2));

    post("/offset", "{'group':'$','topic':'$','offsets':[{'partition':0,'offset':1}]}");
    restartAfter(ofMinutes(1));
    assertGroupAge(ofMinutes(3));
  }

  @Test
  void oldGroupHasNotWaitedForTheEventsOfATopicThatItAdds() {
    post("/topic", "{'name':'first$','partitions':1}");
    post("/consumer", "{'topics':['first$'],'group':'$','session_timeout_ms':3600000}");
    publish("");
    advance(ofMinutes(30));

    join("earliest");
    advance(ofMinutes(3));

    assertGroupAge(ofMinutes(3));
  }

  @Test
  void agesContinueFromTheRestorePoint(@TempDir Path other) throws IOException {
    createWaitingWork();
    advance(ofMinutes(10));
    TestBackup backup = TestBackup.create(server.api(), "c1", other);
    advance(ofHours(5));

    try (var restored = EmbeddedDeployment.open(other.resolve("data"), new TestTime(NOW_MS::get))) {
      backup.restore(restored.api(), "cluster=c1").ok(201);
      advance(ofMinutes(2));

      assertAges(restored.api(), ofMinutes(12));
    }
  }

  @Test
  void agesSurviveTheLossOfEachLeader(@TempDir Path other) throws Exception {
    EmbeddedDeployment single = server;
    try (var three = EmbeddedDeployment.open(other, new TestTime(NOW_MS::get))) {
      server = three;
      post("/cluster", "{'name':'c3','num_brokers':3}");
      post("/topic", "{'name':'$','partitions':2}");
      createWaitingWork();

      for (int broker = 1; broker <= 3; broker++) {
        advance(ofMinutes(10));
        three.services().clusters().stopBroker("c3", broker, StopMode.CRASH, Consent.FORCE);

        assertAges(three.api(), ofMinutes(10L * broker));
        three.services().clusters().startBroker("c3", broker);
        await().until(() -> get("/problems?type=cluster").get("problems").isEmpty());
      }
    } finally {
      server = single;
    }
  }

  @Test
  void offloadedJobThatAWorkerHasPassedOverWaitsSinceItsDueTime(@TempDir Path other)
      throws IOException {
    EmbeddedDeployment single = server;
    var settings =
        EmbeddedDeployment.settings(Duration.ofMillis(100))
            .withBucket(TieredTopic.eagerSettings(new MemoryStore()));
    try (var tiered = EmbeddedDeployment.open(other, new TestTime(NOW_MS::get), settings)) {
      server = tiered;
      post("/cluster", "{'name':'c1','num_brokers':1}");
      post("/topic", "{'name':'$','partitions':1,'segment_bytes':1024,'compression':'none'}");
      createQueue("");
      publish("'delay_ms':3600000,'key':'%s'".formatted("x".repeat(1000)));
      publish("");

      ack("accept", take(), "");
      await().until(() -> get("/topic/$").findValue("remote_bytes").asLong() > 0);

      advance(ofMinutes(61));
      publish("");

      assertQueueAge(ofMinutes(1));
    } finally {
      server = single;
    }
  }

  @Test
  void agesSurviveARestart() throws IOException {
    createQueue("");
    join("earliest");
    advance(ofMinutes(1));
    publish(IMPORTED);
    advance(ofMinutes(10));
    publish(IMPORTED);

    restartAfter(ofMinutes(10));

    assertQueueAge(ofMinutes(20));
    assertThat(get("/group/$").get("lag_ms").asLong()).isEqualTo(1_200_000);
  }

  private void createWaitingWork() {
    createQueue("");
    join("earliest");
    advance(ofMinutes(1));
    publish(IMPORTED);
  }

  private static void restartAfter(Duration downtime) throws IOException {
    server.close();
    advance(downtime);
    server = EmbeddedDeployment.open(directory, new TestTime(NOW_MS::get));
  }

  /**
   * Waits for the leaders of the queue and the group, and asserts the first ages that they give.
   */
  private void assertAges(Api api, Duration age) {
    JsonNode oldestAt =
        await()
            .until(() -> api.get("/queue/q" + name).json().path("oldest_at"), JsonNode::isString);
    JsonNode lagMs =
        await().until(() -> api.get("/group/" + name).json().path("lag_ms"), JsonNode::isNumber);
    assertThat(Instant.parse(oldestAt.asString()))
        .isEqualTo(Instant.ofEpochMilli(NOW_MS.get()).minus(age));
    assertThat(lagMs.asLong()).isEqualTo(age.toMillis());
  }

  private void assertGroupAge(Duration age) {
    assertThat(get("/group/$").get("lag_ms").asLong()).isEqualTo(age.toMillis());
  }

  private static void advance(Duration time) {
    NOW_MS.addAndGet(time.toMillis());
  }

  private void createQueue(String settings) {
    post("/queue", "{'name':'q$','topics':['$'],'from':'earliest'" + settings + "}");
  }

  private long join(String from) {
    String settings = "'auto_commit':false,'session_timeout_ms':3600000";
    return post(
            "/consumer", "{'topics':['$'],'group':'$','from':'%s',%s}".formatted(from, settings))
        .get("consumer_id")
        .asLong();
  }

  private void publish(String fields) {
    post(
        "/events",
        "{'topic':'$','partition':0,'value':1" + (fields.isEmpty() ? "" : ",") + fields + "}");
  }

  private String take() {
    return post("/queue/q$/take", "{'wait_ms':50000,'max_events':1}").get("lease").asString();
  }

  private void ack(String type, String lease, String fields) {
    post("/queue/q$/ack", "{'%s':'%s'%s}".formatted(type, lease, fields));
  }

  private void assertQueueAge(Duration age) {
    assertThat(Instant.parse(get("/queue/q$").get("oldest_at").asString()))
        .isEqualTo(Instant.ofEpochMilli(NOW_MS.get()).minus(age));
    assertThat(
            MetricsPage.read(server.api()).find("ottla_queue_oldest_seconds", "queue", "q" + name))
        .contains((double) age.toSeconds());
  }

  private void assertNoJobWaits() {
    assertThat(get("/queue/q$").get("oldest_at").isNull()).isTrue();
    assertThat(
            MetricsPage.read(server.api()).find("ottla_queue_oldest_seconds", "queue", "q" + name))
        .contains(0.0);
  }

  private double awaitGroupAgeSeconds() {
    String metric = "ottla_consumer_group_lag_seconds";
    return await()
        .until(
            () -> MetricsPage.read(server.api()).find(metric, "group", name), Optional::isPresent)
        .orElseThrow();
  }

  private List<String> problems() {
    return get("/problems?type=group&name=$").findValuesAsString("code");
  }

  private JsonNode get(String path) {
    return server.api().get(path.replace("$", name)).ok(200);
  }

  private JsonNode post(String path, String body) {
    var response =
        server.api().post(path.replace("$", name), body.replace("$", name).replace('\'', '"'));
    return response.ok(response.status() == 201 ? 201 : 200);
  }
}
