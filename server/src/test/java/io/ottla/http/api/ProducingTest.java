package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.api.Api.Response;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/**
 * End-to-end tests of idempotent producers, raw byte values, NDJSON uploads and compressed bodies.
 */
class ProducingTest {
  private static final byte[] EMPTY_BODY = new byte[0];
  private static final String CONTENT_TYPE = "Content-Type";
  private static final String OCTET_STREAM = "application/octet-stream";
  private static final String NDJSON = "application/x-ndjson";

  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @BeforeAll
  static void createTopics() {
    api.post("/cluster", "{\"name\":\"c1\"}").ok(201);
    for (String topic : List.of("single", "batch", "bytes", "lines", "bad", "zipped")) {
      api.post("/topic", "{\"name\":\"" + topic + "\"}").ok(201);
    }
    api.post("/topic", "{\"name\":\"small\",\"max_record_bytes\":1000}").ok(201);
    api.post("/topic", "{\"name\":\"tables\",\"cleanup_policy\":\"compact\"}").ok(201);
  }

  private static long registerProducer() {
    return api.post("/producer", "{\"name\":\"web-1\"}").ok(201).get("producer_id").asLong();
  }

  @Test
  void retryReturnsOriginalLogAppendTime() {
    JsonNode topic =
        api.post(
                "/topic",
                "{\"name\":\"timed\",\"partitions\":1,\"timestamp_type\":\"log_append_time\"}")
            .ok(201);
    String event =
        "{\"topic\":\"timed\",\"value\":1,\"timestamp\":5,\"producer_id\":"
            + registerProducer()
            + ",\"sequence\":0}";
    long beforeMs = server.clusterTimeMs();

    JsonNode first = api.post("/events", event).ok(201);
    JsonNode retry = api.post("/events", event).ok(201);
    api.send("PATCH", "/topic/timed", "{\"timestamp_type\":\"create_time\"}").ok(200);
    JsonNode withCreateTime =
        api.post("/events", "{\"topic\":\"timed\",\"value\":2,\"timestamp\":5}").ok(201);

    assertThat(topic.get("timestamp_type").asString()).isEqualTo("log_append_time");
    assertThat(first.get("timestamp").asLong()).isBetween(beforeMs, server.clusterTimeMs());
    assertThat(retry).isEqualTo(first);
    assertThat(withCreateTime.get("timestamp").asLong()).isEqualTo(5);
    assertThat(api.get("/events?topic=timed&partition=0&offset=0").ok(200).get("events"))
        .extracting(stored -> stored.get("timestamp").asLong())
        .containsExactly(first.get("timestamp").asLong(), 5L);
  }

  private static long eventCount(String topic) {
    long count = 0;
    for (JsonNode partition : api.get("/topic/" + topic).ok(200).get("partition_details")) {
      count += partition.get("end_offset").asLong();
    }
    return count;
  }

  private static byte[] gzip(String text) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
      gzip.write(text.getBytes(UTF_8));
    }
    return out.toByteArray();
  }

  @Test
  void eachRegistrationCreatesNewProducer() {
    JsonNode first = api.post("/producer", "{\"name\":\"web-1\"}").ok(201);
    JsonNode second = api.post("/producer", "{\"name\":\"web-1\",\"cluster\":\"c1\"}").ok(201);

    assertThat(first.propertyNames()).containsExactly("producer_id", "name");
    assertThat(first.get("name").asString()).isEqualTo("web-1");
    assertThat(second.get("producer_id").asLong()).isGreaterThan(first.get("producer_id").asLong());
    api.post("/producer", "{}").invalid("name");
    api.post("/producer", "{\"name\":\"\"}").invalid("name");
    api.post("/producer", "{\"name\":\"a\",\"id\":1}").invalid("id");
    api.post("/producer", "{\"name\":\"a\",\"cluster\":\"c9\"}").problem(404, "cluster_not_found");
  }

  @Test
  void retryReturnsOriginalResponse() {
    String event =
        "{\"topic\":\"single\",\"value\":1,\"producer_id\":%d,\"sequence\":7}"
            .formatted(registerProducer());

    JsonNode first = api.post("/events", event).ok(201);
    JsonNode retry = api.post("/events", event).ok(201);

    assertThat(retry).isEqualTo(first);
    assertThat(eventCount("single")).isEqualTo(1);
    JsonNode problem =
        api.post("/events", event.replace("\"value\":1", "\"value\":2"))
            .problem(409, "sequence_reused");
    assertThat(problem.get("may_be_appended").asBoolean(true)).isFalse();
    JsonNode unknown =
        api.post(
                "/events", "{\"value\":1,\"topic\":\"single\",\"producer_id\":4711,\"sequence\":7}")
            .problem(409, "unknown_producer");
    assertThat(unknown.get("may_be_appended").asBoolean(true)).isFalse();
  }

  @Test
  void producerWithAUuidNeedsNoRegistration() {
    String uuid = UUID.randomUUID().toString();
    String events = "\"topic\":\"batch\",\"events\":[{\"value\":1},{\"value\":2}]}";
    String inBody = "{\"producer_uuid\":\"" + uuid + "\",\"sequence\":0," + events;
    long before = eventCount("batch");

    JsonNode first = api.post("/events", inBody).ok(201);
    JsonNode retry = api.post("/events?sequence=0&producer_uuid=" + uuid, "{" + events).ok(201);
    api.post("/events?sequence=0&producer_uuid=" + UUID.randomUUID(), "{" + events).ok(201);

    assertThat(retry).isEqualTo(first);
    assertThat(eventCount("batch")).isEqualTo(before + 4);
    api.post("/events?producer_uuid=" + uuid, inBody).invalid("producer_uuid");
    api.post("/events?sequence=0&producer_id=-1", "{" + events).invalid("producer_id");
    api.post("/events?producer_id=1", inBody).invalid("producer_uuid");
    api.post("/events?producer_uuid=" + uuid, "{" + events).invalid("sequence");
    for (String notRandom : List.of("web-1", new UUID(0, 0).toString())) {
      api.post("/events?sequence=0&producer_uuid=" + notRandom, "{" + events)
          .invalid("producer_uuid");
    }
  }

  @Test
  void producerHeadersAreEquivalentToFields() {
    String id = Long.toString(registerProducer());
    byte[] batch = "{\"topic\":\"batch\",\"events\":[{\"value\":1},{\"value\":2}]}".getBytes(UTF_8);
    long before = eventCount("batch");

    JsonNode first =
        api.post("/events", batch, "Producer-Id", id, "producer-sequence", "0").ok(201);
    JsonNode retry = api.post("/events?sequence=0&producer_id=" + id, batch).ok(201);

    assertThat(retry).isEqualTo(first);
    assertThat(eventCount("batch")).isEqualTo(before + 2);
    api.post("/events?sequence=0", batch, "Producer-Id", id, "Producer-Sequence", "0")
        .invalid("sequence");
    api.post(
            "/events",
            "{\"topic\":\"batch\",\"producer_id\":1,\"sequence\":1}".getBytes(UTF_8),
            "Producer-Id",
            id)
        .invalid("producer_id");
    api.post("/events", batch, "Producer-Id", id).invalid("sequence");
  }

  @Test
  void returnsBatchResultsByPartition() {
    StringBuilder batch = new StringBuilder("{\"topic\":\"batch\",\"events\":[");
    for (int i = 0; i < 9; i++) {
      batch.append(i == 0 ? "" : ",").append("{\"value\":1,\"partition\":" + i % 2 + "}");
    }
    String byEvent = batch + "]}";
    String byPartition = batch + "],\"results\":\"partitions\"}";

    JsonNode events = api.post("/events?results=events", byEvent).ok(201).get("events");
    JsonNode partitions = api.post("/events", byPartition).ok(201);

    assertThat(partitions.get("topic").asString()).isEqualTo("batch");
    assertThat(partitions.get("committed").asBoolean()).isTrue();
    assertThat(partitions.get("count").asInt()).isEqualTo(9);
    long offset = events.get(8).get("offset").asLong() + 1;
    assertThat(partitions.get("partitions").get("0").toString())
        .isEqualTo(
            "{\"first_offset\":%d,\"last_offset\":%d,\"count\":5}".formatted(offset, offset + 4));
    assertThat(partitions.get("partitions").get("1").get("count").asInt()).isEqualTo(4);
    api.post("/events?results=events", byPartition).invalid("results");
  }

  @Test
  void roundTripsRawBytes() {
    byte[] bytes = new byte[100_000];
    new Random(3).nextBytes(bytes);

    JsonNode sent =
        api.post(
                "/events?topic=bytes&partition=1&key_base64=/%2B8=&timestamp=1732",
                bytes,
                CONTENT_TYPE,
                OCTET_STREAM,
                "Ottla-Header-Trace",
                "one",
                "Ottla-Header-Trace",
                "two",
                "ottla-header-b",
                "")
            .ok(201);
    JsonNode read =
        api.get("/events?topic=bytes&partition=1&offset=" + sent.get("offset").asLong())
            .ok(200)
            .get("events")
            .get(0);

    assertThat(sent.get("timestamp").asLong()).isEqualTo(1732);
    assertThat(Base64.getDecoder().decode(read.get("value_base64").asString())).isEqualTo(bytes);
    assertThat(read.get("key_base64").asString()).isEqualTo("/+8=");
    assertThat(read.get("header_list").toString())
        .isEqualToIgnoringCase(
            "[{\"name\":\"b\",\"value\":\"\"},{\"name\":\"Trace\",\"value\":\"one\"},"
                + "{\"name\":\"Trace\",\"value\":\"two\"}]");
  }

  @Test
  void emptyBodyIsEmptyValueAndNotTombstone() {
    JsonNode sent =
        api.post("/events?topic=bytes&partition=2&key=", EMPTY_BODY, CONTENT_TYPE, OCTET_STREAM)
            .ok(201);
    JsonNode read =
        api.get("/events?topic=bytes&partition=2&offset=" + sent.get("offset").asLong())
            .ok(200)
            .get("events")
            .get(0);

    assertThat(read.get("value_base64").asString("?")).isEmpty();
    assertThat(read.get("key").asString("?")).isEmpty();
  }

  @Test
  void deduplicatesRawBytesBySequence() {
    String path = "/events?topic=bytes&producer_id=" + registerProducer() + "&sequence=3";
    byte[] bytes = {1, 2, 3};

    JsonNode first = api.post(path, bytes, CONTENT_TYPE, OCTET_STREAM).ok(201);
    JsonNode retry = api.post(path, bytes, CONTENT_TYPE, OCTET_STREAM).ok(201);

    assertThat(retry).isEqualTo(first);
    api.post(path, EMPTY_BODY, CONTENT_TYPE, OCTET_STREAM).problem(409, "sequence_reused");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "400 | topic       | /events",
        "400 | key_base64  | /events?topic=bad&key_base64=x",
        "400 | key_base64  | /events?topic=bad&key_base64=AA==&key=a",
        "400 | partition   | /events?topic=bad&partition=-1",
        "422 | partition   | /events?topic=bad&partition=3",
        "400 | timestamp   | /events?topic=bad&timestamp=now",
        "400 | sequence    | /events?topic=bad&producer_id=1",
        "400 | headers     | /events?topic=bad&headers=x",
        "422 | key         | /events?topic=tables"
      })
  void rejectsInvalidParametersForRawBytes(int status, String field, String path) {
    Response response = api.post(path, EMPTY_BODY, CONTENT_TYPE, OCTET_STREAM);

    assertThat(response.status()).as(response.text()).isEqualTo(status);
    assertThat(response.json().get("field").asString()).isEqualTo(field);
    assertThat(response.json().get("may_be_appended").asBoolean(true)).isFalse();
  }

  @Test
  void rejectsNonAsciiOrUnnamedEventHeader() throws IOException {
    for (String header : List.of("Ottla-Header-A: \u00fc", "Ottla-Header-: a")) {
      String request =
          "POST /events?topic=bad HTTP/1.1\r\nHost: localhost\r\nContent-Type: "
              + OCTET_STREAM
              + "\r\nContent-Length: 0\r\n"
              + header
              + "\r\nConnection: close\r\n\r\n";
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
        socket.getOutputStream().write(request.getBytes(UTF_8));
        String response = new String(socket.getInputStream().readAllBytes(), UTF_8);

        assertThat(response)
            .startsWith("HTTP/1.1 400")
            .contains("\"field\":\"" + header.substring(0, header.indexOf(':')) + "\"")
            .contains("\"may_be_appended\":false");
      }
    }
    assertThat(eventCount("bad")).isZero();
  }

  @Test
  void retriedUploadAppendsEachEventOnce() {
    StringBuilder body = new StringBuilder();
    for (int i = 0; i < 5_000; i++) {
      body.append("{\"user\":\"u%d\",\"n\":%d}\n".formatted(i % 50, i));
    }
    String path =
        "/events?topic=lines&lines=value&key=/user&sequence=0&producer_id=" + registerProducer();
    byte[] half = body.substring(0, body.indexOf("\n", body.length() / 2) + 1).getBytes(UTF_8);

    JsonNode partial = api.post(path, half, CONTENT_TYPE, NDJSON).ok(201);
    JsonNode complete =
        api.post(path, body.toString().getBytes(UTF_8), CONTENT_TYPE, NDJSON).ok(201);
    JsonNode retry = api.post(path, body.toString().getBytes(UTF_8), CONTENT_TYPE, NDJSON).ok(201);

    assertThat(partial.get("count").asInt()).isBetween(2_000, 3_000);
    assertThat(complete.get("count").asInt()).isEqualTo(5_000);
    assertThat(retry).isEqualTo(complete);
    assertThat(eventCount("lines")).isEqualTo(5_000);
    byte[] changed = body.toString().replace("\"n\"", "\"m\"").getBytes(UTF_8);
    JsonNode problem =
        api.post(path, changed, CONTENT_TYPE, NDJSON).problem(409, "sequence_reused");
    assertThat(problem.get("may_be_appended").asBoolean(true)).isFalse();
    assertThat(eventCount("lines")).isEqualTo(5_000);
  }

  @Test
  void reportsLineThatViolatesTopicSettings() {
    String large = "\"" + "x".repeat(1_000) + "\"";

    JsonNode tooLarge =
        api.post(
                "/events?topic=small&lines=value",
                ("1\n" + large).getBytes(UTF_8),
                CONTENT_TYPE,
                NDJSON)
            .problem(413, "record_too_large");
    JsonNode keyless =
        api.post("/events?topic=tables", "{\"value\":1}".getBytes(UTF_8), CONTENT_TYPE, NDJSON)
            .problem(422, "key_required");

    assertThat(tooLarge.get("line").asInt()).isEqualTo(2);
    assertThat(tooLarge.get("count").asInt()).isEqualTo(1);
    assertThat(tooLarge.get("may_be_appended").asBoolean(false))
        .as("after the first line")
        .isTrue();
    assertThat(keyless.get("line").asInt()).isEqualTo(1);
    assertThat(keyless.get("may_be_appended").asBoolean(true)).isFalse();
  }

  @Test
  void acceptsGzipForEveryBodyFormat() throws IOException {
    String encoding = "Content-Encoding";
    api.post("/events", gzip("{\"topic\":\"zipped\",\"value\":1}"), encoding, "gzip").ok(201);
    api.post("/events?topic=zipped", gzip("bytes"), CONTENT_TYPE, OCTET_STREAM, encoding, "gzip")
        .ok(201);
    api.post("/events?topic=zipped", gzip("{}\n{}\n"), CONTENT_TYPE, NDJSON, encoding, "gzip")
        .ok(201);
    api.post("/producer", gzip("{\"name\":\"zipped\"}"), encoding, "gzip").ok(201);

    assertThat(eventCount("zipped")).isEqualTo(4);
    JsonNode problem =
        api.post("/events", gzip("{}"), encoding, "br").problem(415, "unsupported_encoding");
    assertThat(problem.get("may_be_appended").asBoolean(true)).isFalse();
  }

  @Test
  void unsupportedMediaTypeErrorListsAcceptedTypes() {
    JsonNode events =
        api.post("/events", EMPTY_BODY, CONTENT_TYPE, "text/csv")
            .problem(415, "unsupported_media_type");
    JsonNode topic =
        api.post("/topic", "{}".getBytes(UTF_8), CONTENT_TYPE, NDJSON)
            .problem(415, "unsupported_media_type");

    assertThat(events.get("detail").asString())
        .contains("application/json or application/x-ndjson or application/octet-stream");
    assertThat(events.get("may_be_appended").asBoolean(true)).isFalse();
    assertThat(topic.get("detail").asString()).contains("must be application/json, but");
    assertThat(topic.has("may_be_appended")).isFalse();
  }
}
