package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests the deduplication window of feature level 1 over HTTP, on a server whose memory holds only
 * some thousand ids. JSON literals use single quotes in place of double quotes.
 */
@Tag("merge")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HeapIdWindowTest {
  private static final long DAY_MS = 86_400_000;
  private static final String SECRET = "a-secret-that-is-long-enough-0123456789";

  /** More ids than the server's memory holds for one data group. */
  private static final int TOO_MANY_IDS = 20_000;

  @TempDir private static Path directory;
  private static EmbeddedDeployment server;
  private static Api api;

  @BeforeAll
  static void start() throws IOException {
    var disk = new SystemDisk();
    List<Path> data = List.of(directory);
    var files = DeploymentFiles.open(disk, data, new ClusterFiles(disk, data));
    files.setFeatureLevel(FeatureLevel.V1_0);
    files.reserveClusterNumber(1);
    server =
        EmbeddedDeployment.open(
            directory,
            EmbeddedDeployment.settings(EmbeddedDeployment.RETENTION_INTERVAL)
                .withMemory(MemoryBudget.ofHeap(192L << 20)));
    api = new Api(server::port);
    post("/cluster", "{'name':'c1','num_brokers':3}").ok(201);
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @AfterEach
  void deleteTopics() {
    api.delete("/topic/t");
    api.delete("/topic/other");
  }

  @Test
  void fullTopicRejectsNewIdsAndKeepsTheOldOnes() {
    createTopic("t", 1, DAY_MS);
    createTopic("other", 3, DAY_MS);
    publish("t", "{'id':'o-1','value':1}").ok(201);

    Api.Response rejection = fill();

    assertThat(publish("t", "{'id':'o-1','value':1}").ok(201).path("repeated").asBoolean())
        .isTrue();
    JsonNode problem = rejection.problem(429, "too_many_ids");
    assertThat(problem.get("detail").asString()).contains("ottla feature upgrade");
    assertThat(problem.get("retriable").asBoolean()).isTrue();
    assertThat(problem.get("may_be_appended").asBoolean()).isFalse();
    publish("t", "{'value':'without an id'}").ok(201);
    publish("other", batch("other", 100)).ok(201);
  }

  @Test
  void everyKindOfPublishWithAnIdIsRejectedAtTheLimit() {
    createTopic("t", 1, DAY_MS);
    post(
            "/incoming-webhook",
            "{'name':'in','topic':'t','verification':'password','secret':'%s','id_from':'/id'}"
                .formatted(SECRET))
        .ok(201);
    fill();
    repeatUntilRejected(100, n -> publish("t", "{'id':'last-" + n + "','value':0}"));

    post("/events?topic=t", "{'value':1}", "Idempotency-Key", "k").problem(429, "too_many_ids");
    publish("t", "[{'id':'array','value':1}]").problem(429, "too_many_ids");
    publish("t", "{'id':'job','value':1,'delay_ms':1000}").problem(429, "too_many_ids");
    upload(1).problem(429, "too_many_ids");
    post(
            "/events?topic=t",
            "{'specversion':'1.0','id':'c','source':'s','type':'t'}",
            "Content-Type",
            "application/cloudevents+json")
        .problem(429, "too_many_ids");
    post("/ingest/in", "{'id':'w'}", "Authorization", "Bearer " + SECRET)
        .problem(429, "too_many_ids");
    assertThat(api.delete("/incoming-webhook/in").status()).isEqualTo(204);
  }

  @Test
  void lowerMinimumMakesSpaceAndTheShorterWindowIsReported() {
    createTopic("t", 1, DAY_MS);
    fill();
    assertThat(api.get("/topic/t").ok(200).get("id_window_ms").asLong()).isEqualTo(DAY_MS);

    api.send("PATCH", "/topic/t", "{\"min_id_window_ms\":1000}").ok(200);
    await().until(() -> publish("t", batch("later", 3_000)).status() == 201);

    JsonNode topic = api.get("/topic/t").ok(200);
    assertThat(topic.get("min_id_window_ms").asLong()).isEqualTo(1000);
    assertThat(topic.get("id_window_ms").asLong()).isBetween(1000L, DAY_MS - 1);
  }

  @Test
  void defaultIsTwoMinutesAndTheMaximumADay() {
    JsonNode topic = post("/topic", "{'name':'t'}").ok(201);

    assertThat(topic.get("min_id_window_ms").asLong()).isEqualTo(120_000);
    for (long windowMs : List.of(DAY_MS + 1, 7 * DAY_MS)) {
      assertThat(api.send("PATCH", "/topic/t", "{\"min_id_window_ms\":" + windowMs + "}").text())
          .contains("ottla feature upgrade");
    }
  }

  @Test
  void batchThatCanNeverFitIsNotRetriable() {
    createTopic("t", 1, DAY_MS);

    publish("t", batch("large", TOO_MANY_IDS)).problem(413, "batch_too_large");
  }

  @Test
  void idIsFoundAfterManyExpansionsWithinTheMinimumWindow() {
    createTopic("t", 1, DAY_MS);
    publish("t", batch("early", 200)).ok(201);

    for (int added = 1; added <= 2 * Topic.MAX_EXPANSIONS; added++) {
      api.send("PATCH", "/topic/t", "{\"partitions\":" + (1 + added) + "}").ok(200);
    }

    assertThat(publish("t", batch("early", 200)).ok(201).get("events"))
        .allMatch(event -> event.path("repeated").asBoolean());
  }

  @Test
  void keysOfTransactionsStayForTheMinimumWindowOfTheirTopic() {
    createTopic("t", 1, DAY_MS);
    String transaction = "{'events':[{'topic':'t','value':1}]}";
    List<String> keysOfOneCoordinator =
        IntStream.range(0, TOO_MANY_IDS / 2)
            .mapToObj(n -> "key-" + n)
            .filter(key -> GroupCoordinators.dataGroupOf(key, 3) == 1)
            .toList();
    IntFunction<Api.Response> commit =
        n -> post("/transaction", transaction, "Idempotency-Key", keysOfOneCoordinator.get(n));

    Api.Response rejection = repeatUntilRejected(keysOfOneCoordinator.size(), commit);

    assertThat(commit.apply(0).json().path("repeated").asBoolean()).isTrue();
    assertThat(rejection.json().get("may_be_appended").asBoolean()).isFalse();
    assertThat(rejection.problem(429, "too_many_ids").get("detail").asString())
        .contains("idempotency_keys", "ottla feature upgrade");
    post("/transaction", transaction).ok(201);
    api.send("PATCH", "/topic/t", "{\"min_id_window_ms\":120000}").ok(200);
    commit.apply(keysOfOneCoordinator.size() - 1).ok(201);
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void raisingTheLevelKeepsIdsAndKeysAndEndsTheLimit() {
    createTopic("t", 1, DAY_MS);
    post("/topic", "{'name':'other'}").ok(201);
    String transaction = "{'events':[{'topic':'other','value':1}]}";
    post("/transaction", transaction, "Idempotency-Key", "before").ok(201);
    fill().problem(429, "too_many_ids");

    server.deployment().raiseFeatureLevel(FeatureLevel.V2_0);

    publish("t", batch("after", TOO_MANY_IDS)).ok(201);
    assertThat(publish("t", batch("large-0", 1_000)).ok(201).get("events"))
        .allMatch(event -> event.path("repeated").asBoolean());
    assertThat(
            post("/transaction", transaction, "Idempotency-Key", "before").ok(201).has("repeated"))
        .isTrue();
  }

  /** Publishes new ids to topic {@code t}, and returns the first rejection. */
  private static Api.Response fill() {
    repeatUntilRejected(TOO_MANY_IDS / 1_000, n -> publish("t", batch("large-" + n, 1_000)));
    return repeatUntilRejected(100, n -> publish("t", batch("small-" + n, 50)));
  }

  /** Returns the first response that is not a success, or else the last. */
  private static Api.Response repeatUntilRejected(int maxCount, IntFunction<Api.Response> request) {
    Api.Response response = request.apply(0);
    for (int n = 1; n < maxCount && response.status() < 300; n++) {
      response = request.apply(n);
    }
    return response;
  }

  private static String batch(String prefix, int count) {
    return IntStream.range(0, count)
        .mapToObj(n -> "{'id':'%s-%d','value':0}".formatted(prefix, n))
        .collect(Collectors.joining(",", "{'events':[", "]}"));
  }

  private static Api.Response upload(int lines) {
    return post(
        "/events?topic=t&lines=value",
        "0\n".repeat(lines),
        "Content-Type",
        "application/x-ndjson",
        "Idempotency-Key",
        "file");
  }

  private static void createTopic(String name, int partitions, long minWindowMs) {
    post(
            "/topic",
            "{'name':'%s','partitions':%d,'min_id_window_ms':%d}"
                .formatted(name, partitions, minWindowMs))
        .ok(201);
  }

  private static Api.Response publish(String topic, String body) {
    return post("/events?topic=" + topic, body);
  }

  private static Api.Response post(String path, String body, String... headers) {
    return api.post(path, body.replace('\'', '"').getBytes(UTF_8), headers);
  }
}
