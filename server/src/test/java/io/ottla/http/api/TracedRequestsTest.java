package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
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
    DEPLOYMENT.api().post("/cluster", "{\"name\":\"c1\"}").ok(201);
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
  void copiesTraceHeadersToEventsOnlyIfRequested() throws Exception {
    assertThat(publishedHeaders("topic=t", JSON, "{\"value\":1}")).isEqualTo("{}");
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
    JsonNode partition = DEPLOYMENT.api().get("/topic/t").ok(200).get("partitions").get(0);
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
