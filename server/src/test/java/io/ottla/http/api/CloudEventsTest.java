package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.cloudevents.CloudEvent;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.cloudevents.http.HttpMessageFactory;
import io.cloudevents.jackson.JsonFormat;
import io.cloudevents.kafka.CloudEventDeserializer;
import io.cloudevents.kafka.KafkaMessageFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * The CloudEvents SDK writes events, and must read the same from a webhook and from the stored
 * record.
 */
class CloudEventsTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private static final JsonFormat FORMAT = new JsonFormat();
  private static final String BATCH = "application/cloudevents-batch+json";
  private static final String SECRET = "0123456789abcdef";
  private static final String REQUIRED = "'specversion':'1.0','id':'1','source':'/s','type':'t'";

  /** Each has the same id, in another source. */
  private static final List<CloudEvent> EVENTS =
      List.of(
          event("https://shop.example/a?b=c+d")
              .withSubject("order 1")
              .withTime(OffsetDateTime.parse("2026-01-31T12:00:00.123456789+02:00"))
              .withDataSchema(URI.create("urn:schema:1"))
              .withExtension("partitionkey", "k")
              .withData(
                  "application/json", "{\"id\":\"o-1\",\"n\":1970670598291982291}".getBytes(UTF_8))
              .build(),
          event("/text")
              .withData("text/plain; charset=iso-8859-1", "a \"b\"".getBytes(UTF_8))
              .build(),
          event("/binary").withData("image/png", new byte[] {-1, 0}).build(),
          event("/without-data/" + "x".repeat(300)).build());

  private final Api api = DEPLOYMENT.api();
  private final String name = "c-" + UUID.randomUUID();

  private static CloudEventBuilder event(String source) {
    return CloudEventBuilder.v1().withId("1").withType("order.paid").withSource(URI.create(source));
  }

  @BeforeAll
  static void createCluster() {
    DEPLOYMENT.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    create("/topic", "'partitions':1");
  }

  @ParameterizedTest
  @CsvSource({
    "/events?topic=,binary",
    "/events?topic=,structured",
    "/events?topic=,batch",
    "/ingest/,binary",
    "/ingest/,structured",
    "/ingest/,batch"
  })
  void eventsAreStoredOnceAndKeepTheirAttributes(String path, String mode) throws Exception {
    create("/incoming-webhook", "'topic':'$','verification':'password','secret':'" + SECRET + "'");

    publish(path + name, mode);
    publish(path + name, mode);

    assertSameEvents(stored().valueStream().map(CloudEventsTest::readWithKafkaBinding).toList());
    assertThat(stored().get(0).get("key").asString()).isEqualTo("k");
    assertSameEvents(receiveFromWebhook());
  }

  @Test
  void eventWithoutDataDeletesNoKeyOfACompactedTopic() {
    api.send("PATCH", "/topic/" + name, "{\"cleanup_policy\":\"compact\"}").ok(200);

    JsonNode problem = postJson(BATCH, "[{$,'partitionkey':'k'}]").problem(400, "invalid_request");

    assertThat(problem.get("detail").asString()).contains("compacted");
    postJson(BATCH, "[{$,'partitionkey':'k','data':1}]").ok(201);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recordsOfTheKafkaBindingLeaveThroughAWebhook(boolean isStructured) throws Exception {
    for (CloudEvent event : EVENTS) {
      var writer = KafkaMessageFactory.createWriter(name);
      var record = isStructured ? writer.writeStructured(event, FORMAT) : writer.writeBinary(event);
      List<String> headers = new ArrayList<>(List.of("Content-Type", "application/octet-stream"));
      for (var header : record.headers()) {
        headers.addAll(List.of("Ottla-Header-" + header.key(), new String(header.value(), UTF_8)));
      }
      post("/events?topic=" + name, record.value(), headers);
    }

    assertSameEvents(receiveFromWebhook());
  }

  @Test
  void headerValuesAreDecodedOnce() {
    post(
        "/events?topic=" + name,
        null,
        List.of(
            "ce-specversion",
            "1.0",
            "ce-id",
            "100%",
            "ce-type",
            "\"a\\\"b\"",
            "ce-source",
            "/a%20b",
            "CE-Subject",
            "%e2%82%AC+%2541"));

    assertThat(readWithKafkaBinding(stored().get(0)))
        .isEqualTo(event("/a%20b").withId("100%").withType("a\"b").withSubject("€+%41").build());
  }

  @Test
  void structuredDataIsStoredAsItWasSent() {
    postJson(BATCH, "[{'data':[1.10, 2],$,'count':5,'subject':null}]").ok(201);
    postJson(
            BATCH,
            "[{'data':'<é/>','datacontenttype':'text/xml'," + REQUIRED.replace("/s", "/t") + "}]")
        .ok(201);

    assertThat(api.get("/events?partition=0&offset=0&topic=" + name).text())
        .contains(
            "[1.10, 2]",
            "\"ce_count\":\"5\"",
            "application/json",
            Base64.getEncoder().encodeToString("<é/>".getBytes(UTF_8)))
        .doesNotContain("subject");
  }

  @Test
  void invalidEventRejectsItsWholeBatch() {
    for (String invalid :
        List.of(
            "1",
            "{}",
            "{$,'id':'2'}",
            "{$,'Upper':1}",
            "{$,'time':'now'}",
            "{$,'time':'2018-04-05T17:31Z'}",
            "{$,'time':'2018-04-05T17:31:00+01'}",
            "{$,'time':'+12018-04-05T17:31:00Z'}",
            "{$,'dataschema':'a b'}",
            "{$,'x':{}}",
            "{$,'datacontenttype':'json'}",
            "{$,'data':{},'datacontenttype':'application/cloudevents+json'}",
            "{$,'data_base64':'!'}",
            "{$,'data':1,'data_base64':''}",
            "{$,'data':{},'datacontenttype':'text/xml'}",
            "{$,'x':'" + "x".repeat(4096) + "'}")) {
      JsonNode problem = postJson(BATCH, "[{$}," + invalid + "]").problem(400, "invalid_request");
      assertThat(problem.path("index").asInt(-1)).as(invalid).isOne();
    }
    String valid = "[{'data':{'a':[1,'b']},'n':-1,$}]";
    for (int length = 0; length < valid.length(); length++) {
      postJson(BATCH, valid.substring(0, length)).problem(400, "invalid_request");
    }
    postJson(BATCH, "[]").ok(201);
    postJson("application/cloudevents+avro", "x").problem(415, "unsupported_media_type");
    api.post("/events?topic=" + name, "{\"id\":\"o-1\"}".getBytes(UTF_8), "ce-id", "1")
        .invalid("specversion");

    assertThat(stored()).isEmpty();
  }

  @Test
  void partlyStoredBatchIsAnError() {
    api.send("PATCH", "/topic/" + name, "{\"partitions\":8}").ok(200);
    postJson(BATCH, "[{$,'data':1}]").ok(201);
    String others =
        IntStream.range(0, 8)
            .mapToObj(i -> ",{" + REQUIRED.replace("/s", "/" + i) + "}")
            .collect(Collectors.joining());

    JsonNode problem = postJson(BATCH, "[{$,'data':2}" + others + "]").problem(422, "id_reused");

    assertThat(problem.get("may_be_appended").asBoolean(false)).isTrue();
  }

  /** Compares the JSON format, because the SDK's classes for data are not equal to each other. */
  private static void assertSameEvents(List<CloudEvent> actual) {
    assertThat(toJson(actual)).isEqualTo(toJson(EVENTS));
  }

  private static String toJson(List<CloudEvent> events) {
    return events.stream()
        .map(event -> new String(FORMAT.serialize(event), UTF_8))
        .collect(Collectors.joining(",", "[", "]"));
  }

  private void publish(String path, String mode) {
    if (mode.equals("batch")) {
      post(path, toJson(EVENTS).getBytes(UTF_8), List.of("Content-Type", BATCH));
      return;
    }
    for (CloudEvent event : EVENTS) {
      List<String> headers = new ArrayList<>();
      var writer =
          HttpMessageFactory.createWriter(
              (header, value) -> headers.addAll(List.of(header, value)),
              body -> post(path, body, headers));
      if (mode.equals("binary")) {
        writer.writeBinary(event);
      } else {
        writer.writeStructured(event, FORMAT);
      }
    }
  }

  private List<CloudEvent> receiveFromWebhook() throws Exception {
    BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
    HttpServer endpoint =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", requests::add);
    endpoint.start();
    try {
      create(
          "/webhook",
          "'topics':['$'],'from':'earliest','order':'partition','url':'http://127.0.0.1:%s'"
              .formatted(endpoint.getAddress().getPort()));
      Map<String, CloudEvent> byMessageId = new LinkedHashMap<>();
      while (byMessageId.size() < EVENTS.size()) {
        try (HttpExchange request = requests.take()) {
          var headers = request.getRequestHeaders();
          byMessageId.put(
              headers.getFirst("webhook-id"),
              HttpMessageFactory.createReaderFromMultimap(
                      headers, request.getRequestBody().readAllBytes())
                  .toEvent());
          request.sendResponseHeaders(204, -1);
        }
      }
      return List.copyOf(byMessageId.values());
    } finally {
      api.delete("/webhook/" + name + "?force=true");
      endpoint.stop(0);
    }
  }

  private static CloudEvent readWithKafkaBinding(JsonNode event) {
    RecordHeaders headers = new RecordHeaders();
    event
        .get("headers")
        .forEachEntry((header, value) -> headers.add(header, value.asString().getBytes(UTF_8)));
    try (var deserializer = new CloudEventDeserializer()) {
      return deserializer.deserialize("topic", headers, valueOf(event));
    }
  }

  private static byte[] valueOf(JsonNode event) {

    if (event.has("value_base64")) {
      return Base64.getDecoder().decode(event.get("value_base64").asString());
    }
    return event.hasNonNull("value") ? event.get("value").toString().getBytes(UTF_8) : null;
  }

  private JsonNode stored() {
    return api.get("/events?partition=0&offset=0&topic=" + name).ok(200).get("events");
  }

  private void post(String path, byte[] body, List<String> headers) {
    String[] all =
        Stream.concat(headers.stream(), Stream.of("Authorization", "Bearer " + SECRET))
            .toArray(String[]::new);
    Api.Response response = api.post(path, body == null ? new byte[0] : body, all);
    assertThat(response.status()).as(response.text()).isIn(200, 201);
  }

  /** In the body, {@code $} stands for the required attributes. */
  private Api.Response postJson(String contentType, String body) {
    return api.post(
        "/events?topic=" + name,
        body.replace("$", REQUIRED).replace('\'', '"').getBytes(UTF_8),
        "Content-Type",
        contentType);
  }

  private void create(String path, String fields) {
    api.post(path, ("{'name':'$'," + fields + "}").replace("$", name).replace('\'', '"')).ok(201);
  }
}
