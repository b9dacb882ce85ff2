package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.api.Api.Response;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests request and response formats, field aliases, and the hints in error messages. */
class FormatsTest {
  private static final String NDJSON = "application/x-ndjson";

  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @BeforeAll
  static void createTopics() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    for (String topic : List.of("t", "source", "copy", "same")) {
      api.post("/topic", "{\"name\":\"" + topic + "\"}").ok(201);
    }
  }

  private static Response postNdjson(String query, String body) {
    return api.post("/events?" + query, body.getBytes(UTF_8), "Content-Type", NDJSON);
  }

  @Test
  void boundedReadIsIncompleteIfItsCursorsEndThePage() {
    api.post("/topic", "{\"name\":\"bounded\",\"partitions\":100}").ok(201);
    postNdjson("topic=bounded", "{\"value\":1}\n".repeat(30)).ok(201);
    String read = "/events?partition=all&topic=bounded&until=2100-01-01&max_bytes=3000";

    JsonNode page = api.get(read + "&cursors=true").ok(200);

    assertThat(api.get(read).ok(200).has("scan_limit_reached")).isFalse();
    assertThat(page.get("events").size()).isLessThan(30);
    assertThat(page.path("scan_limit_reached").asBoolean(false)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"3, 1048576, 30", "100, 2000, 1"})
  void readContinuesAfterTheCursorOfEachEvent(int partitions, int maxBytes, int minPageSize) {
    String topic = "cursors-" + partitions;
    api.post("/topic", "{\"name\":\"%s\",\"partitions\":%d}".formatted(topic, partitions)).ok(201);
    String lines =
        IntStream.range(0, 30)
            .mapToObj("{\"key\":\"k%1$d\",\"value\":%1$d}\n"::formatted)
            .collect(joining());
    postNdjson("topic=" + topic, lines).ok(201);
    String read = "/events?partition=all&topic=" + topic;

    Response response = api.get(read + "&cursors=true&max_bytes=" + maxBytes);

    JsonNode page = response.ok(200);
    assertThat(page.get("events").size()).isGreaterThanOrEqualTo(minPageSize);
    assertThat(
            page.get("events").findValuesAsString("cursor").stream().mapToInt(String::length).sum())
        .isLessThan(maxBytes);
    List<String> remaining = new ArrayList<>(uids(read));
    for (JsonNode event : page.get("events")) {
      assertThat(remaining.remove(event.get("uid").asString())).isTrue();
      assertThat(uids(read + "&cursor=" + event.get("cursor").asString()))
          .containsExactlyInAnyOrderElementsOf(remaining);
    }
    assertThat(uids(read + "&cursor=" + page.get("cursor").asString()))
        .containsExactlyInAnyOrderElementsOf(remaining);
  }

  @ParameterizedTest
  @CsvSource({"lines, 1100000", "lines, 9000000", "items, 1100000"})
  void uploadSkipsOnlyItsInvalidEvents(String mode, int largeBytes) {
    String topic = "skip-" + mode + largeBytes;
    api.post("/topic", "{\"name\":\"" + topic + "\",\"partitions\":1}").ok(201);
    String large = '"' + "x".repeat(largeBytes) + '"';
    List<String> values = List.of("1", large, "2", "\"\u00ff\"", "3", large);
    boolean isArray = mode.equals("items");
    byte[] body = (isArray ? values.toString() : String.join("\n", values)).getBytes(ISO_8859_1);
    String target = "/events?%s=value&topic=%s".formatted(mode, topic);
    String type = isArray ? "application/json" : NDJSON;

    JsonNode result = api.post(target + "&on_error=skip", body, "Content-Type", type).ok(201);

    assertThat(result.get("count").asInt()).isEqualTo(3);
    assertThat(result.get("skipped_count").asInt()).isEqualTo(3);
    assertThat(result.at("/first_skipped/code").asString()).isEqualTo("record_too_large");
    assertThat(result.get("first_skipped").get(isArray ? "index" : "line").asInt())
        .isEqualTo(isArray ? 1 : 2);
    assertThat(api.get("/events?partition=0&topic=" + topic).ok(200).findValues("value"))
        .hasToString("[1, 2, 3]");
    assertThat(api.get("/metrics").text())
        .containsPattern("ottla_topic_skipped_events_total.*\"" + topic + "\"} 3");
    api.post(target, body, "Content-Type", type).problem(413, "record_too_large");
  }

  @Test
  void uploadWithoutAnyValidLineFails() {
    postNdjson("topic=t&lines=value&on_error=skip&partition=9", "1\n2\n")
        .problem(422, "partition_out_of_range");
  }

  @Test
  void uploadFailsAfterAThousandSkippedLines() {
    JsonNode problem =
        postNdjson("topic=t&lines=value&on_error=skip", "x\n".repeat(1_001))
            .problem(400, "invalid_request");

    assertThat(problem.get("line").asInt()).isEqualTo(1_001);
    assertThat(problem.get("skipped_count").asInt()).isEqualTo(1_000);
  }

  private static List<String> uids(String target) {
    return api.get(target).ok(200).get("events").findValuesAsString("uid");
  }

  private static String read(String topic, int partition) {
    return api.getAs(NDJSON, "/events?text=true&topic=" + topic + "&partition=" + partition).text();
  }

  @Test
  void ndjsonDumpCanBeRepublished() {
    String events =
        """
        {"partition":2,"key":"k","value":{"a":[1, 2]},"timestamp":5,"headers":{"h":"x"}}
        {"partition":2,"value_text":"plain \\"text\\"\\n"}
        {"partition":2,"key_base64":"/w==","value_base64":"/w==","header_list":[{"name":"a","value":null}]}
        {"partition":2,"key":"k"}
        """;
    postNdjson("topic=source", events).ok(201);
    String dump =
        api.getAs(NDJSON, "/events?topic=source&partition=2&cursors=true").text()
            + read("source", 2);

    JsonNode byKey = postNdjson("topic=copy&lines=dump", dump).ok(201);
    JsonNode samePartition = postNdjson("topic=same&lines=dump&partition=same", dump).ok(201);

    assertThat(byKey.get("count").asInt()).isEqualTo(8);
    assertThat(samePartition.get("partitions").propertyNames()).containsExactly("2");
    assertThat(read("same", 2).replaceAll("\"(offset|timestamp|uid)\":[^,}]+", ""))
        .isEqualTo(
            (read("source", 2) + read("source", 2))
                .replace("\"source\"", "\"same\"")
                .replaceAll("\"(offset|timestamp|uid)\":[^,}]+", ""));
    assertThat(read("same", 2)).contains("\"timestamp\":5,", "\"value_text\":\"plain");
    assertThat(postNdjson("topic=copy&lines=dump", "{\"error\":{}}\n").invalid("error").get("line"))
        .isNotNull();
  }

  @Test
  void acceptsLineWithoutKeyOnlyWithKeyMissingOption() {
    String body = "{\"k\":\"a\"}\n{\"x\":1}\n{\"k\":null}\n{\"k\":true}\n";

    JsonNode problem = postNdjson("topic=t&lines=value&key=/k", body).invalid("key");
    JsonNode accepted = postNdjson("topic=t&lines=value&key=/k&key_missing=null", body).ok(201);

    assertThat(problem.get("line").asInt()).isEqualTo(2);
    assertThat(problem.get("detail").asString()).contains("key_missing=null");
    assertThat(accepted.get("count").asInt()).isEqualTo(4);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "application/json         | lines=value      | lines       | application/x-ndjson",
        "application/json         | key=a            | key         | lines=value",
        "application/json         | key_missing=null | key_missing | lines=value",
        "application/json         | timestamp=1      | timestamp   | application/octet-stream",
        "application/x-ndjson     | results=events   | results     | JSON body",
        "application/x-ndjson     | items=value      | items       | application/json",
        "application/x-ndjson     | key_base64=aa    | key_base64  | application/octet-stream",
        "application/octet-stream | lines=value      | lines       | application/x-ndjson",
        "application/octet-stream | items=value      | items       | application/json",
        "application/octet-stream | headers=a        | headers     | Ottla-Header-",
        "application/octet-stream | partiton=1 | partiton | Allowed fields: cluster, delay_ms"
      })
  void errorForInapplicableParameterExplainsWhereItApplies(
      String contentType, String parameter, String field, String expectedHint) {
    Response response =
        api.post(
            "/events?topic=t&" + parameter,
            "{\"value\":1}".getBytes(UTF_8),
            "Content-Type",
            contentType);

    assertThat(response.invalid(field).get("detail").asString()).contains(expectedHint);
    assertThat(response.json().get("may_be_appended").asBoolean()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"retention_hours    | 24", "retention_ms       | 86400000"})
  void acceptsRetentionFieldAliases(String name, String value) {
    String topic = name.replace('_', '-');
    JsonNode created =
        api.post("/topic", "{\"name\":\"" + topic + "\",\"" + name + "\":" + value + "}").ok(201);
    JsonNode altered = api.send("PATCH", "/topic/" + topic, "{\"" + name + "\":-1}").ok(200);

    assertThat(created.get("retention_ms").asLong()).isEqualTo(86_400_000);
    assertThat(altered.get("retention_ms").asLong()).isEqualTo(-1);
  }

  @Test
  void rejectsInvalidRetention() {
    api.post("/topic", "{\"name\":\"x\",\"retention_ms\":0.5}").invalid("retention_ms");
    api.post("/topic", "{\"name\":\"x\",\"retention_hours\":1e-9}").invalid("retention_hours");
    api.post("/topic", "{\"name\":\"x\",\"retention_hours\":1,\"retention_ms\":1}")
        .invalid("retention_ms");
    api.post("/topic", "{\"name\":\"x\",\"retention_policies\":1}").invalid("retention_policies");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"both1 | compact,delete", "both2 | delete,compact"})
  void acceptsCompactAndDeletePolicyInEitherOrder(String name, String policy) {
    JsonNode created =
        api.post("/topic", "{\"name\":\"" + name + "\",\"cleanup_policy\":\"" + policy + "\"}")
            .ok(201);

    assertThat(created.get("cleanup_policy").asString()).isEqualTo("compact,delete");
    api.post("/events", "{\"topic\":\"" + name + "\",\"value\":1}").problem(422, "key_required");
  }

  @Test
  void filtersProducersByName() {
    JsonNode first = api.post("/producer", "{\"name\":\"shop\"}").ok(201);
    JsonNode second = api.post("/producer", "{\"name\":\"shop\"}").ok(201);
    api.post("/producer", "{\"name\":\"other\"}").ok(201);

    JsonNode producers = api.get("/producer?name=shop").ok(200).get("producers");

    assertThat(producers).hasSize(2);
    assertThat(producers.get(0).get("producer_id")).isEqualTo(second.get("producer_id"));
    assertThat(producers.get(1).get("producer_id")).isEqualTo(first.get("producer_id"));
    assertThat(api.get("/producer?limit=1").ok(200).get("producers")).hasSize(1);
  }

  @Test
  void servesLandingPageAndFavicon() {
    Response text = api.get("/");
    Response icon = api.get("/favicon.ico");

    assertThat(text.contentType()).startsWith("text/plain");
    assertThat(text.text()).contains("Ottla", "Clusters: c1.", "/health/ready").endsWith("\n");
    assertThat(icon.status()).isEqualTo(200);
    assertThat(icon.contentType()).isEqualTo("image/svg+xml");
  }

  @Test
  void jsonResponsesEndWithNewline() {
    assertThat(api.get("/health/live").text()).endsWith("}\n");
    assertThat(api.get("/nowhere").text()).endsWith("}\n");
  }

  @Test
  void acceptsUnpairedSurrogatesInValueButNotInKeyOrHeaders() {
    api.post("/topic", "{\"name\":\"halves\",\"partitions\":1}").ok(201);
    String value = "{\"\\ud800\":0,\"a\\\\ud800\":{\"\\uDC00\\ud83d\\ude00\\ud83d\" :\"\\ud800\"}}";
    // Pad the value beyond the parser's buffer size.
    value = "[\"" + "x".repeat(20_000) + "\"," + value + ",1]";
    String simple = "\"value\":" + value + "}";
    String full = "\"timestamp\":5,\"headers\":{\"\\ufffd\\ud83d\\ude00\":\"x\"}," + simple;

    postNdjson("topic=halves&lines=value", value).ok(201);
    for (String event : List.of(simple, full)) {
      postNdjson("topic=halves", "{" + event).ok(201);
      api.post("/events", "{\"topic\":\"halves\"," + event).ok(201);
    }

    JsonNode events = api.get("/events?topic=halves&partition=0&text=true").ok(200).get("events");
    assertThat(events.findValuesAsString("value_text")).hasSize(5).containsOnly(value);
    assertThat(events.get(4).get("headers").propertyNames()).containsExactly("\ufffd\ud83d\ude00");
    postNdjson("topic=halves", "{\"headers\":{\"\\ud800\":\"x\"},\"value\":1}").invalid("headers");
    postNdjson("topic=halves", "{\"key\":\"\\ud800\",\"timestamp\":5," + simple).invalid("key");
  }

  @Test
  void compressesLargeResponseIfClientAcceptsGzip() throws IOException, InterruptedException {
    api.post("/topic", "{\"name\":\"large\",\"partitions\":1}").ok(201);
    postNdjson("topic=large&lines=value", "{\"a\":1}\n".repeat(400)).ok(201);
    String events = "/events?topic=large&partition=0";

    HttpResponse<byte[]> compressed = get(events, "br;q=1.0, GZIP;q=0.5");

    assertThat(compressed.headers().firstValue("Content-Encoding")).hasValue("gzip");
    assertThat(compressed.headers().firstValue("Vary")).hasValue("Accept-Encoding");
    assertThat(new GZIPInputStream(new ByteArrayInputStream(compressed.body())).readAllBytes())
        .isEqualTo(api.get(events).text().getBytes(UTF_8))
        .hasSizeGreaterThan(5 * compressed.body().length);
    assertThat(get("/metrics", "gzip").headers().firstValue("Content-Encoding")).hasValue("gzip");
    for (String acceptEncoding : List.of("identity", "br", "gzip;q=0", "gzip; q=0.0, *")) {
      assertThat(get(events, acceptEncoding).headers().firstValue("Content-Encoding"))
          .as(acceptEncoding)
          .isEmpty();
    }
    assertThat(get("/health/live", "gzip").headers().firstValue("Content-Encoding")).isEmpty();
    assertThat(send(events, "Accept-Encoding", "gzip").headers().firstValue("Content-Encoding"))
        .as("for a client on this machine")
        .isEmpty();
  }

  private static HttpResponse<byte[]> get(String path, String acceptEncoding)
      throws IOException, InterruptedException {
    return send(path, "Accept-Encoding", acceptEncoding, "X-Forwarded-For", "192.0.2.1");
  }

  private static HttpResponse<byte[]> send(String path, String... headers)
      throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(server.url().resolve(path)).headers(headers).build(),
          BodyHandlers.ofByteArray());
    }
  }
}
