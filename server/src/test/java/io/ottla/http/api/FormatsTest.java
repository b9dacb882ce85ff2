package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.api.Api.Answer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** The formats that people send and the names that they try, and what they are told. */
class FormatsTest {
  private static final String LINES = "application/x-ndjson";

  @RegisterExtension static final SharedDeployment served = new SharedDeployment();

  private static final Api api = served.api();

  @BeforeAll
  static void createTopics() {
    api.post("/cluster", "{\"name\":\"c1\"}").ok(201);
    for (String topic : List.of("t", "source", "copy", "same")) {
      api.post("/topic", "{\"name\":\"" + topic + "\"}").ok(201);
    }
  }

  private static Answer lines(String query, String body) {
    return api.post("/events?" + query, body.getBytes(UTF_8), "Content-Type", LINES);
  }

  private static String read(String topic, int partition) {
    return api.getAs(LINES, "/events?text=true&topic=" + topic + "&partition=" + partition).text();
  }

  @Test
  void whatWasReadCanBePublishedAgain() {
    String events =
        """
        {"partition":2,"key":"k","value":{"a":[1, 2]},"timestamp":5,"headers":{"h":"x"}}
        {"partition":2,"value_text":"plain \\"text\\"\\n"}
        {"partition":2,"key_base64":"/w==","value_base64":"/w==","header_list":[{"name":"a","value":null}]}
        {"partition":2,"key":"k"}
        """;
    lines("topic=source", events).ok(201);
    String dump =
        api.getAs(LINES, "/events?topic=source&partition=2&cursors=true").text()
            + read("source", 2);

    JsonNode byKey = lines("topic=copy&lines=dump", dump).ok(201);
    JsonNode same = lines("topic=same&lines=dump&partition=same", dump).ok(201);

    assertThat(byKey.get("count").asInt()).isEqualTo(8);
    assertThat(same.get("partitions").propertyNames()).containsExactly("2");
    assertThat(read("same", 2).replaceAll("\"(offset|timestamp)\":\\d+", ""))
        .isEqualTo(
            (read("source", 2) + read("source", 2))
                .replace("\"source\"", "\"same\"")
                .replaceAll("\"(offset|timestamp)\":\\d+", ""));
    assertThat(read("same", 2)).contains("\"timestamp\":5,", "\"value_text\":\"plain");
    assertThat(lines("topic=copy&lines=dump", "{\"error\":{}}\n").invalid("error").get("line"))
        .isNotNull();
  }

  @Test
  void aLineWithoutItsKeyMayBeTaken() {
    String body = "{\"k\":\"a\"}\n{\"x\":1}\n{\"k\":null}\n{\"k\":true}\n";

    JsonNode refused = lines("topic=t&lines=value&key=/k", body).invalid("key");
    JsonNode taken = lines("topic=t&lines=value&key=/k&key_missing=null", body).ok(201);

    assertThat(refused.get("line").asInt()).isEqualTo(2);
    assertThat(refused.get("detail").asString()).contains("key_missing=null");
    assertThat(taken.get("count").asInt()).isEqualTo(4);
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
        "application/octet-stream | partiton=1       | partiton    | Known here: cluster, delay_ms"
      })
  void aParameterOfAnotherBodySaysWhichOne(
      String type, String parameter, String field, String says) {
    Answer answer =
        api.post(
            "/events?topic=t&" + parameter, "{\"value\":1}".getBytes(UTF_8), "Content-Type", type);

    assertThat(answer.invalid(field).get("detail").asString()).contains(says);
    assertThat(answer.json().get("appended").asBoolean()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "retention_policies | 24",
        "retention_hours    | 24",
        "retention_ms       | 86400000"
      })
  void retentionHasTheNamesThatPeopleTry(String name, String value) {
    String topic = name.replace('_', '-');
    JsonNode made =
        api.post("/topic", "{\"name\":\"" + topic + "\",\"" + name + "\":" + value + "}").ok(201);
    JsonNode altered = api.send("PATCH", "/topic/" + topic, "{\"" + name + "\":-1}").ok(200);

    assertThat(made.get("retention_policies").asInt()).isEqualTo(24);
    assertThat(made.get("retention_hours").asInt()).isEqualTo(24);
    assertThat(made.get("retention_ms").asInt()).isEqualTo(86_400_000);
    assertThat(altered.get("retention_ms").asInt()).isEqualTo(-1);
  }

  @Test
  void refusesRetentionsThatSayNothingOrTwoThings() {
    api.post("/topic", "{\"name\":\"x\",\"retention_ms\":0.5}").invalid("retention_ms");
    api.post("/topic", "{\"name\":\"x\",\"retention_hours\":1e-9}").invalid("retention_hours");
    api.post("/topic", "{\"name\":\"x\",\"retention_hours\":1,\"retention_policies\":1}")
        .invalid("retention_policies");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"both1 | compact,delete", "both2 | delete,compact"})
  void aTopicCanBeCompactedAndForgetful(String name, String policy) {
    JsonNode made =
        api.post("/topic", "{\"name\":\"" + name + "\",\"cleanup_policy\":\"" + policy + "\"}")
            .ok(201);

    assertThat(made.get("cleanup_policy").asString()).isEqualTo("compact,delete");
    api.post("/events", "{\"topic\":\"" + name + "\",\"value\":1}").problem(422, "key_required");
  }

  @Test
  void producersAreListedByTheirNames() {
    JsonNode first = api.post("/producer", "{\"name\":\"shop\"}").ok(201);
    JsonNode second = api.post("/producer", "{\"name\":\"shop\"}").ok(201);
    api.post("/producer", "{\"name\":\"other\"}").ok(201);

    JsonNode listed = api.get("/producer?name=shop").ok(200).get("producers");

    assertThat(listed).hasSize(2);
    assertThat(listed.get(0).get("producer_id")).isEqualTo(second.get("producer_id"));
    assertThat(listed.get(1).get("producer_id")).isEqualTo(first.get("producer_id"));
    assertThat(api.get("/producer?max_producers=1").ok(200).get("producers")).hasSize(1);
  }

  @Test
  void theServerSaysWhatItIs() {
    Answer text = api.get("/");
    Answer icon = api.get("/favicon.ico");

    assertThat(text.contentType()).startsWith("text/plain");
    assertThat(text.text()).contains("Ottla", "It serves c1.", "/health/ready").endsWith("\n");
    assertThat(icon.status()).isEqualTo(200);
    assertThat(icon.contentType()).isEqualTo("image/png");
  }

  @Test
  void everyDocumentEndsItsLine() {
    assertThat(api.get("/health/live").text()).endsWith("}\n");
    assertThat(api.get("/nowhere").text()).endsWith("}\n");
  }

  @Test
  void halfASurrogatePairIsTakenInANameAsInAString() {
    api.post("/topic", "{\"name\":\"halves\",\"partitions\":1}").ok(201);
    String value = "{\"\\ud800\":0,\"a\\\\ud800\":{\"\\uDC00\\ud83d\\ude00\\ud83d\" :\"\\ud800\"}}";
    value = "[\"" + "x".repeat(20_000) + "\"," + value + ",1]"; // beyond the parser's buffer
    String simple = "\"value\":" + value + "}";
    String full = "\"timestamp\":5,\"headers\":{\"\\ufffd\\ud83d\\ude00\":\"x\"}," + simple;

    lines("topic=halves&lines=value", value).ok(201);
    for (String event : List.of(simple, full)) {
      lines("topic=halves", "{" + event).ok(201);
      api.post("/events", "{\"topic\":\"halves\"," + event).ok(201);
    }

    JsonNode events = api.get("/events?topic=halves&partition=0&text=true").ok(200).get("events");
    assertThat(events.findValuesAsString("value_text")).hasSize(5).containsOnly(value);
    assertThat(events.get(4).get("headers").propertyNames()).containsExactly("\ufffd\ud83d\ude00");
    lines("topic=halves", "{\"headers\":{\"\\ud800\":\"x\"},\"value\":1}").invalid("headers");
    lines("topic=halves", "{\"key\":\"\\ud800\",\"timestamp\":5," + simple).invalid("key");
  }

  @Test
  void aLargeAnswerIsCompressedForWhoAsks() throws IOException, InterruptedException {
    api.post("/topic", "{\"name\":\"large\",\"partitions\":1}").ok(201);
    lines("topic=large&lines=value", "{\"a\":1}\n".repeat(400)).ok(201);
    String events = "/events?topic=large&partition=0";

    HttpResponse<byte[]> zipped = get(events, "br;q=1.0, GZIP;q=0.5");

    assertThat(zipped.headers().firstValue("Content-Encoding")).hasValue("gzip");
    assertThat(zipped.headers().firstValue("Vary")).hasValue("Accept-Encoding");
    assertThat(new GZIPInputStream(new ByteArrayInputStream(zipped.body())).readAllBytes())
        .isEqualTo(api.get(events).text().getBytes(UTF_8))
        .hasSizeGreaterThan(5 * zipped.body().length);
    assertThat(get("/metrics", "gzip").headers().firstValue("Content-Encoding")).hasValue("gzip");
    for (String other : List.of("identity", "br", "gzip;q=0", "gzip; q=0.0, *")) {
      assertThat(get(events, other).headers().firstValue("Content-Encoding")).as(other).isEmpty();
    }
    assertThat(get("/health/live", "gzip").headers().firstValue("Content-Encoding")).isEmpty();
  }

  private static HttpResponse<byte[]> get(String path, String acceptEncoding)
      throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(served.url().resolve(path))
              .header("Accept-Encoding", acceptEncoding)
              .build(),
          BodyHandlers.ofByteArray());
    }
  }
}
