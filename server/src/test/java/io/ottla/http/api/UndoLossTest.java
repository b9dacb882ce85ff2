package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.TestBucketSettings;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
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
 * Undoes deletions with a continuous backup, whose interval never elapses. In requests, {@code '}
 * stands for a double quote and {@code $} for the name of the test's topic and queue.
 *
 * <p>With a healthy backup, every acknowledged event returns. Otherwise the loss is counted, or
 * reported as unknown.
 */
@Tag("merge")
class UndoLossTest {
  private static final int PARTITIONS = 3;
  private static final FaultyStore STORE = new FaultyStore(new MemoryStore());

  private static EmbeddedDeployment server;

  private final String name = "u-" + UUID.randomUUID();
  private final Api api = server.api();

  @BeforeAll
  static void startServer(@TempDir Path directory) throws IOException {
    server =
        EmbeddedDeployment.open(
            directory,
            EmbeddedDeployment.settings(Duration.ofHours(1))
                .withBucket(TestBucketSettings.of(STORE, Duration.ofHours(1))));
    server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":3}").ok(201);
  }

  @AfterAll
  static void stopServer() throws IOException {
    server.close();
  }

  @BeforeEach
  void createTopicAndQueue() {
    STORE.heal();
    createTopic();
    post("/queue", "{'name':'$','topics':['$'],'lease_ms':3600000}").ok(201);
    backUp();
  }

  @Test
  void dryRunRejectsATargetClusterThatCannotBeCreated() {
    String other = "{'name':'inner','num_brokers':1,'log_directory':'outer'}";
    api.post("/cluster", json(other)).ok(201);

    for (String into : List.of("Bad Name", "outer")) {
      String body = json("{'cluster':'c1','topics':['$'],'into':'%s'}".formatted(into));
      var dryRun = api.restore("dry_run=true", body);
      var real = api.restore(body);
      assertThat(dryRun.status()).as(into).isEqualTo(real.status()).isGreaterThanOrEqualTo(400);
      assertThat(dryRun.json().get("detail")).isEqualTo(real.json().get("detail"));
    }
    api.delete("/cluster/inner").ok(204);
  }

  @Test
  void healthyBackupHasEverythingThatWasAcknowledgedBeforeTheDeletion() {
    publish(5);
    accept(2);
    delete();

    JsonNode restored = restore("{'topics':['$']}");

    assertThat(values("$")).hasSize(5);
    assertLoss(restored, 0, 0);
    assertThat(restored.has("lost")).isFalse();
    assertThat(queue("ready", "accepted", "expired")).containsExactly("3", "2", "0");
    assertThat(queue("status")).doesNotContain("losing_events");
    assertThat(listedIds()).isEmpty();
  }

  @Test
  void publishesAndTransactionsThatRaceWithTheDeletionAreRejectedOrComeBack() {
    Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    var clients =
        IntStream.range(0, 4)
            .mapToObj(client ->
                CompletableFuture.runAsync(
                    () -> sendUntilRejected(client % 2 == 0, acknowledged),
                    Thread::startVirtualThread))
            .toList();
    await().until(() -> acknowledged.size() > 30);
    delete();
    clients.forEach(CompletableFuture::join);

    JsonNode restored = restore("{'topics':['$']}");

    assertThat(values("$")).containsAll(acknowledged);
    assertLoss(restored, 0, 0);
  }

  private void sendUntilRejected(boolean usesTransactions, Queue<String> acknowledged) {
    Function<String, Api.Response> send =
        value ->
            usesTransactions
                ? post(
                    "/transaction",
                    "{'events':[{'topic':'$','partition':0,'value':'%s'},".formatted(value)
                        + "{'topic':'$','partition':1,'value':'%s'}]}".formatted(value))
                : post("/events?topic=$", "{'value':'%s'}".formatted(value));
    for (int i = 0; i < 1000; i++) {
      String value = UUID.randomUUID().toString();
      if (send.apply(value).status() >= 300) {
        return;
      }
      acknowledged.add(value);
    }
  }

  @Test
  void eventsAndJobsThatAnOutageKeptFromTheBackupAreCounted() {
    publish(2);
    backUp();
    failBackup();
    publish(5);
    accept(4);
    delete();
    STORE.heal();

    JsonNode restored = restore("{'topics':['$']}");

    assertThat(values("$")).hasSize(2);
    assertLoss(restored, 5, 3);
    assertThat(restored.get("lost").toString())
        .isEqualTo(json("[{'topic':'$','partition':0,'first_offset':2,'last_offset':6}]"));
    assertThat(queue("ready", "expired", "status")).containsExactly("2", "3", "losing_events");
  }

  @Test
  void earlierTimeIsCountedAndCanBeCorrected() {
    publish(2);
    String time = backUp();
    publish(3);
    delete();
    String id = listedIds().getFirst();

    assertLoss(restore("{'topics':['$'],'at':'%s'}".formatted(time)), 3, 3);
    assertThat(queue("ready", "expired")).containsExactly("2", "3");

    accept(2);
    delete();
    assertLoss(restore("{'topics':['$-%s']}".formatted(id)), 0, 0);
    assertThat(queue("ready", "expired")).containsExactly("5", "0");
    assertThat(queue("status")).doesNotContain("losing_events");
  }

  @Test
  void deletedTopicAndItsJobsComeBackUnderAnotherNameBesideARecreatedOne() {
    publish(5);
    accept(2);
    delete();
    createTopic();
    publish(1);
    backUp();
    assertThat(listed().getFirst().get("recreated").asBoolean()).isTrue();

    JsonNode restored = restore("{'topics':['$'],'as':'$-old'}");

    assertThat(values("$-old")).hasSize(5);
    assertLoss(restored, 0, 0);
    assertThat(restored.get("restored_queues").toString()).isEqualTo(json("['$']"));
    assertThat(queue("ready", "expired")).containsExactly("4", "0");
    assertThat(queue("status")).doesNotContain("losing_events");
    accept(4);

    JsonNode secondCopy = restore("{'topics':['$'],'as':'$-copy'}");

    assertLoss(secondCopy, 0, 0);
    assertThat(queue("ready", "expired")).containsExactly("0", "0");
  }

  @Test
  void jobsOfADeletedTopicAreInOneRestoredTopicAtATime() {
    publish(3);
    delete();
    restore("{'topics':['$'],'as':'$-first'}");

    Api.Response repeating = api.restore(json("{'topics':['$']}"));
    assertThat(api.delete("/topic/" + name + "-first?force=true").status()).isEqualTo(204);
    JsonNode second = restore("{'topics':['$'],'as':'$-second'}");

    repeating.problem(409, "topic_exists");
    assertThat(repeating.text()).contains(name + "-first");
    assertLoss(second, 0, 0);
    assertThat(queue("ready")).containsExactly("3");
    api.restore(json("{'topics':['$-first']}")).problem(409, "topic_exists");
  }

  @Test
  void nameOfTwoDeletedTopicsNeedsAnIdAndTheOtherLossStaysCounted() {
    publish(2);
    delete();
    createTopic();
    publish(4);
    delete();
    List<String> ids = listedIds();

    Api.Response ambiguous = api.restore(json("{'topics':['$']}"));
    JsonNode restored = restore("{'topics':['$-%s']}".formatted(ids.getLast()));

    ambiguous.invalid("topics");
    assertThat(ambiguous.text()).contains(name + "-" + ids.getFirst(), name + "-" + ids.getLast());
    assertThat(values("$")).hasSize(2);
    assertLoss(restored, 0, 0);
    assertThat(queue("ready", "expired", "status")).containsExactly("2", "4", "losing_events");
  }

  @Test
  void jobsOfAQueueThatNoLongerExistsAreCounted() {
    publish(2);
    delete();
    assertThat(api.delete("/queue/" + name).status()).isEqualTo(204);

    assertLoss(restore("{'topics':['$']}"), 0, 2);
  }

  @Test
  void replayedJobsAreNoLongerExpired() {
    publish(3);
    accept(1);
    delete();

    assertLoss(restore("{'topics':['$'],'queues':'replay'}"), 0, 0);
    assertThat(queue("ready", "expired")).containsExactly("3", "0");
  }

  @Test
  void copyOfAnExistingTopicCountsTheEventsThatItLacks() {
    publish(2);
    String time = backUp();
    publish(3);

    assertLoss(restore("{'topics':['$'],'as':'$-copy','at':'%s'}".formatted(time)), 3, 0);
    assertThat(queue("ready", "expired")).containsExactly("5", "0");
  }

  @Test
  void anotherServerKnowsTheLossOnlyOfADeletionThatIsInTheBackup(@TempDir Path directory)
      throws IOException {
    post("/topic", "{'name':'$-live'}").ok(201);
    String time = backUp();
    publish(3);
    delete();
    backUp();

    try (var other = EmbeddedDeployment.openWithBucket(directory, STORE)) {
      Function<String, JsonNode> restore =
          fields ->
              other
                  .api()
                  .restore(json("{'cluster':'c1','into':'%s',%s}".formatted(name, fields)))
                  .ok(201);
      JsonNode deleted = restore.apply("'topics':['$'],'at':'%s'".formatted(time));
      JsonNode live = restore.apply("'topics':['$-live']");

      assertLoss(deleted, 3, 3);
      assertThat(List.of(live.get("lost_events"), live.get("lost_jobs")))
          .allMatch(JsonNode::isNull);
    }
  }

  /** No job is accepted, so each one is either waiting or counted as expired. */
  @Test
  void everyJobStaysInOneCounterThroughRandomDeletionsAndRestores() {
    Random random = new Random(Seeds.current());
    int published = 0;
    for (int round = 0; round < 8; round++) {
      published += publish(random.nextInt(4));
      backUp();
      int backedUp = values("$").size();
      boolean isHealthy = random.nextBoolean();
      if (!isHealthy) {
        failBackup();
      }
      int late = publish(random.nextInt(4));
      published += late;
      delete();
      STORE.heal();
      String topics = "'topics':['$-%s']".formatted(listedIds().getFirst());
      String target = random.nextBoolean() ? "$" : "$-" + round;
      if (!target.equals("$")) {
        createTopic();
        published += publish(random.nextInt(3));
      }

      JsonNode restored = restore("{%s,'as':'%s'}".formatted(topics, target));

      int lost = isHealthy ? 0 : late;
      assertThat(values(target)).as("round %s", round).hasSize(backedUp + late - lost);
      assertLoss(restored, lost, lost);
      assertThat(queue("ready", "expired").stream().mapToInt(Integer::parseInt).sum())
          .as("round %s", round)
          .isEqualTo(published);
    }
  }

  private static void assertLoss(JsonNode restored, int events, int jobs) {
    assertThat(List.of(restored.path("lost_events"), restored.path("lost_jobs")))
        .as(restored.toString())
        .map(JsonNode::toString)
        .containsExactly(String.valueOf(events), String.valueOf(jobs));
  }

  private void createTopic() {
    post("/topic", "{'name':'$','partitions':%s}".formatted(PARTITIONS)).ok(201);
  }

  private int publish(int count) {
    for (int i = 0; i < count; i++) {
      post("/events?topic=$", "{'partition':0,'value':%s}".formatted(i)).ok(201);
    }
    return count;
  }

  private void accept(int count) {
    for (int i = 0; i < count; i++) {
      JsonNode taken = post("/queue/$/take", "{'max_events':1,'wait_ms':30000}").ok(200);
      post("/queue/$/ack", "{'accept':%s}".formatted(taken.get("lease"))).ok(200);
    }
  }

  private void delete() {
    assertThat(api.delete("/topic/" + name + "?force=true").status()).isEqualTo(204);
  }

  /** Returns the time of the new restore point. */
  private String backUp() {
    return post("/cluster/c1/backup", "{}").ok(200).get("time").asString();
  }

  /** The backup's next attempt follows only when it is asked for, or after a minute. */
  private void failBackup() {
    STORE.inject(Fault.UNAVAILABLE);
    post("/cluster/c1/backup", "{}").problem(503, "bucket_unavailable");
  }

  /** Also asserts that a dry run has the same report, apart from what it does not count. */
  private JsonNode restore(String body) {
    JsonNode dryRun = api.restore("dry_run=true", json(body)).ok(201);
    JsonNode restored = api.restore(json(body)).ok(201);
    assertThat(dryRun).isEqualTo(restored.deepCopy().asObject().without("scheduled_events"));
    return restored;
  }

  /** Returns the deleted topics of this test, newest first. */
  private List<JsonNode> listed() {
    return api.get("/backup")
        .ok(200)
        .path("deleted_topics")
        .valueStream()
        .filter(topic -> topic.get("name").asString().equals(name))
        .toList();
  }

  private List<String> listedIds() {
    return listed().stream().map(topic -> topic.path("topic_id").asString()).toList();
  }

  private List<String> values(String topic) {
    List<String> values = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      String target = "/events?max_events=10000&topic=%s&partition=%s".formatted(topic, partition);
      values.addAll(api.get(json(target)).ok(200).findValuesAsString("value"));
    }
    return values;
  }

  private List<String> queue(String... fields) {
    JsonNode queue = api.get("/queue/" + name).ok(200);
    return List.of(fields).stream().map(field -> queue.get(field).asString()).toList();
  }

  private Api.Response post(String target, String body) {
    return api.post(json(target), json(body));
  }

  private String json(String text) {
    return text.replace('\'', '"').replace("$", name);
  }
}
