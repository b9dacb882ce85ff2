package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests the {@code until} parameter. In topic {@code t}, event n has a timestamp of n seconds. */
class UntilTest {
  private static final String READ_PATH = "/events?topic=t&partition=0&";

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();

  @BeforeAll
  static void publish() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    api.post("/topic", "{\"name\":\"t\",\"partitions\":1,\"retention_ms\":-1}").ok(201);
    api.post("/topic", "{\"name\":\"reference\",\"partitions\":1}").ok(201);
    String events =
        IntStream.range(0, 10)
            .mapToObj(n -> "{\"value\":%d,\"timestamp\":%d}".formatted(n, n * 1000))
            .collect(Collectors.joining(","));
    api.post("/events", "{\"topic\":\"t\",\"events\":[" + events + "]}").ok(201);

    api.post("/topic", "{\"name\":\"mixed\",\"partitions\":2,\"retention_ms\":-1}").ok(201);
    IntStream.of(105, 99, 200, 100, 300, 199, 5).forEach(ms -> publish("mixed", 0, ms, ms));
    IntStream.of(250, 150, 50).forEach(ms -> publish("mixed", 1, ms, ms));
  }

  private static void publish(String topic, int partition, long timestampMs, Object value) {
    String event =
        "{'topic':'%s','partition':%d,'key':'k','timestamp':%d,'value':%s}"
            .formatted(topic, partition, timestampMs, value);
    api.post("/events", event.replace('\'', '"')).ok(201);
  }

  /** Reads up to the first page that has no events and has not ended early. */
  private static List<JsonNode> readPages(String path) {
    List<JsonNode> pages = new ArrayList<>(List.of(api.get(path).ok(200)));
    while (!pages.getLast().get("events").isEmpty() || pages.getLast().has("scan_limit_reached")) {
      pages.add(api.get(path + "&cursor=" + pages.getLast().get("cursor").asString()).ok(200));
    }
    return pages;
  }

  private static List<String> valuesOf(List<JsonNode> pages) {
    return pages.stream().flatMap(page -> page.findValuesAsString("value").stream()).toList();
  }

  private static List<String> readLines(String path) {
    return api.getAs("application/x-ndjson", path)
        .text()
        .lines()
        .filter(line -> !line.isEmpty())
        .map(line -> line.replaceAll(".*\"value\":(\\d+).*", "$1"))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "partition=0&from=100&until=200,                       105 100 199",
    "partition=0&until=200,                                105 99 100 199 5",
    "partition=0&offset=1&from=100&until=200,              100 199",
    "partition=0&from=100&until=200&filter=value%3E100,    105 199",
    "partition=all&from=100&until=200,                     105 100 199 150",
    "partition=all&until=100,                              99 5 50",
    "partition=all&from=200&until=latest,                  200 100 300 199 5 250 150 50",
    "key=k&from=100&until=200,                             105 100 199 150",
    "key=k&order=newest&from=100&until=200,                105 100 199 150",
    "key=k&order=newest&from=200&until=latest,             200 300 250",
    "key=k&order=newest&until=100,                         99 5 50"
  })
  void everyFormatSelectsByTimestampAndEnds(String query, String values) {
    String path = "/events?topic=mixed&" + query;
    String[] expected = values.split(" ");

    assertThat(valuesOf(readPages(path + "&max_events=1"))).containsExactlyInAnyOrder(expected);
    assertThat(readLines(path)).containsExactlyInAnyOrder(expected);
    assertThat(readLines(path + "&follow=true&max_events=1")).containsExactlyInAnyOrder(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"partition=0", "partition=all", "key=k"})
  void emptyRangeEndsWithoutWaiting(String source) {
    ReferencePoll reference = ReferencePoll.start(api, "reference");

    for (String range : List.of("from=6&until=7", "from=200&until=100", "until=earliest")) {
      String path = "/events?topic=mixed&wait_ms=55000&" + source + "&" + range;
      assertThat(readPages(path)).hasSize(1);
    }

    reference.assertStillWaiting();
  }

  @Test
  void onlyTheLastPageOfATopicLacksScanLimitReached() {
    String path = "/events?topic=t&partition=all&until=latest&max_events=";

    assertThat(api.get(path + 9).ok(200).has("scan_limit_reached")).isTrue();
    assertThat(api.get(path + 10).ok(200).has("scan_limit_reached")).isFalse();
  }

  @Test
  @Tag("merge")
  void readAdvancesOverMoreLaterEventsThanOneResponseScans() {
    api.post("/topic", "{\"name\":\"long\",\"partitions\":1,\"retention_ms\":-1}").ok(201);
    String large = "'" + "x".repeat(900_000) + "'";
    IntStream.range(0, 20).forEach(_ -> publish("long", 0, 300, large));
    publish("long", 0, 100, 100);

    for (String source : List.of("partition=0", "partition=all", "key=k")) {
      String path = "/events?topic=long&until=200&" + source;
      List<JsonNode> pages = readPages(path);

      assertThat(pages.getFirst().get("events")).as(source).isEmpty();
      assertThat(valuesOf(pages)).as(source).containsExactly("100");
      assertThat(readLines(path + "&follow=true")).as(source).containsExactly("100");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "from=2000&until=7000,       2,  7",
    "offset=3&until=6001,        3,  7",
    "until=1970-01-01T00:00:05Z, 0,  5",
    "until=latest,               0,  10",
    "until=2999-01-01T00:00:00Z, 0,  10",
    "offset=7&until=7000,        7,  7",
    "offset=9&until=7000,        9,  9",
    "offset=10&until=latest,     10, 10"
  })
  void readAndStreamReachTheEndWithoutWaiting(String query, int firstOffset, int endOffset) {
    var expected = IntStream.range(firstOffset, endOffset).mapToObj(Integer::toString).toList();
    ReferencePoll reference = ReferencePoll.start(api, "reference");

    JsonNode document = api.get(READ_PATH + "wait_ms=55000&" + query).ok(200);
    List<String> stream = readLines(READ_PATH + "follow=true&max_events=2&" + query);

    reference.assertStillWaiting();
    assertThat(document.findValuesAsString("value")).isEqualTo(expected);
    assertThat(document.get("next_offset").asInt()).isEqualTo(10);
    assertThat(stream).isEqualTo(expected);
  }

  @Test
  void rejectsUntilForConsumersForSseAndIfMalformed() {
    api.get("/events?topic=t&until=latest").invalid("until");
    api.getAs("text/event-stream", READ_PATH + "until=latest").invalid("until");
    api.getAs("text/event-stream", "/events?topic=t&partition=all&until=latest").invalid("until");
    api.get(READ_PATH + "offset=1&from=1&until=latest").invalid("from");
    api.get(READ_PATH + "until=soon").invalid("until");
  }
}
