package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.testkit.RawConnection;
import io.ottla.testkit.RawConnection.Answer;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.ApiRequest;
import io.ottla.testkit.openapi.ApiRequest.Place;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.RequestMaker;
import io.ottla.testkit.openapi.RequestMaker.Changed;
import io.ottla.testkit.openapi.RequestMaker.Kind;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The server does what {@code /openapi.yaml} says. The description's examples work, in their order.
 * Requests that differ from them in one field are refused if the description does not allow them.
 * Every answer has a documented status, form and code.
 */
class OpenApiTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private static final String DELETE = "DELETE";
  private static final String CONSUMER = "consumer_id";
  private static final String POSITION_LOST = "\"code\":\"position_lost\"";

  /** Operations whose examples need a backup, or a node that is lost. */
  private static final Set<String> NEEDING_MORE =
      Set.of("restoreTopics", "replaceNode", "drainNode", "cancelDrain", "removeNode");

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Fields whose other values would keep the server busy, or stop a part of it. */
  private static final Set<String> UNTOUCHED =
      Set.of("partitions", "num_brokers", "follow", "id", "mode", "wait_ms");

  /** The rules that a refusal states if a single value is wrong, whatever stands beside it. */
  private static final Pattern ABOUT_VALUE =
      Pattern.compile("must be (from|a|at least|true|one of) |Unknown field|is out of range");

  private static ApiDescription api;
  private static RequestMaker maker;
  private static DescribedAnswers described;
  private static RawConnection connection;

  @BeforeAll
  static void runExamples() throws IOException {
    api = ApiDescription.parse(DEPLOYMENT.api().get("/openapi.yaml").text());
    maker = new RequestMaker(api, UNTOUCHED);
    described = new DescribedAnswers(api);
    for (Operation operation : api.operations()) {
      if (!operation.method().equals(DELETE)
          && NEEDING_MORE.stream().map(api::operation).noneMatch(operation::equals)) {
        for (ApiRequest example : maker.examples(operation)) {
          if (operation.equals(api.operation("isReady"))) {
            // Earlier examples restart a broker. A group has no leader while it goes back there.
            await().atMost(PATIENCE).untilAsserted(() -> assertWorks(example));
          } else {
            assertWorks(example);
          }
        }
      }
    }
  }

  private static void assertWorks(ApiRequest example) throws IOException {
    Answer answer = sendAsClient(example);
    assertThat(answer.status()).as("%s was answered with %s", example, answer).isBetween(200, 299);
  }

  @AfterAll
  static void disconnect() throws IOException {
    if (connection != null) {
      connection.close();
    }
  }

  @Test
  void whatTheDescriptionForbidsIsRefused() throws IOException {
    List<String> wrong = new ArrayList<>();
    int sent = 0;
    for (Operation operation : api.operations()) {
      for (ApiRequest example : maker.examples(operation)) {
        for (Changed changed : maker.changes(example)) {
          Answer answer = send(changed.request());
          sent++;
          boolean fits =
              changed.kind() == Kind.ALLOWED
                  ? answer.status() != 400 || !ABOUT_VALUE.matcher(answer.text()).find()
                  : answer.status() / 100 == 4;
          if (!fits) {
            wrong.add(changed + "\n  " + answer);
          }
        }
      }
    }

    assertThat(wrong).as("of %d requests", sent).isEmpty();
  }

  @Test
  void everyFormOfEventsIsDescribed() throws IOException {
    ApiRequest one = maker.examples(api.operation("publish")).getFirst();
    ApiRequest several = maker.examples(api.operation("publish")).get(1);
    send(several.with(Place.BODY, "results", "\"partitions\""));
    send(several.with(Place.QUERY, "results", "partitions"));
    send(one.without(Place.BODY, "value").with(Place.BODY, "value_base64", "\"/w==\""));
    send(one.with(Place.BODY, "header_list", "[{\"name\":\"a\",\"value_base64\":\"/w==\"}]"));
    for (ApiRequest read : maker.examples(api.operation("read"))) {
      ApiRequest lines = read.with(Place.HEADER, "Accept", "application/x-ndjson");
      send(lines);
      send(lines.with(Place.QUERY, "cursors", "true"));
      send(lines.with(Place.QUERY, "follow", "true"));
      send(read.with(Place.HEADER, "Accept", "text/event-stream"));
      send(read.with(Place.HEADER, "Accept", "text/plain"));
    }
    send(maker.examples(api.operation("read")).getLast().with(Place.QUERY, "offset", "1000000"));

    assertThat(described.seen())
        .contains(
            "publish 201 application/json",
            "read 200 application/json",
            "read 200 application/x-ndjson",
            "read 200 text/event-stream",
            "read 406 application/problem+json");
  }

  /** A leader may change at any moment of these tests, and with it a group's coordinator. */
  @Test
  void aCommitToANewCoordinatorSucceedsOnceTheConsumerHasReadAgain() throws IOException {
    Api plain = DEPLOYMENT.api();
    plain.post("/cluster", "{\"name\":\"moving\"}").ok(201);
    plain.post("/topic", "{\"name\":\"moved\",\"cluster\":\"moving\"}").ok(201);
    plain.post("/events", "{\"topic\":\"moved\",\"value\":1}").ok(201);
    String consumer =
        plain
            .get("/events?topic=moved&group=g&auto_commit=false")
            .ok(200)
            .get("consumer_id")
            .asString();
    for (int broker = 1; broker <= 3; broker++) {
      plain.post("/cluster/moving/brokers/" + broker + "/stop", "{\"mode\":\"crash\"}").ok(200);
      plain.post("/cluster/moving/brokers/" + broker + "/start", "{}").ok(200);
      await().atMost(PATIENCE).until(() -> plain.get("/health/ready").status() == 200);
    }
    ApiRequest commit =
        maker
            .examples(api.operation("commitOffsets"))
            .getFirst()
            .with(Place.BODY, CONSUMER, consumer);

    assertThat(send(commit).text()).contains(POSITION_LOST);
    assertThat(sendAsClient(commit).text()).contains("\"committed\":[{\"topic\":\"moved\"");
    assertThat(plain.delete("/cluster/moving").status()).isEqualTo(204);
  }

  /**
   * Sends a request as a client does. If a new coordinator does not know what the consumer was
   * given, the consumer reads again from its last commit, and commits that.
   */
  private static Answer sendAsClient(ApiRequest request) throws IOException {
    long startNanos = System.nanoTime();
    Answer answer = send(request);
    while (answer.status() == 409
        && answer.text().contains(POSITION_LOST)
        && System.nanoTime() - startNanos < PATIENCE.toNanos()) {
      send(readBy(request));
      answer = send(request);
    }
    return answer;
  }

  private static ApiRequest readBy(ApiRequest commit) {
    String consumer =
        commit.fields(Place.BODY).stream()
            .filter(field -> field.name().equals(CONSUMER))
            .findFirst()
            .orElseThrow()
            .value();
    return maker
        .examples(api.operation("read"))
        .getFirst()
        .without(Place.QUERY, "topic")
        .with(Place.QUERY, CONSUMER, consumer);
  }

  /** Sends a request and checks that its answer is documented. */
  private static Answer send(ApiRequest request) throws IOException {
    Optional<Answer> answer = Optional.empty();
    if (connection != null) {
      connection.send(request.bytes("127.0.0.1"));
      answer = connection.read();
    }
    if (answer.isEmpty()) {
      connection =
          RawConnection.open(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), DEPLOYMENT.port()), PATIENCE);
      connection.send(request.bytes("127.0.0.1"));
      answer = connection.read();
    }
    assertThat(answer).as("%s", request).isPresent();
    DEPLOYMENT.wantNoKafkaPorts();
    if (answer.get().isLast()) {
      connection.close();
      connection = null;
    }
    assertThat(described.differences(request.operation(), answer.get()))
        .as("%s was answered with %s", request, answer.get())
        .isEmpty();
    return answer.get();
  }
}
