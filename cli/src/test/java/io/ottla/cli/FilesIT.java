package io.ottla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.cli.Shell.Result;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests imports and exports with a real server. In inputs, an apostrophe stands for a quote. */
@Tag("merge")
class FilesIT {
  @RegisterExtension static final SharedServer server = new SharedServer();

  private static final AtomicInteger topicCount = new AtomicInteger();
  private static final int FORWARD = 0;
  private static final int LOSE_RESPONSE = -1;

  private final String topic = "files-" + topicCount.incrementAndGet();

  @TempDir private Path directory;
  @AutoClose private Shell shell;

  @BeforeEach
  void createTopic() throws IOException {
    shell = new Shell().withEnv("OTTLA_URL", server.process().url().toString());
    assertThat(shell.run("topic", "create", topic, "--retention", "unlimited").exitCode()).isZero();
  }

  private Result produce(String name, String content, String... options) throws IOException {
    Path file = directory.resolve(name);
    try (OutputStream out =
        name.endsWith(".gz")
            ? new GZIPOutputStream(Files.newOutputStream(file))
            : Files.newOutputStream(file)) {
      out.write(content.replace('\'', '"').getBytes(UTF_8));
    }
    return run(List.of("produce", topic, file.toString()), options);
  }

  private List<String> consume(String... options) {
    return run(List.of("consume", topic), options).out().replace('"', '\'').lines().toList();
  }

  private Result run(List<String> command, String... options) {
    return shell.run(Stream.concat(command.stream(), Stream.of(options)).toArray(String[]::new));
  }

  static Stream<Arguments> files() {
    String indented = "[\n  {\n    'id': 'u1'\n  },\n  {\n    'id': 'Doe, Jo'\n  }\n]\n";
    return Stream.of(
        Arguments.of("people.json", indented),
        Arguments.of("PEOPLE.JSON.gz", indented),
        Arguments.of("people.ndjson", "\ufeff{'id':'u1'}\r\n\r\n\ufeff{'id':'Doe, Jo'}\n\n"),
        Arguments.of("people.jsonl.gz", "{'id':'u1'}\n{'id':'Doe, Jo'}"),
        Arguments.of("people.csv", "\ufeffid\r\nu1\r\n'Doe, Jo'\r\n"),
        Arguments.of("people.tsv.gz", "id\nu1\nDoe, Jo\n"));
  }

  @ParameterizedTest
  @MethodSource("files")
  void theExtensionSelectsTheFormat(String name, String content) throws IOException {
    Result result = produce(name, content);

    assertThat(result.exitCode()).as(result.err()).isZero();
    assertThat(consume("-f", "%v%h\\n")).containsExactly("{'id':'u1'}", "{'id':'Doe, Jo'}");
  }

  @Test
  void theFormatOptionOverridesTheExtension() throws IOException {
    produce("a.csv", "id\n\n", "--format", "lines");
    produce("a.txt", "id\n007\n", "--format", "csv");

    assertThat(consume()).containsExactly("id", "", "{'id':'007'}");
  }

  @Test
  void blankLinesBetweenRecordsChangeNothing() throws IOException {
    assertThat(
            produce("keyed", "{'id':'u1'}\n \n{'id':'u2'}\n\n", "--key-pointer", "/id").exitCode())
        .isZero();
    assertThat(produce("split", "u3:1\n\n", "-k", ":").exitCode()).isZero();
    assertThat(produce("dump", "\n{'key':'u4','value':1}\n\n", "--from-json").exitCode()).isZero();

    assertThat(consume("-f", "%k\\n")).containsExactly("u1", "u2", "u3", "u4");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'id':'u1','total':NaN}",
        "{'id':'u2'},",
        "{'id':'u3','name':'Cu",
        "{'id':1}{'id':2}"
      })
  void damageAfterTheKeyStopsAtItsLine(String line) throws IOException {
    Result result = produce("people", "{'id':0}\n\n" + line, "--key-pointer", "/id");

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.err()).contains("1 events committed", "ottla: line 3: The line ");
    assertThat(consume()).containsExactly("{'id':0}");
  }

  @Test
  void anotherSeparatorIsRejectedWithTheOption() throws IOException {
    assertThat(produce("a.csv", "a;b\n1;2\n").err()).contains("line 1: ", "Set --separator to ';'");
    assertThat(produce("a.csv", "a;b\n1;2\n", "--separator", ";", "--types", "b:number").exitCode())
        .isZero();

    assertThat(consume()).containsExactly("{'a':'1','b':2}");
  }

  @Test
  void aRepeatedImportWithIdsStoresNothing() throws IOException {
    String[] pointers = {"--id-pointer", "/id", "--timestamp-pointer", "/time"};
    produce("a.csv", "id,time\n1,2026-01-31\n", pointers);

    Result again = produce("a.csv", "id,time\n1,2026-01-31\n2,2026-02-01\n", pointers);

    assertThat(again.err()).contains("2 events committed", "1 of them were already stored");
    assertThat(consume("--csv", "--columns", "timestamp,/id"))
        .containsExactly("'timestamp','id'", "'1769817600000','1'", "'1769904000000','2'");
  }

  @Test
  void theSchemaTypesColumnsAndItsRejectionNamesTheLineOfTheFile() throws IOException {
    Path schema =
        Files.writeString(
            directory.resolve("s.json"), "{\"properties\":{\"n\":{\"type\":\"integer\"}}}");
    assertThat(shell.run("schema", "register", topic + "-value", schema.toString()).exitCode())
        .isZero();
    assertThat(shell.run("topic", "alter", topic, "--schema-validation", "plain").exitCode())
        .isZero();

    Result result = produce("a.csv", "zip,n\n'0\n7',1\n\n8,2.5\n9,3\n");

    assertThat(result.exitCode()).isEqualTo(5);
    assertThat(result.err())
        .contains(
            "1 events committed",
            "the events from line 5 on were not committed: ",
            "(schema_violation)");
    assertThat(consume()).containsExactly("{'zip':'0\\n7','n':1}");
  }

  @Test
  void aReusedIdIsNamedByItsLine() throws IOException {
    Result result = produce("a.csv", "id,n\n1,a\n2,a\n2,a\n\n2,b\n", "--id-pointer", "/id");

    assertThat(result.err()).contains("3 events committed", "from line 6 on", "(id_reused)");
  }

  @Test
  void anExportThatFailsIsMalformed() throws IOException {
    produce("a.json", "[1]");

    Result result = run(List.of("consume", topic, "--csv", "--partition", "99"));

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.out()).contains("\n\ufffdThe export is incomplete");
  }

  @Test
  void skipCountsRecords() throws IOException {
    produce("a.json", "[1,2,3]", "--skip", "2");

    assertThat(consume()).containsExactly("3");
  }

  @Test
  void indentedJsonIsExportedAsAValueUnlessItIsRaw() throws IOException {
    produce("one", "{\n  'type': 'paid'\n}", "--whole");
    produce("two", "{'type':'paid'}\n", "--whole");

    assertThat(consume("--json"))
        .hasSize(2)
        .allMatch(line -> line.matches(".*'value':\\{ *'type': ?'paid' ?}.*"));
    assertThat(consume("--json", "--raw"))
        .hasSize(2)
        .allMatch(line -> line.contains("'value_base64'"));
  }

  @Test
  void retriesAfterLostResponsesStoreNothingTwice() throws IOException {
    var uploads = new AtomicInteger();

    assertNumbersArriveOnce(_ -> uploads.incrementAndGet() % 2 == 1 ? LOSE_RESPONSE : FORWARD);

    assertThat(uploads.get()).isGreaterThanOrEqualTo(4);
  }

  @Test
  void requestsShrinkToTheLimitOfAGateway() throws IOException {
    assertNumbersArriveOnce(sizeBytes -> sizeBytes > 50_000 ? 413 : FORWARD);
  }

  /** Imports through a gateway, which decides by the size of an upload what becomes of it. */
  private void assertNumbersArriveOnce(IntUnaryOperator policy) throws IOException {
    List<String> numbers = IntStream.range(0, 10_000).mapToObj(String::valueOf).toList();
    HttpServer gateway =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      gateway.createContext("/", exchange -> forward(client, exchange, policy));
      gateway.start();

      Result result =
          produce(
              "numbers.ndjson",
              String.join("\n", numbers),
              "--url",
              "http://127.0.0.1:" + gateway.getAddress().getPort());

      assertThat(result.err()).contains("10000 events committed");
      assertThat(consume()).isEqualTo(numbers);
    } finally {
      gateway.stop(0);
    }
  }

  private static void forward(HttpClient client, HttpExchange exchange, IntUnaryOperator policy)
      throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      int action = body.length == 0 ? FORWARD : policy.applyAsInt(body.length);
      if (action > 0) {
        exchange.sendResponseHeaders(action, -1);
        return;
      }
      HttpRequest request =
          HttpRequest.newBuilder(server.process().url().resolve(exchange.getRequestURI()))
              .method(exchange.getRequestMethod(), BodyPublishers.ofByteArray(body))
              .header("Content-Type", "application/x-ndjson")
              .build();
      HttpResponse<byte[]> response = client.sendAsync(request, BodyHandlers.ofByteArray()).join();
      if (action == FORWARD) {
        exchange.sendResponseHeaders(response.statusCode(), response.body().length);
        exchange.getResponseBody().write(response.body());
      }
    }
  }
}
