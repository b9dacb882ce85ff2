package io.ottla.system;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Black-box tests of the configuration file and of {@code ottla config}. */
@Tag("merge")
class ConfigurationIT {

  @TempDir private Path directory;

  private ServerProcess start(String... settings) throws IOException, InterruptedException {
    Path file = directory.resolve("etc").resolve("ottla.yaml");
    Files.createDirectories(file.getParent());
    Files.write(file, List.of(settings));
    return ServerProcess.start(
        new TestServer(directory)
            .command("--config", file.toString(), "--port", "0", "--kafka-port", "off"),
        HangTimeout.DURATION);
  }

  private static Socket connect(ServerProcess server) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.url().getPort());
    socket.setSoTimeout(HangTimeout.MILLIS);
    return socket;
  }

  private static void send(Socket socket, String request) throws IOException {
    socket.getOutputStream().write(request.getBytes(US_ASCII));
  }

  /** Reads the status line of an HTTP response. */
  private static String readStatusLine(Socket socket) throws IOException {
    StringBuilder line = new StringBuilder();
    int next = socket.getInputStream().read();
    while (next >= 0 && next != '\r') {
      line.append((char) next);
      next = socket.getInputStream().read();
    }
    return line.toString();
  }

  private List<JsonNode> accessLog() throws IOException {
    return Files.readAllLines(directory.resolve("etc/log/access.log")).stream()
        .map(Api::parse)
        .toList();
  }

  @Test
  void enforcesConfiguredLimitsAndWritesAccessLog() throws Exception {
    try (ServerProcess server =
            start(
                "data_dir: data",
                "limits:",
                "  request_body: 1MiB",
                "  request_timeout: 5s",
                "  reader_timeout: 2s",
                "  idle_timeout: 5s",
                "  topic_partitions: 2",
                "log:",
                "  format: json",
                "  access: log/access.log");
        Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c").put("num_brokers", 1)).expect(201);
      api.post("/topic", Api.object().put("name", "t").put("partitions", 1)).expect(201);

      JsonNode error =
          api.post("/topic", Api.object().put("name", "u").put("partitions", 3)).expect(400);
      assertThat(error.path("detail").asString()).isEqualTo("partitions must be between 1 and 2");
      api.post("/events?topic=t", "application/octet-stream", new byte[(1 << 20) + 1]).expect(413);
      assertStalledReaderTimesOut(server, api);
      assertSlowClientsTimeOut(server);

      assertThat(accessLog())
          .anySatisfy(line -> {
            assertThat(line.path("method").asString()).isEqualTo("POST");
            assertThat(line.path("path").asString()).isEqualTo("/events");
            assertThat(line.path("status").asInt()).isEqualTo(413);
            assertThat(line.path("remote").asString()).isEqualTo("127.0.0.1");
          })
          .noneSatisfy(line -> assertThat(line.toString()).contains("topic=t"));
      assertThat(directory.resolve("etc/data")).isDirectory();
      assertThat(Files.readAllLines(server.log()).stream().filter(line -> line.startsWith("{")))
          .isNotEmpty()
          .allSatisfy(line -> assertThat(Api.parse(line).path("level").asString()).isNotEmpty());
    }
  }

  private static void assertSlowClientsTimeOut(ServerProcess server) throws IOException {
    try (Socket partialRequest = connect(server);
        Socket idle = connect(server)) {
      send(partialRequest, "GET /health/live HTTP/1.1\r\nHost: localhost\r\n");
      send(idle, "GET /health/live HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");

      assertThat(readStatusLine(partialRequest)).contains("408");
      assertThat(readStatusLine(idle)).contains("200");
      assertThat(idle.getInputStream().readAllBytes()).isNotEmpty(); // blocks until EOF
    }
  }

  private void assertStalledReaderTimesOut(ServerProcess server, Api api) throws Exception {
    for (int i = 0; i < 12; i++) {
      api.post("/events?topic=t", "application/octet-stream", new byte[1_000_000]).expect(201);
    }
    try (Socket stalled = connect(server)) {
      send(
          stalled,
          """
          GET /events?topic=t&partition=0&offset=0&max_bytes=16777216 HTTP/1.1\r
          Host: localhost\r
          X-Request-Id: stalled\r
          \r
          """);

      await()
          .untilAsserted(() ->
              assertThat(accessLog())
                  .anyMatch(line -> line.path("request_id").asString().equals("stalled")));
      assertThat(stalled.getInputStream().readAllBytes().length)
          .as("bytes received before the server closed the connection")
          .isLessThan(12_000_000);
    }
  }

  @Test
  void connectionOverLimitWaitsUntilAnotherCloses() throws Exception {
    try (ServerProcess server = start("limits:", "  connections: 1");
        Socket first = awaitConnection(server);
        Socket second = connect(server)) {
      send(second, "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n");
      second.setSoTimeout(300);
      assertThatThrownBy(() -> readStatusLine(second)).isInstanceOf(SocketTimeoutException.class);

      first.shutdownOutput();

      second.setSoTimeout(HangTimeout.MILLIS);
      assertThat(readStatusLine(second)).contains("200");
    }
  }

  @Test
  void rejectsConnectionOverPerAddressLimitWith429() throws Exception {
    try (ServerProcess server = start("limits:", "  connections_per_address: 1");
        Socket first = awaitConnection(server)) {
      try (Socket second = connect(server)) {
        send(second, "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n");
        assertThat(readStatusLine(second)).contains("429");
      }

      first.shutdownOutput();
      await().until(() -> canConnect(server));
    }
  }

  /**
   * Retries until a connection is served. The connection of the readiness check may still be
   * closing, and counts toward the limit until it is closed.
   */
  private static Socket awaitConnection(ServerProcess server) {
    // A server that is still cold may take longer than the grace period of a new connection.
    return await()
        .ignoreExceptionsInstanceOf(SocketException.class)
        .until(() -> tryConnect(server), Optional::isPresent)
        .orElseThrow();
  }

  private static boolean canConnect(ServerProcess server) throws IOException {
    Optional<Socket> socket = tryConnect(server);
    if (socket.isPresent()) {
      socket.get().close();
    }
    return socket.isPresent();
  }

  /**
   * Opens a connection and sends a request that gives it an owner, so that it is not evicted.
   * Returns the open socket, or empty if the request was rejected.
   */
  private static Optional<Socket> tryConnect(ServerProcess server) throws IOException {
    Socket socket = connect(server);
    send(socket, "GET /topic HTTP/1.1\r\nHost: localhost\r\n\r\n");
    if (readStatusLine(socket).contains("200")) {
      return Optional.of(socket);
    }
    socket.close();
    return Optional.empty();
  }

  @Test
  void reportsAllConfigErrorsTogetherWithExitCodeTwo() throws Exception {
    Path file = Files.writeString(directory.resolve("o.yaml"), "prot: 1\nmemory: 2\nhost: [a]\n");

    for (var result :
        List.of(
            new TestServer(directory).runUntilExit("--config", file.toString()),
            new TestServer(directory).config("--config", file.toString()))) {
      assertThat(result.exitCode()).isEqualTo(2);
      assertThat(result.output())
          .contains(
              "o.yaml:1: unknown setting prot; did you mean port?",
              "o.yaml:2: memory must be a size",
              "o.yaml:3: host must be a non-empty string")
          .doesNotContain("\tat ");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--token-file=no.json", "--tls-cert=no.pem --tls-key=no.pem"})
  void configCommandValidatesTokenAndTlsFiles(String options) throws Exception {
    String[] arguments = options.split(" ", -1);

    TestServer.ProcessResult result = new TestServer(directory).config(arguments);

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.output()).startsWith("ottla: ").contains("no.").doesNotContain("\tat ");
    assertThat(new TestServer(directory).runUntilExit(arguments).exitCode()).isEqualTo(1);
  }

  @Test
  void configCommandPrintsEffectiveValuesAndTheirSources() throws Exception {
    TestServer.ProcessResult result = new TestServer(directory).config("--port", "9");

    assertThat(result.exitCode()).isZero();
    assertThat(result.output())
        .containsPattern("(?m)^port: 9 +# --port$")
        .containsPattern("(?m)^host: 127.0.0.1 +# default$");
    assertThat(directory.resolve("ottla-data")).doesNotExist();
  }
}
