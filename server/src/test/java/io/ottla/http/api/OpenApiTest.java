package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.RawConnection;
import io.ottla.driver.RawConnection.RawResponse;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.ApiRequest;
import io.ottla.testkit.openapi.ApiRequest.Location;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.RequestGenerator;
import io.ottla.testkit.openapi.RequestGenerator.Kind;
import io.ottla.testkit.openapi.RequestGenerator.Mutation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that the server conforms to {@code /openapi.yaml}. The examples must succeed when run in
 * order. An example with one mutated field must be rejected if the description forbids it. Every
 * response must have a documented status, schema and error code.
 */
class OpenApiTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private static final String DELETE = "DELETE";
  private static final String CONSUMER_ID = "consumer_id";
  private static final String POSITION_LOST = "\"code\":\"position_lost\"";

  /** Fields for which other valid values would keep the server busy or stop a part of it. */
  private static final Set<String> FIXED_FIELDS =
      Set.of("partitions", "num_brokers", "follow", "id", "mode", "wait_ms");

  /**
   * Matches the error messages for a field that is invalid regardless of the other fields, except
   * for string formats that the schema does not describe.
   */
  private static final Pattern VALUE_ERROR =
      Pattern.compile(
          "must be (from|between|at least|true|one of|epoch) "
              + "|must be an integer|must be a (?!cursor|topic id|name,|comma-separated)"
              + "|Unknown field|is out of range");

  private static ApiDescription api;
  private static RequestGenerator generator;
  private static OpenApiResponseValidator validator;
  private static RawConnection connection;

  @BeforeAll
  static void runExamples() throws Exception {
    api = ApiDescription.parse(DEPLOYMENT.api().get("/openapi.yaml").text());
    generator = new RequestGenerator(api, FIXED_FIELDS);
    validator = new OpenApiResponseValidator(api);
    for (Operation operation : api.operations()) {
      if (!operation.method().equals(DELETE)
          && ApiDescription.NEED_BUCKET_OR_NODES.stream()
              .map(api::operation)
              .noneMatch(operation::equals)) {
        for (ApiRequest example : generator.examples(operation)) {
          if (operation.equals(api.operation("isReady"))) {
            // Earlier examples restart a broker, and a group is leaderless while leadership returns
            // to it.
            await().untilAsserted(() -> assertSucceeds(example));
          } else if (example.fields(Location.BODY).stream()
              .anyMatch(field -> field.name().equals("kafka_port"))) {
            assertSucceedsWithoutKafkaListeners(example);
          } else {
            assertSucceeds(example);
          }
        }
      }
    }
  }

  private static void assertSucceeds(ApiRequest example) throws IOException {
    RawResponse response = sendWithRetry(example);
    assertThat(response.status()).as("%s returned %s", example, response).isBetween(200, 299);
  }

  /** Ends the server's wait for Kafka listeners, which this fixture does not start. */
  private static void assertSucceedsWithoutKafkaListeners(ApiRequest example) throws Exception {
    var request =
        new FutureTask<>(() -> {
          assertSucceeds(example);
          return true;
        });
    Thread.startVirtualThread(request);
    await()
        .until(() -> {
          DEPLOYMENT.disableKafkaPorts();
          return request.isDone();
        });
    request.get();
  }

  @AfterAll
  static void disconnect() throws IOException {
    if (connection != null) {
      connection.close();
    }
  }

  @Test
  @Tag("soak")
  void rejectsRequestsThatViolateDescription() throws IOException {
    List<String> violations = new ArrayList<>();
    int sent = 0;
    for (Operation operation : api.operations()) {
      for (ApiRequest example : generator.examples(operation)) {
        for (Mutation mutation : generator.mutations(example)) {
          RawResponse response = exchange(mutation.request());
          for (String violation : validator.validate(operation, response)) {
            violations.add(violation + ": " + mutation + "\n  " + response);
          }
          sent++;
          boolean conforms =
              mutation.kind() == Kind.ALLOWED
                  ? response.status() != 400 || !VALUE_ERROR.matcher(response.text()).find()
                  : response.status() / 100 == 4;
          if (!conforms) {
            violations.add(mutation + "\n  " + response);
          }
        }
      }
    }

    assertThat(violations).as("violations among %d requests", sent).isEmpty();
  }

  @Test
  void everyEventFormatIsDocumented() throws IOException {
    ApiRequest single = generator.examples(api.operation("publish")).getFirst();
    ApiRequest batch = generator.examples(api.operation("publish")).get(1);
    send(batch.with(Location.BODY, "results", "\"partitions\""));
    send(batch.with(Location.QUERY, "results", "partitions"));
    send(single.without(Location.BODY, "value").with(Location.BODY, "value_base64", "\"/w==\""));
    send(single.with(Location.BODY, "header_list", "[{\"name\":\"a\",\"value_base64\":\"/w==\"}]"));
    for (ApiRequest read : generator.examples(api.operation("read"))) {
      ApiRequest ndjson = read.with(Location.HEADER, "Accept", "application/x-ndjson");
      send(ndjson);
      send(ndjson.with(Location.QUERY, "cursors", "true"));
      send(ndjson.with(Location.QUERY, "follow", "true"));
      send(read.with(Location.HEADER, "Accept", "text/event-stream"));
      send(read.with(Location.HEADER, "Accept", "text/plain"));
    }
    send(
        generator
            .examples(api.operation("read"))
            .getLast()
            .with(Location.QUERY, "offset", "1000000"));

    assertThat(validator.validated())
        .contains(
            "publish 201 application/json",
            "read 200 application/json",
            "read 200 application/x-ndjson",
            "read 200 text/event-stream",
            "read 406 application/problem+json");
  }

  /** Covers the retry that these tests need because a group coordinator can change at any time. */
  @Test
  @Tag("merge")
  void commitToNewCoordinatorSucceedsAfterNextPoll() throws IOException {
    Api client = DEPLOYMENT.api();
    client.post("/cluster", "{\"name\":\"moving\"}").ok(201);
    client.post("/topic", "{\"name\":\"moved\",\"cluster\":\"moving\"}").ok(201);
    client.post("/events", "{\"topic\":\"moved\",\"value\":1}").ok(201);
    String consumer =
        client
            .get("/events?topic=moved&group=g&auto_commit=false")
            .ok(200)
            .get("consumer_id")
            .asString();
    for (int broker = 1; broker <= 3; broker++) {
      client
          .post("/cluster/moving/brokers/" + broker + "/stop?force=true", "{\"mode\":\"crash\"}")
          .ok(200);
      client.post("/cluster/moving/brokers/" + broker + "/start", "{}").ok(200);
      await().until(() -> client.get("/health/ready").status() == 200);
    }
    ApiRequest commit =
        generator
            .examples(api.operation("commitOffsets"))
            .getFirst()
            .with(Location.BODY, CONSUMER_ID, consumer);

    assertThat(send(commit).text()).contains(POSITION_LOST);
    assertThat(sendWithRetry(commit).text()).contains("\"committed\":[{\"topic\":\"moved\"");
    assertThat(client.delete("/cluster/moving").status()).isEqualTo(204);
  }

  /**
   * Sends a request and handles {@code position_lost} as a client would. A new coordinator does not
   * have the consumer's position, so the consumer polls from its committed offset and retries the
   * commit.
   */
  private static RawResponse sendWithRetry(ApiRequest request) throws IOException {
    long startNanos = System.nanoTime();
    RawResponse response = send(request);
    while (response.status() == 409
        && response.text().contains(POSITION_LOST)
        && System.nanoTime() - startNanos < HangTimeout.DURATION.toNanos()) {
      send(pollRequestFor(request));
      response = send(request);
    }
    return response;
  }

  private static ApiRequest pollRequestFor(ApiRequest commit) {
    String consumer =
        commit.fields(Location.BODY).stream()
            .filter(field -> field.name().equals(CONSUMER_ID))
            .findFirst()
            .orElseThrow()
            .value();
    return generator
        .examples(api.operation("read"))
        .getFirst()
        .without(Location.QUERY, "topic")
        .with(Location.QUERY, CONSUMER_ID, consumer);
  }

  /** Sends a request and asserts that the response conforms to the description. */
  private static RawResponse send(ApiRequest request) throws IOException {
    RawResponse response = exchange(request);
    assertThat(validator.validate(request.operation(), response))
        .as("%s returned %s", request, response)
        .isEmpty();
    return response;
  }

  private static RawResponse exchange(ApiRequest request) throws IOException {
    Optional<RawResponse> response = Optional.empty();
    if (connection != null) {
      connection.send(request.bytes("127.0.0.1"));
      response = connection.read();
    }
    if (response.isEmpty()) {
      connection =
          RawConnection.open(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), DEPLOYMENT.port()),
              HangTimeout.DURATION);
      connection.send(request.bytes("127.0.0.1"));
      response = connection.read();
    }
    assertThat(response).as("%s", request).isPresent();
    DEPLOYMENT.disableKafkaPorts();
    if (response.get().closesConnection()) {
      connection.close();
      connection = null;
    }

    return response.get();
  }
}
