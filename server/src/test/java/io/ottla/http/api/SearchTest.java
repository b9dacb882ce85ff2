package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** End-to-end tests of {@code GET /search} against a real deployment. */
class SearchTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();

  @BeforeAll
  static void publishEvents() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    api.post("/topic", "{\"name\":\"liked\"}").ok(201);
    api.post("/topic", "{\"name\":\"empty\"}").ok(201);
    publish("{\"key\":\"u1\",\"value\":{\"user\":\"Ann\",\"age\":41},\"timestamp\":1000}");
    publish(
        "{\"key\":\"u2\",\"value\":{\"user\":\"Jörg\",\"city\":\"K\\u00f6ln\",\"tags\":[1,"
            + " {\"a\":\"b c\"}]},\"headers\":{\"trace\":\"7\",\"a:b\":\"c\"},\"timestamp\":2000}");
    publish("{\"key\":\"u1\",\"value_base64\":\"AP9CaW5hcnk=\",\"timestamp\":3000}");
    publish("{\"key\":\"u3\",\"timestamp\":4000}");
    publish("{\"partition\":2,\"key\":\"u1\",\"value\":\"41\",\"timestamp\":5000}");
    publish("{\"value\":\"" + "x".repeat(1_000_000) + "needle\",\"timestamp\":6000}");
  }

  private static void publish(String event) {
    api.post("/events", "{\"topic\":\"liked\",\"events\":[" + event + "]}").ok(201);
  }

  private static String urlEncode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  /** Follows the cursor through all result pages and returns the events' timestamps in seconds. */
  private static List<Integer> search(String parameters) {
    List<Integer> seconds = new ArrayList<>();
    String cursor = "";
    do {
      JsonNode response = api.get("/search?topic=liked" + parameters + cursor).ok(200);
      for (JsonNode event : response.get("events")) {
        seconds.add(event.get("timestamp").asInt() / 1000);
      }
      cursor =
          response.hasNonNull("next_cursor")
              ? "&cursor=" + response.get("next_cursor").asString()
              : "";
    } while (!cursor.isEmpty());
    return seconds;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      nullValues = "-",
      value = {
        "-       | -                | 6 5 4 3 2 1",
        "key     | u1               | 5 3 1",
        "key     | u                | -",
        "text    | needle           | 6",
        "text    | Jörg             | 2",
        "text    | Binary           | 3",
        "header  | trace            | 2",
        "header  | trace:7          | 2",
        "header  | trace:8          | -",
        "header  | a:b              | 2",
        "header  | a:b:c            | 2",
        "header  | a                | -",
        "filter  | has(value.user)  | 2 1",
        "filter  | value.user == \"Jörg\" | 2",
        "filter  | value.city == \"Köln\" | 2",
        "filter  | value.age == 41  | 1",
        "filter  | value.age == 42  | -",
        "filter  | value.tags[1].a == \"b c\" | 2",
        "since   | 4000             | 6 5 4",
        "until   | 2000             | 2 1",
        "until   | 1970-01-01T00:00:03Z | 3 2 1",
        "text  | ann           |",
        "text  | ann&loose=true | 1",
        "text  | \"USER\": \"ann&loose=true | 1",
        "text  | [1,{&loose=true | 2",
        "text  | JÖRG&loose=true | 2",
        "text  | KÖLN&loose=true | 2",
        "text  | anne&loose=true |",
        "limit | 1             | 6 5 4 3 2 1",
        "partition | 2&key=u1&since=5000 | 5",
      })
  void returnsMatchingEventsNewestFirst(String parameter, String value, String seconds) {
    String query =
        parameter == null
            ? ""
            : "&" + parameter + "=" + urlEncode(value).replace("%26", "&").replace("%3D", "=");

    List<Integer> found = search(query);

    assertThat(found)
        .isEqualTo(
            seconds == null
                ? List.of()
                : List.of(seconds.split(" ")).stream().map(Integer::valueOf).toList());
  }

  /** With four or more processors, helpers evaluate a part of these events. */
  @Test
  void aLongScanFindsEveryMatchAndCountsEveryError() {
    api.post("/topic", "{\"name\":\"long\",\"partitions\":1}").ok(201);
    String values =
        IntStream.range(0, 50_000)
            .mapToObj(n -> "{\"n\":" + (n % 5_000 == 1 ? "\"text\"" : n % 1_000) + "}")
            .collect(Collectors.joining(",", "[", "]"));
    api.post("/events?topic=long&items=value", values).ok(201);
    String query = "topic=long&filter=" + urlEncode("value.n > 998");
    List<Integer> matches = IntStream.range(0, 50).mapToObj(n -> 1_000 * n + 999).toList();

    for (String route : List.of("/search?", "/events?partition=all&")) {
      List<Integer> offsets = new ArrayList<>();
      int errors = 0;
      String cursor = "";
      do {
        JsonNode page = api.get(route + query + cursor).ok(200);
        page.get("events").forEach(event -> offsets.add(event.get("offset").asInt()));
        errors += page.path("filter_errors").asInt(0);
        JsonNode next =
            page.path(page.path("scan_limit_reached").asBoolean(false) ? "cursor" : "next_cursor");
        cursor = next.isString() ? "&cursor=" + next.asString() : "";
      } while (!cursor.isEmpty());

      assertThat(offsets).containsExactlyInAnyOrderElementsOf(matches);
      assertThat(errors).isEqualTo(10);
    }
  }

  @Test
  void pageEndsAtMaxEvents() {
    api.post("/topic", "{\"name\":\"paged\",\"partitions\":1}").ok(201);
    api.post("/events?topic=paged&items=value", "[1,2,3]").ok(201);

    JsonNode page = api.get("/search?topic=paged&limit=2").ok(200);

    assertThat(page.findValuesAsString("value")).containsExactly("3", "2");
    assertThat(page.hasNonNull("next_cursor")).isTrue();
  }

  @Test
  void reportsScannedAndRemainingEvents() {
    JsonNode first = api.get("/search?topic=liked&limit=2").ok(200);
    JsonNode empty = api.get("/search?topic=empty").ok(200);

    assertThat(first.get("scanned_events").asInt() + first.get("remaining_events").asInt())
        .isEqualTo(6);
    assertThat(empty.propertyNames())
        .containsExactly(
            "topic", "cluster", "events", "scanned_events", "remaining_events", "next_cursor");
    assertThat(empty.get("remaining_events").asInt()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "since=latest, since",
    "until=yesterday, until",
    "since=2000&until=1000, since",
    "equals=1, equals",
    "pointer=/user, pointer",
    "limit=0, limit",
    "limit=1001, limit",
    "cursor=abc, cursor",
    "cursor=, cursor",
    "offset=1, offset",
    "partition=x, partition",
  })
  void reportsInvalidField(String parameter, String field) {
    api.get("/search?topic=liked&" + parameter).invalid(field);
  }

  @Test
  void limitsTheLengthOfTheText() {
    assertThat(search("&text=" + "x".repeat(1024))).containsExactly(6);
    api.get("/search?topic=liked&text=" + "x".repeat(1025)).invalid("text");
  }

  @Test
  void rejectsMissingTopicOrPartition() {
    api.get("/search").invalid("topic");
    api.get("/search?topic=none").problem(404, "topic_not_found");
    api.get("/search?topic=liked&partition=3").problem(422, "partition_out_of_range");
  }

  @Test
  void cursorIsValidOnlyForOriginalSearch() {
    api.post("/topic", "{\"name\":\"again\"}").ok(201);
    api.post("/events", "{\"topic\":\"again\",\"events\":[{\"value\":1},{\"value\":2}]}").ok(201);
    String cursor = api.get("/search?topic=again&limit=1").ok(200).get("next_cursor").asString();
    byte[] tampered = Base64.getUrlDecoder().decode(cursor);
    tampered[22]++;

    api.get("/search?topic=again&key=k&cursor=" + cursor).invalid("cursor");
    api.get("/search?topic=again&partition=0&cursor=" + cursor).invalid("cursor");
    api.get("/search?topic=liked&cursor=" + cursor).problem(404, "topic_not_found");
    api.get(
            "/search?topic=again&cursor="
                + Base64.getUrlEncoder().withoutPadding().encodeToString(tampered))
        .invalid("cursor");
    api.delete("/topic/again");
    api.post("/topic", "{\"name\":\"again\"}").ok(201);
    api.get("/search?topic=again&cursor=" + cursor).problem(404, "topic_not_found");
  }

  @Test
  void findsTextThatIsEscapedInJson() {
    api.post("/topic", "{\"name\":\"escaped\"}").ok(201);
    String value = "\\u65e5\\u672C \\ud83d\\ude00 a\\/b \\\"q\\\" \\\\u00e9";
    api.post("/events", "{\"topic\":\"escaped\",\"value\":{\"text\":\"" + value + "\"}}").ok(201);
    String search = "/search?topic=escaped&text=";

    for (String text : List.of("日本", "😀", "a/b", "\"q\"", "\\u65e5")) {
      assertThat(api.get(search + urlEncode(text)).ok(200).get("events")).as(text).hasSize(1);
    }
    assertThat(api.get(search + urlEncode("é")).ok(200).get("events")).isEmpty();
  }
}
