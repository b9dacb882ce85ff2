package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that the request id is echoed in responses, and that request and trace ids are propagated
 * to published events.
 */
class TracedRequestsTest {
  private static final String REQUEST_ID = "X-Request-Id";
  private static final String TRACEPARENT =
      "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  private static final String JSON = "application/json";

  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private final HttpClient client = HttpClient.newHttpClient();

  @BeforeAll
  static void createCluster() {
    DEPLOYMENT.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    DEPLOYMENT.api().post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
  }

  private static HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(DEPLOYMENT.url().resolve(path));
  }

  private Optional<String> echoedId(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return client.send(request.build(), BodyHandlers.discarding()).headers().firstValue(REQUEST_ID);
  }

  @Test
  void everyResponseEchoesRequestId() throws Exception {
    String id = "f00-~!{}" + "x".repeat(120);

    assertThat(echoedId(request("/topic/t").header(REQUEST_ID, id))).contains(id);
    assertThat(echoedId(request("/topic/none").header(REQUEST_ID, id))).contains(id);
    assertThat(echoedId(request("/nothing").header(REQUEST_ID, id))).contains(id);
    assertThat(echoedId(request("/topic/t"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "two words", "long"})
  void invalidRequestIdIsNotEchoed(String id) throws Exception {
    String sent = id.equals("long") ? "x".repeat(129) : id;

    assertThat(echoedId(request("/topic/t").header(REQUEST_ID, sent))).isEmpty();
  }

  @Test
  void copiesRequestIdToEventsOnlyIfRequested() throws Exception {
    assertThat(publishedHeaders("topic=t&trace=false", JSON, "{\"value\":1}")).isEqualTo("{}");
    String expected = "{\"traceparent\":\"" + TRACEPARENT + "\",\"X-Request-Id\":\"r1\"}";

    assertThat(publishedHeaders("topic=t&trace=true", JSON, "{\"value\":1}")).isEqualTo(expected);
    assertThat(publishedHeaders("topic=t&trace=true", JSON, "{\"events\":[{\"value\":1}]}"))
        .isEqualTo(expected);
    assertThat(publishedHeaders("topic=t&trace=true", JSON, "[{\"value\":1}]")).isEqualTo(expected);
    assertThat(publishedHeaders("topic=t&trace=true", "application/x-ndjson", "{\"value\":1}\n"))
        .isEqualTo(expected);
    assertThat(publishedHeaders("topic=t&trace=true", "application/octet-stream", "1"))
        .isEqualTo(expected);
  }

  @Test
  void doesNotOverwriteExistingEventHeader() throws Exception {
    String event = "{\"value\":1,\"headers\":{\"Traceparent\":\"mine\"}}";

    assertThat(publishedHeaders("topic=t&trace=true", JSON, event))
        .isEqualTo("{\"Traceparent\":\"mine\",\"X-Request-Id\":\"r1\"}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /events             | application/json         | {"topic":"$","value":1}
          /events?topic=$     | application/json         | {"events":[{"value":1}]}
          /events?topic=$     | application/json         | [{"value":1}]
          /events?topic=$     | application/octet-stream | 1
          /transaction        | application/json         | {"events":[{"topic":"$","value":1}]}
          /events?topic=$&trace=true | application/x-ndjson | {"value":1}
          """)
  void traceContextReachesWorkerAndMayDifferInARetry(String path, String type, String body) {
    Api api = DEPLOYMENT.api();
    String topic = createTopic();
    api.post("/queue", "{\"name\":\"$\",\"topics\":[\"$\"]}".replace("$", topic)).ok(201);
    String producer =
        api.post("/producer", "{\"name\":\"p\"}").ok(201).get("producer_id").asString();

    for (String parent : List.of(TRACEPARENT, TRACEPARENT.replace("00f0", "1111"))) {
      Api.Response response =
          api.post(
              path.replace("$", topic),
              body.replace("$", topic).getBytes(UTF_8),
              "Content-Type",
              type,
              "traceparent",
              parent,
              "tracestate",
              "a=1",
              "tracestate",
              "b=2",
              "Producer-Id",
              producer,
              "Producer-Sequence",
              "0");
      assertThat(response.status()).as(response.text()).isIn(201, 202);
    }

    JsonNode taken = api.post("/queue/" + topic + "/take?max_events=9&wait_ms=50000", "{}").ok(200);
    assertThat(taken.findValuesAsString("traceparent")).containsExactly(TRACEPARENT);
    assertThat(taken.findValuesAsString("tracestate")).containsExactly("a=1,b=2");
  }

  @Test
  void invalidOrForeignTraceContextIsNotStored() {
    String event = "{\"value\":1}";
    for (String invalid :
        List.of(
            "x",
            TRACEPARENT + "-more",
            "ff" + TRACEPARENT.substring(2),
            TRACEPARENT.replace("00f067aa0ba902b7", "0".repeat(16)))) {
      assertThat(publishTraced(event, invalid, "a=1").findValue("headers")).isEmpty();
    }
    assertThat(
            publishTraced("{\"value\":1,\"headers\":{\"traceparent\":\"own\"}}", TRACEPARENT, "a=1")
                .findValue("headers"))
        .hasToString("{\"traceparent\":\"own\"}");
  }

  @Test
  void traceContextEnlargesABatchByABoundedAmount() {
    String batch = "[" + "{\"value\":1},".repeat(1000) + "{\"value\":1}]";

    JsonNode events = publishTraced(batch, TRACEPARENT, "a=1,b=" + "x".repeat(512));

    assertThat(events).hasSize(1001);
    assertThat(events.findValuesAsString("tracestate")).hasSize(1000).containsOnly("a=1");
  }

  private static String createTopic() {
    String name = "t-" + UUID.randomUUID();
    DEPLOYMENT.api().post("/topic?partitions=1&name=" + name, "{}").ok(201);
    return name;
  }

  private static JsonNode publishTraced(String body, String parent, String state) {
    String path = "/events?topic=" + createTopic();
    DEPLOYMENT
        .api()
        .post(path, body.getBytes(UTF_8), "traceparent", parent, "tracestate", state)
        .ok(201);
    return DEPLOYMENT
        .api()
        .get(path + "&partition=0&offset=0&max_events=2000")
        .ok(200)
        .get("events");
  }

  /** Publishes one event, reads it back and returns its headers as JSON. */
  private String publishedHeaders(String query, String contentType, String body)
      throws IOException, InterruptedException {
    HttpResponse<String> response =
        client.send(
            request("/events?" + query)
                .header("Content-Type", contentType)
                .header("traceparent", TRACEPARENT)
                .header(REQUEST_ID, "r1")
                .POST(BodyPublishers.ofString(body))
                .build(),
            BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(201);
    JsonNode partition = DEPLOYMENT.api().get("/topic/t").ok(200).get("partition_details").get(0);
    long lastOffset = partition.get("end_offset").asLong() - 1;
    return DEPLOYMENT
        .api()
        .get("/events?topic=t&partition=0&offset=" + lastOffset)
        .ok(200)
        .get("events")
        .get(0)
        .get("headers")
        .toString();
  }
}
