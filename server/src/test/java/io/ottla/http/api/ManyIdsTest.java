package io.ottla.http.api;

import static io.ottla.platform.memory.TestBudgets.withBrokers;
import static io.ottla.platform.memory.TestBudgets.withStateBytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.memory.MemoryBudget;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.IdWindow;
import io.ottla.storage.ids.IdRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests ids and idempotency keys on a server with the smallest memory, whose limits on state would
 * hold about 2,200 and 1,100 of them. JSON literals use single quotes in place of double quotes.
 */
@Tag("merge")
class ManyIdsTest {
  private static final MemoryBudget MEMORY =
      withStateBytes(withBrokers(MemoryBudget.ofHeap(1L << 30), 1), 2_100_000);

  private static final int IDS = 20_000;
  private static final int KEYS = 3_000;
  private static final long WEEK_MS = 7 * 86_400_000L;
  private static final String SECRET = "a-secret-that-is-long-enough-0123456789";

  @TempDir private static Path directory;
  private static EmbeddedDeployment server;
  private static Api api;

  @BeforeAll
  static void start() throws IOException {
    var settings = EmbeddedDeployment.settings(EmbeddedDeployment.RETENTION_INTERVAL);
    server = EmbeddedDeployment.open(directory, settings.withMemory(MEMORY));
    api = new Api(server::port);
    post("/cluster", "{'name':'c1','num_brokers':1}").ok(201);
    await().until(() -> limitBytes("event_ids") < IDS / 5 * IdWindow.HEAP_BYTES_PER_ID);
    assertThat(limitBytes("idempotency_keys")).isLessThan(KEYS / 2 * IdWindow.HEAP_BYTES_PER_ID);
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
  }

  @BeforeEach
  void createTopic() {
    post("/topic", "{'name':'t','partitions':1}").ok(201);
  }

  @AfterEach
  void deleteTopic() {
    assertThat(api.delete("/topic/t").status()).isEqualTo(204);
  }

  @ParameterizedTest
  @ValueSource(strings = {"batch", "array", "lines", "lines with a key"})
  void oneRequestHasMoreIdsThanFitInMemory(String format) {
    assertThat(publish(format).ok(201).get("id_window_ms").asLong()).isEqualTo(WEEK_MS);

    assertThat(publish(format).ok(201).get("repeated_count").asInt()).isEqualTo(IDS);
    assertThat(endOffset()).isEqualTo(IDS);
  }

  @Test
  void idOfEveryKindOfSingleEventOutlastsManyOthers() {
    String settings = "'verification':'password','secret':'" + SECRET + "','id_from':'/id'";
    post("/incoming-webhook", "{'name':'in','topic':'t'," + settings + "}").ok(201);
    publishEveryKind("old");

    publish("batch").ok(201);
    publishEveryKind("new");
    publishEveryKind("old");

    assertThat(endOffset()).isEqualTo(IDS + 2 * 5);
    assertThat(api.delete("/incoming-webhook/in").status()).isEqualTo(204);
  }

  @Test
  void oldestKeysOfTransactionsAreRecognized() {
    String transaction = "{'events':[{'topic':'t','value':1}]}";
    IntFunction<JsonNode> commit =
        n -> post("/transaction", transaction, "Idempotency-Key", "key-" + n).ok(201);

    List<JsonNode> results =
        IntStream.range(0, KEYS)
            .boxed()
            .gather(Gatherers.mapConcurrent(32, commit::apply))
            .toList();

    assertThat(results).noneMatch(result -> result.has("repeated"));
    assertThat(IntStream.range(0, 32).mapToObj(commit)).allMatch(retry -> retry.has("repeated"));
    assertThat(endOffset()).isEqualTo(KEYS);
    JsonNode checked = api.get("/cluster/c1/check?timeout_ms=30000").ok(200).get("partitions");
    assertThat(checked.valueStream())
        .filteredOn(log -> log.get("topic").asString().equals("__idempotency_keys"))
        .singleElement()
        .matches(log -> log.get("compared_bytes").asLong() > 0);
  }

  @Test
  void idIsFoundAfterMoreExpansionsThanATopicRecords() {
    String batch = join(200, "{'id':'%d','value':0}", ",", "[", "]");
    post("/events?topic=t", batch).ok(201);

    for (int added = 1; added <= 2 * Topic.MAX_EXPANSIONS; added++) {
      api.send("PATCH", "/topic/t", "{\"partitions\":" + (1 + added) + "}").ok(200);
    }

    assertThat(post("/events?topic=t", batch).ok(201).get("repeated_count").asInt()).isEqualTo(200);
  }

  @Test
  void diskSpaceOfIdsIsShownWithTheTopic() {
    publish("batch").ok(201);
    long recordBytes = (long) IDS * IdRecord.BYTES;

    JsonNode topic = api.get("/topic/t").ok(200);
    JsonNode replica = topic.at("/partition_details/0/replica_details/0");
    long eventBytes = replica.get("size_bytes").asLong();

    assertThat(topic.get("id_bytes").asLong()).isBetween(recordBytes, 64L * IDS);
    assertThat(replica.get("id_bytes")).isEqualTo(topic.get("id_bytes"));
    assertThat(
            named("t", api.get("/topic?view=summary").ok(200).get("topics"))
                .get("id_bytes")
                .asLong())
        .isBetween(recordBytes, 64L * IDS);
    assertThat(
            named("t", api.get("/disks").ok(200).findValue("largest_topics"))
                .get("size_bytes")
                .asLong())
        .isGreaterThanOrEqualTo(eventBytes + recordBytes);
    assertThat(api.get("/metrics").text().lines())
        .filteredOn(line -> line.matches("ottla_topic_disk_bytes.*topic=\"t\".*"))
        .singleElement()
        .extracting(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .matches(bytes -> bytes >= eventBytes + recordBytes);
  }

  @Test
  void checkOfTheReplicasFindsCorruptIds() throws IOException {
    post("/events?topic=t", join(200, "{'id':'%d','value':0}", ",", "[", "]")).ok(201);
    String file = "topics/t-0.ids/00000000000000000000.log";
    Files.write(directory.resolve("c1/broker-1/" + file), new byte[100], StandardOpenOption.WRITE);

    for (String query : List.of("topic=t", "topic=t&cursor=t/0/0/ids")) {
      JsonNode check = api.get("/cluster/c1/check?" + query).ok(200);

      assertThat(check.get("equal").asBoolean()).isFalse();
      assertThat(check.get("partitions")).hasSize(1);
      JsonNode damage = check.at("/partitions/0/damaged/0");
      assertThat(damage.get("file").asString()).isEqualTo(file);
      assertThat(damage.get("last_offset").asLong())
          .isLessThan(damage.get("first_offset").asLong());
    }
    MetricsPage.awaitProblem("ids_damaged", api, "c1");
  }

  private static Api.Response publish(String format) {
    String path = "/events?topic=t";
    String event = "{'id':'%d','value':0}";
    String lines = "application/x-ndjson";
    return switch (format) {
      case "batch" -> post(path, join(IDS, event, ",", "{'results':'partitions','events':[", "]}"));
      case "array" -> post(path, join(IDS, event, ",", "[", "]"));
      case "lines" -> post(path, join(IDS, event, "\n", "", ""), "Content-Type", lines);
      default ->
          post(
              path + "&lines=value",
              "0\n".repeat(IDS),
              "Content-Type",
              lines,
              "Idempotency-Key",
              "file");
    };
  }

  /** Publishes five events, whose ids have a prefix. */
  private static void publishEveryKind(String prefix) {
    String path = "/events?topic=t";
    post(path, "{'id':'%s-field','value':1}".formatted(prefix)).ok(201);
    post(path, "{'value':1}", "Idempotency-Key", prefix + "-header").ok(201);
    post(path, "{'id':'%s-job','value':1,'delay_ms':1000}".formatted(prefix)).ok(201);
    String cloudEvent = "{'specversion':'1.0','id':'%s','source':'s','type':'t'}".formatted(prefix);
    post(path, cloudEvent, "Content-Type", "application/cloudevents+json").ok(201);
    post("/ingest/in", "{'id':'%s-in'}".formatted(prefix), "Authorization", "Bearer " + SECRET)
        .ok(200);
  }

  private static String join(int count, String event, String separator, String start, String end) {
    return IntStream.range(0, count)
        .mapToObj(n -> event.replace("%d", String.valueOf(n)))
        .collect(Collectors.joining(separator, start, end));
  }

  private static JsonNode named(String name, JsonNode list) {
    return list.valueStream()
        .filter(item -> item.get("name").asString().equals(name))
        .findAny()
        .orElseThrow();
  }

  private static long endOffset() {
    return api.get("/topic/t").ok(200).at("/partition_details/0/end_offset").asLong();
  }

  private static long limitBytes(String kind) {
    return api.get("/limits")
        .ok(200)
        .get("limits")
        .valueStream()
        .filter(limit -> limit.get("kind").asString().equals(kind))
        .mapToLong(limit -> limit.at("/usage/limit").asLong())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private static Api.Response post(String path, String body, String... headers) {
    return api.post(path, body.replace('\'', '"').getBytes(UTF_8), headers);
  }
}
