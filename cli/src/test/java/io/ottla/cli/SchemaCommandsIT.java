package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.CliProcess.Result;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the schema commands against one server, whose second cluster is the target of an import. */
@Tag("soak")
class SchemaCommandsIT {
  private static final String MONEY =
      "{'type':'record','name':'Money','fields':[{'name':'cents','type':'int'}]}";
  private static final String ORDER =
      "{'type':'record','name':'Order','fields':[{'name':'total','type':'Money'}]}";

  @TempDir static Path directory;
  private static ServerProcess server;
  private static CliProcess cli;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    server = CliProcess.startServer(directory);
    cli = CliProcess.forServer(server, directory);
    run("", "cluster create c1 --brokers 1 --partitions 1");
    run("", "cluster create c2 --brokers 1 --partitions 1");
  }

  @AfterAll
  static void stop() throws InterruptedException {
    server.kill();
  }

  @Test
  void mistypedSubjectGetsAWarning() throws IOException {
    for (String command : List.of("check full - --type avro", "compatibility full")) {
      Result result = attempt("'int'", "schema " + command + " --cluster c2");

      assertThat(result.exitCode()).isZero();
      assertThat(result.err()).contains("subject full has no versions");
    }
  }

  @Test
  void missingSelectorChangesNothing() throws IOException {
    run("'int'", "schema register kept - --type avro --cluster c2");

    Result deletion = attempt("", "schema delete kept --cluster c2");
    // The two spaces enclose an empty subject.
    Result change = attempt("", "schema compatibility  --set none --cluster c2");

    assertThat(deletion.exitCode()).isEqualTo(2);
    assertThat(deletion.err()).contains("VERSION or --all");
    assertThat(change.err()).contains("a name must not be empty");
    assertThat(attempt("", "schema compatibility --cluster c2").out())
        .content()
        .doesNotContain("NONE");
    run("", "schema delete kept --all --yes --cluster c2");
  }

  @Test
  void addingAPropertyToAnOpenSchemaHasAWayOut() throws IOException {
    String register = "schema register people - --type json --cluster c2";
    String wider = "{'properties':{'name':{},'phone':{'type':'string'}}}";

    assertThat(attempt("{'properties':{'name':{}}}", register).err()).contains("--set FORWARD");
    assertThat(attempt(wider, register).err())
        .contains("level FORWARD", "ottla schema compatibility people --set");

    run("", "schema compatibility people --set FORWARD --cluster c2");
    run(wider, register);
  }

  @Test
  void copyKeepsTheBytesAndPartitionsOfKeysWithASchema() throws Exception {
    run(MONEY, "schema register rows-key - --type avro --cluster c2");
    run("['string','long']", "schema register rows-value - --type avro --cluster c2");
    run("", "topic create rows --partitions 7 --schema-validation framed --cluster c2");
    run("", "topic create rows-copy --partitions 7 --cluster c2");
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (int cents = 0; cents < 5; cents++) {
        String event = "{\"key\":{\"cents\":%s},\"value\":1}".formatted(cents);
        HttpRequest request =
            HttpRequest.newBuilder(server.url().resolve("/events?topic=rows"))
                .POST(BodyPublishers.ofString(event))
                .build();
        assertThat(http.send(request, BodyHandlers.discarding()).statusCode()).isEqualTo(201);
      }
    }
    run("{'cents':4}=1\n", "produce rows --key-delimiter =");

    run(run("", "consume rows --json") + "\n", "produce rows-copy --from-json");

    assertThat(run("", "consume rows --json")).contains("\"key\":{\"cents\":4},\"key_schema_id\":");
    assertThat(storedKeys("rows")).hasSize(5).isEqualTo(storedKeys("rows-copy"));
  }

  private static Set<String> storedKeys(String topic) throws IOException {
    return run("", "consume " + topic + " --raw --json")
        .lines()
        .map(line -> line.replaceAll(".*(\"partition\":\\d+).*(\"key.*\",)\"value.*", "$1 $2"))
        .collect(Collectors.toSet());
  }

  @Test
  void validatedTopicIsWrittenAndReadAsJson() throws IOException {
    run(MONEY, "schema register prices-value - --type avro --cluster c2");
    run("", "topic create prices --schema-validation framed --cluster c2");
    run("{'cents':21}\n", "produce prices");

    assertThat(attempt("{'cents':1}\n{'cents':true}\n", "produce prices").err())
        .contains("line 2", "/cents");
    assertThat(run("", "schema rejections prices --cluster c2")).contains("/cents");
    assertThat(run("", "consume prices")).contains("{\"cents\":21}");
    assertThat(run("", "consume prices --raw --json")).contains("value_base64");
    assertThat(attempt("'int'", "schema check prices-value - --type avro --cluster c2").err())
        .contains("incompatible with");
    assertThat(run("", "schema list")).isEqualTo(run("", "schema list --cluster c1"));
  }

  @Test
  void importKeepsVersionsReferencesAndDeletionsAndCanBeRepeated() throws IOException {
    run("'int'", "schema register types/money - --type avro --cluster c1");
    run("", "schema compatibility types/money --set none --cluster c1");
    run(MONEY, "schema register types/money - --type avro --cluster c1");
    run("", "schema delete types/money 1 --cluster c1 --yes");
    run(ORDER, "schema register order - --type avro --reference Money=types/money:2 --cluster c1");

    for (int i = 0; i < 2; i++) {
      run("", "schema import " + server.url().resolve("/registry/c1") + " --cluster c2");
    }

    for (String command :
        List.of("list types/money", "get order --json", "compatibility types/money")) {
      assertThat(run("", "schema " + command + " --cluster c2"))
          .isEqualTo(run("", "schema " + command + " --cluster c1"));
    }
  }

  private static String run(String input, String command) throws IOException {
    Result result = attempt(input, command);
    assertThat(result.exitCode()).as("%s: %s", command, result.err()).isZero();
    return String.join("\n", result.lines());
  }

  private static Result attempt(String input, String command) throws IOException {
    return cli.runWithText(input.replace('\'', '"'), Map.of(), command.split(" "));
  }
}
