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
 * The ids by which a request is found again: in its answer, and in the events that it published.
 */
class TracedRequestsTest {
  private static final String ID = "X-Request-Id";
  private static final String TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  private static final String JSON = "application/json";

  @RegisterExtension static final SharedDeployment SERVED = new SharedDeployment();

  private final HttpClient client = HttpClient.newHttpClient();

  @BeforeAll
  static void createCluster() {
    SERVED.api().post("/cluster", "{\"name\":\"c1\"}").ok(201);
    SERVED.api().post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
  }

  private static HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(SERVED.url().resolve(path));
  }

  private Optional<String> idInAnswer(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return client.send(request.build(), BodyHandlers.discarding()).headers().firstValue(ID);
  }

  @Test
  void everyAnswerHasTheIdOfItsRequest() throws Exception {
    String id = "f00-~!{}" + "x".repeat(120);

    assertThat(idInAnswer(request("/topic/t").header(ID, id))).contains(id);
    assertThat(idInAnswer(request("/topic/none").header(ID, id))).contains(id);
    assertThat(idInAnswer(request("/nothing").header(ID, id))).contains(id);
    assertThat(idInAnswer(request("/topic/t"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "two words", "long"})
  void anInvalidIdIsLeftOut(String id) throws Exception {
    String sent = id.equals("long") ? "x".repeat(129) : id;

    assertThat(idInAnswer(request("/topic/t").header(ID, sent))).isEmpty();
  }

  @Test
  void eventsKeepTheRequestsIdsOnlyIfAsked() throws Exception {
    assertThat(headersAfter("topic=t", JSON, "{\"value\":1}")).isEqualTo("{}");
    String kept = "{\"traceparent\":\"" + TRACE + "\",\"X-Request-Id\":\"r1\"}";

    assertThat(headersAfter("topic=t&trace=true", JSON, "{\"value\":1}")).isEqualTo(kept);
    assertThat(headersAfter("topic=t&trace=true", JSON, "{\"events\":[{\"value\":1}]}"))
        .isEqualTo(kept);
    assertThat(headersAfter("topic=t&trace=true", JSON, "[{\"value\":1}]")).isEqualTo(kept);
    assertThat(headersAfter("topic=t&trace=true", "application/x-ndjson", "{\"value\":1}\n"))
        .isEqualTo(kept);
    assertThat(headersAfter("topic=t&trace=true", "application/octet-stream", "1")).isEqualTo(kept);
  }

  @Test
  void anEventsOwnHeaderStays() throws Exception {
    String own = "{\"value\":1,\"headers\":{\"Traceparent\":\"mine\"}}";

    assertThat(headersAfter("topic=t&trace=true", JSON, own))
        .isEqualTo("{\"Traceparent\":\"mine\",\"X-Request-Id\":\"r1\"}");
  }

  /** Publishes one event, and returns the headers with which it is read back. */
  private String headersAfter(String query, String type, String body)
      throws IOException, InterruptedException {
    HttpResponse<String> answer =
        client.send(
            request("/events?" + query)
                .header("Content-Type", type)
                .header("traceparent", TRACE)
                .header(ID, "r1")
                .POST(BodyPublishers.ofString(body))
                .build(),
            BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(201);
    JsonNode partition = SERVED.api().get("/topic/t").ok(200).get("partitions").get(0);
    long last = partition.get("end_offset").asLong() - 1;
    return SERVED
        .api()
        .get("/events?topic=t&partition=0&offset=" + last)
        .ok(200)
        .get("events")
        .get(0)
        .get("headers")
        .toString();
  }
}
