package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Comparator.comparingInt;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.testkit.Api;
import io.ottla.testkit.Golden;
import io.ottla.testkit.ServerProcess;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.ApiRequest;
import io.ottla.testkit.openapi.ApiRequest.Location;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.RequestGenerator;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/**
 * The answers of a new server to all examples of {@code /openapi.yaml}, with their headers. A value
 * that differs between two runs stands in angle brackets, such as {@code <uuid>}.
 *
 * <p>Most examples meet a cluster of one broker, where no replica lags and no leader moves.
 */
class ExampleAnswersIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** These come last and in this order, as each takes something away from the others. */
  private static final List<String> LAST =
      List.of(
          "revokeToken",
          "deleteQueue",
          "deleteWebhook",
          "deleteConsumer",
          "deleteGroup",
          "deleteEvents",
          "deleteTopic",
          "deleteCluster");

  /** These need three brokers. */
  private static final List<String> OF_THREE =
      List.of("createCluster", "stopBroker", "startBroker");

  /** Of these only the head counts. Their bodies are files, or have golden files of their own. */
  private static final Set<String> HEAD_ONLY =
      Set.of(
          "backUpCluster",
          "getMetrics",
          "getOpenApi",
          "getDocs",
          "getDocsFile",
          "getConsole",
          "getConsoleFile",
          "getIcon");

  /** These headers frame or date an answer. */
  private static final Set<String> FRAMING = Set.of("content-length", "transfer-encoding", "date");

  /** The values that differ between two runs. */
  private static final List<Mask> MASKS =
      List.of(
          new Mask("[0-9]+(?=,\"in_sync\")", "<bytes>"),
          new Mask("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}", "<uuid>"),
          new Mask("20\\d\\d-?\\d\\d-?\\d\\dT[\\d:.]+Z", "<time>"),
          new Mask("(?<=\":)\\d{13}\\b", "<milliseconds>"),
          new Mask("(?<=\"(lag_ms|until)\":)\\d+", "<milliseconds>"),
          new Mask("\\[(null|\\d+)(,null|,\\d+){359}]", "<360 intervals>"),
          new Mask("(?<=\"port\":|127\\.0\\.0\\.1:)\\d+", "<port>"),
          new Mask("(?<=\"cursor\":\")[\\w-]+", "<cursor>"),
          new Mask("(?<=\"(id|credential|token)\":\")\\w+", "<random>"),
          new Mask("whsec_[^\"]+", "<secret>"),
          new Mask("(?<=\"lease\":)\".*]", "<a lease, and events of any partition>"),
          new Mask("(?<=W/\")[\\w-]+", "<checksum>"));

  private record Mask(String pattern, String name) {}

  private final Golden golden = Golden.named("responses");

  @TempDir private Path directory;
  @AutoClose private ServerProcess server;

  @AutoClose
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private String token;

  @Test
  void everyExampleIsAnsweredAsBefore() throws Exception {
    start();
    ApiDescription api = ApiDescription.parse(send(request("/openapi.yaml")).body());
    RequestGenerator maker = new RequestGenerator(api, Set.of());

    ApiRequest cluster = maker.examples(api.operation("createCluster")).getFirst();
    ask(List.of(cluster.with(Location.BODY, "num_brokers", "1")));
    for (Operation operation :
        api.operations().stream().sorted(comparingInt(each -> LAST.indexOf(each.id()))).toList()) {
      if (!OF_THREE.contains(operation.id())) {
        ask(maker.examples(operation));
      }
    }
    for (String id : OF_THREE) {
      ask(maker.examples(api.operation(id)));
    }

    golden.verify();
  }

  private void ask(List<ApiRequest> examples) throws IOException, InterruptedException {
    for (ApiRequest given : examples) {
      ApiRequest example = withoutPort(given);
      String answer = shown(example.operation(), wholeAnswerTo(example));
      for (Mask mask : MASKS) {
        answer = answer.replaceAll(mask.pattern(), mask.name());
      }
      golden.add(example.toString().strip(), answer);
    }
  }

  /** The port of an example may be taken on this machine. */
  private static ApiRequest withoutPort(ApiRequest example) {
    return example.operation().id().equals("updateCluster")
        ? example.with(Location.BODY, "kafka_port", "null")
        : example;
  }

  /** A search answers after a second with what it has found so far. Only a whole answer counts. */
  private HttpResponse<String> wholeAnswerTo(ApiRequest example)
      throws IOException, InterruptedException {
    return isSearch(example.operation())
        ? await()
            .atMost(PATIENCE)
            .until(() -> send(example), answer -> !answer.body().contains("\"cursor\""))
        : send(example);
  }

  private void start() throws Exception {
    Path file = directory.resolve("tokens.json");
    Tokens tokens = new Tokens(new TokenFile(new SystemDisk(), file), InstantSource.system());
    token = tokens.create("admin", Permissions.ALL, Optional.empty()).secret().reveal();
    TestServer fixture = new TestServer(directory);
    String data = fixture.dataDirectory().toString();
    server =
        ServerProcess.start(
            fixture.command(
                "--port",
                "0",
                "--data-dir",
                data,
                "--tokens",
                file.toString(),
                "--kafka-port",
                "off"),
            PATIENCE);
  }

  private HttpResponse<String> send(ApiRequest example) throws IOException, InterruptedException {
    HttpRequest.Builder request = request(example.target());
    example.headers().forEach(header -> request.header(header.name(), header.value()));
    if (!example.mediaType().isEmpty()) {
      request.header("Content-Type", example.mediaType());
    }
    return send(
        request.method(example.operation().method(), BodyPublishers.ofByteArray(example.body())));
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return client.send(request.build(), BodyHandlers.ofString(UTF_8));
  }

  private HttpRequest.Builder request(String target) {
    return HttpRequest.newBuilder(server.url().resolve(target))
        .timeout(PATIENCE)
        .header("Authorization", "Bearer " + token);
  }

  private static String shown(Operation operation, HttpResponse<String> answer) {
    StringBuilder text = new StringBuilder().append(answer.statusCode()).append('\n');
    answer
        .headers()
        .map()
        .forEach(
            (name, values) -> {
              if (!FRAMING.contains(name)) {
                values.forEach(value -> text.append(name).append(": ").append(value).append('\n'));
              }
            });
    if (!HEAD_ONLY.contains(operation.id())) {
      text.append('\n').append(isSearch(operation) ? byPartition(answer.body()) : answer.body());
    }
    return text.toString();
  }

  private static boolean isSearch(Operation operation) {
    return operation.id().equals("search");
  }

  /**
   * Found events come by their times, and the events of one publish may differ by a millisecond.
   */
  private static String byPartition(String found) {
    JsonNode answer = Api.parse(found);
    ArrayNode events = answer.withArrayProperty("events");
    var sorted =
        events.valueStream().sorted(comparingInt(event -> event.get("partition").asInt())).toList();
    events.removeAll().addAll(sorted);
    return answer.toString();
  }
}
