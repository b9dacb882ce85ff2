package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Comparator.comparingInt;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.testkit.Golden;
import io.ottla.testkit.HangTimeout;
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
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/**
 * Sends every example request in {@code /openapi.yaml} to a fresh server and compares the
 * responses, including headers, with a golden file. Values that vary between runs are replaced by
 * placeholders such as {@code <uuid>}.
 *
 * <p>Most examples run against a single-broker cluster, which rules out replica lag and leader
 * changes.
 */
@Tag("merge")
class ExampleResponsesIT {

  /**
   * Operations that run last and in this order, because each deletes something that earlier ones
   * need.
   */
  private static final List<String> DESTRUCTIVE_OPERATIONS =
      List.of(
          "revokeToken",
          "deleteQueue",
          "deleteWebhook",
          "deleteIncomingWebhook",
          "deleteSchedule",
          "deleteSchemaVersion",
          "deleteSubject",
          "deleteConsumer",
          "deleteGroup",
          "deleteEvents",
          "deleteTopic",
          "deleteCluster");

  /** Operations that need a cluster with three brokers. */
  private static final List<String> THREE_BROKER_OPERATIONS =
      List.of("createCluster", "stopBroker", "startBroker");

  /**
   * Operations whose response bodies are not compared, because they are files, have their own
   * golden files, or depend on the machine's disk.
   */
  private static final Set<String> HEADERS_ONLY_OPERATIONS =
      Set.of(
          "describeDisks",
          "describeProblems",
          "getMetrics",
          "getOpenApi",
          "getDocs",
          "getDocsFile",
          "getConsole",
          "getConsoleFile",
          "getIcon");

  /** The framing and date headers, which are left out of the golden file. */
  private static final Set<String> IGNORED_HEADERS =
      Set.of("content-length", "transfer-encoding", "date");

  /** Replacements for values that vary between runs. */
  private static final List<Mask> MASKS =
      List.of(
          new Mask("[0-9]+(?=,\"in_sync\")", "<bytes>"),
          new Mask("(?<=\"uid\":\")[\\w-]+", "<uid>"),
          new Mask("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}", "<uuid>"),
          new Mask("20\\d\\d-?\\d\\d-?\\d\\dT[\\d:.]+Z", "<time>"),
          new Mask("(?<=\":)\\d{13}\\b", "<milliseconds>"),
          new Mask("(?<=_at_ms\":\")\\d+", "<milliseconds>"),
          new Mask("(?<=\"(lag_ms|duration_ms)\":)\\d+", "<milliseconds>"),
          new Mask("\\[(null|\\d+)(,null|,\\d+){359}]", "<360 intervals>"),
          new Mask("(?<=\"port\":|127\\.0\\.0\\.1:)\\d+", "<port>"),
          new Mask("(?<=\"cursor\":\")[\\w-]+", "<cursor>"),
          new Mask("(?<=\"(id|credential|token)\":\")\\w+", "<random>"),
          new Mask("(?<=\"(used|limit)\":)\\d+", "<amount>"),
          new Mask(
              "(?<=\"state\":)\"(running|completed)\",\"requested_at.*?\"waiting\":\\[.*?]",
              "<progress>"),
          new Mask("whsec_[^\"]+", "<secret>"),
          new Mask("(?<=\"lease\":)\".*]", "<a lease, and events of any partition>"),
          new Mask("(?<=W/\")[\\w-]+", "<checksum>"));

  private record Mask(String pattern, String placeholder) {}

  private final Golden golden = Golden.named("responses");

  @TempDir private Path directory;
  @AutoClose private ServerProcess server;

  @AutoClose
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private String token;

  @Test
  void exampleResponsesMatchGoldenFile() throws Exception {
    startServer();
    ApiDescription api = ApiDescription.parse(send(request("/openapi.yaml")).body());
    RequestGenerator generator = new RequestGenerator(api, Set.of());

    ApiRequest cluster = generator.examples(api.operation("createCluster")).getFirst();
    recordResponses(List.of(cluster.with(Location.BODY, "num_brokers", "1")));
    for (Operation operation :
        api.operations().stream()
            .sorted(comparingInt(op -> DESTRUCTIVE_OPERATIONS.indexOf(op.id())))
            .toList()) {
      if (!THREE_BROKER_OPERATIONS.contains(operation.id())) {
        recordResponses(generator.examples(operation));
      }
    }
    for (String id : THREE_BROKER_OPERATIONS) {
      recordResponses(generator.examples(api.operation(id)));
    }

    golden.verify();
  }

  private void recordResponses(List<ApiRequest> examples) throws IOException, InterruptedException {
    for (ApiRequest original : examples) {
      ApiRequest example = withoutKafkaPort(original);
      String response = format(example.operation(), sendUntilComplete(example));
      for (Mask mask : MASKS) {
        response = response.replaceAll(mask.pattern(), mask.placeholder());
      }
      golden.add(example.toString().strip(), response);
    }
  }

  /** Clears the example's Kafka port, which may already be in use on this machine. */
  private static ApiRequest withoutKafkaPort(ApiRequest example) {
    return example.operation().id().equals("updateCluster")
        ? example.with(Location.BODY, "kafka_port", "null")
        : example;
  }

  /**
   * Sends the request. A search returns partial results after one second, so it is retried until
   * the result is complete.
   */
  private HttpResponse<String> sendUntilComplete(ApiRequest example)
      throws IOException, InterruptedException {
    return isSearch(example.operation())
        ? await().until(() -> send(example), response -> !response.body().contains("\"cursor\""))
        : send(example);
  }

  private void startServer() throws Exception {
    Path tokenFile = directory.resolve("tokens.json");
    Tokens tokens = new Tokens(new TokenFile(new SystemDisk(), tokenFile), InstantSource.system());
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
                "--token-file",
                tokenFile.toString(),
                "--kafka-port",
                "off"),
            HangTimeout.DURATION);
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
        .timeout(HangTimeout.DURATION)
        .header("Authorization", "Bearer " + token);
  }

  private static String format(Operation operation, HttpResponse<String> response) {
    StringBuilder text = new StringBuilder().append(response.statusCode()).append('\n');
    response
        .headers()
        .map()
        .forEach((name, values) -> {
          if (!IGNORED_HEADERS.contains(name)) {
            values.forEach(value -> text.append(name).append(": ").append(value).append('\n'));
          }
        });
    if (!HEADERS_ONLY_OPERATIONS.contains(operation.id())) {
      text.append('\n')
          .append(isSearch(operation) ? sortByPartition(response.body()) : response.body());
    }
    return text.toString();
  }

  private static boolean isSearch(Operation operation) {
    return operation.id().equals("search");
  }

  /**
   * Sorts search results by partition. The server orders them by timestamp, which is not
   * deterministic: the events of one publish request may differ by a millisecond.
   */
  private static String sortByPartition(String body) {
    JsonNode response = Api.parse(body);
    ArrayNode events = response.withArrayProperty("events");
    var sorted =
        events.valueStream().sorted(comparingInt(event -> event.get("partition").asInt())).toList();
    events.removeAll().addAll(sorted);
    return response.toString();
  }
}
