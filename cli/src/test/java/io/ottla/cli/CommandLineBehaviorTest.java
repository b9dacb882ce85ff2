package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.cli.terminal.Console;
import io.ottla.driver.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CommandLineBehaviorTest {
  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void notFoundPrintsOneLineAndExitsWith3() {
    shell.server.stub(
        "GET /topic/nope",
        404,
        "{\"code\":\"topic_not_found\",\"retriable\":false,\"detail\":\"topic nope does not"
            + " exist\"}");

    for (String[] command :
        new String[][] {{"topic", "describe", "nope"}, {"produce", "nope"}, {"consume", "nope"}}) {
      assertThat(shell.run(command))
          .isEqualTo(new Result(3, "", "ottla: topic nope does not exist (topic_not_found)\n"));
    }
  }

  @Test
  void rejectedRequestExitsWith1() {
    shell.server.stub(
        "POST /topic",
        409,
        "{\"code\":\"topic_exists\",\"retriable\":false,\"detail\":\"there is\\none\"}");

    assertThat(shell.run("topic", "create", "liked"))
        .isEqualTo(new Result(1, "", "ottla: there is one (topic_exists)\n"));
  }

  @Test
  void unreachableServerExitsWith4() throws IOException {
    String url = "http://127.0.0.1:" + FreePorts.find(1).getFirst();

    for (String[] command :
        new String[][] {
          {"topic", "list", "--url", url},
          {"status", "--url", url},
          {"produce", "t", "--url", url},
          {"consume", "t", "--url", url}
        }) {
      Result result = shell.run(command);
      assertThat(result.exitCode()).isEqualTo(4);
      assertThat(result.err().lines())
          .singleElement()
          .asString()
          .startsWith("ottla: No response from " + url)
          .endsWith("(no_response)");
    }
  }

  @Test
  void usageErrorPrintsOneLineAndExitsWith2() {
    for (String[] command :
        new String[][] {
          {"topic", "list", "--nonsense"},
          {"topic", "nonsense"},
          {"topic"},
          {"topic", "describe"},
          {"broker", "stop", "c1", "x"},
          {"consume", "t", "-o", "soon"},
          {"topic", "list", "--url", "localhost"}
        }) {
      Result result = shell.run(command);
      assertThat(result.exitCode()).as(String.join(" ", command)).isEqualTo(2);
      assertThat(result.err().lines()).singleElement().asString().startsWith("ottla: ");
      assertThat(result.out()).isEmpty();
    }
  }

  @Test
  void helpPrintsToStdoutAndListsExitCodes() {
    Result result = shell.run("topic", "list", "--help");

    assertThat(result.exitCode()).isZero();
    assertThat(result.out())
        .startsWith("Usage: ./ottla topic list")
        .contains(
            "--url=URL", "--json", "--cluster=CLUSTER", "Exit codes:", "4   no response from");
    assertThat(result.err()).isEmpty();
  }

  @Test
  void printsVersion() {
    assertThat(shell.run("--version").out()).startsWith("ottla ");
    assertThat(shell.run("topic", "list", "--version").out()).startsWith("ottla ");
  }

  @Test
  void urlOptionOverridesEnvironmentVariable() throws IOException {
    try (Shell other = new Shell()) {
      stubNoTopics(other);

      Result result = shell.run("topic", "list", "--url", other.server.url().toString());

      assertThat(result.exitCode()).isZero();
      assertThat(shell.server.received()).isEmpty();
    }
  }

  private static void stubNoTopics(Shell target) {
    target.server.stub("GET /topic", 200, "{\"topics\":[]}");
    target.server.stub("GET /topic?limit=1", 200, "{\"topics\":[]}");
    target.server.stub("GET /topic?view=summary", 200, "{\"topics\":[]}");
  }

  /** Runs a command whose writes to stdout fail with the given OS error message. */
  private Result runWithFailingStdout(String message, String... arguments) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    OutputStream failingStdout =
        new OutputStream() {
          @Override
          public void write(int oneByte) throws IOException {
            throw new IOException(message);
          }
        };
    Map<String, String> environment = Map.of("OTTLA_URL", shell.server.url().toString());
    Console console =
        new Console(InputStream.nullInputStream(), failingStdout, err, environment, "");
    int exitCode = Main.run(console, arguments);
    return new Result(exitCode, "", err.toString(StandardCharsets.UTF_8));
  }

  @Test
  void exitsQuietlyOnBrokenPipe() {
    stubNoTopics(shell);

    for (String[] command : new String[][] {{"topic", "list"}, {"--help"}, {"completion"}}) {
      assertThat(runWithFailingStdout("Broken pipe", command)).isEqualTo(new Result(0, "", ""));
    }
  }

  @Test
  void stdoutWriteFailureExitsWith1() {
    stubNoTopics(shell);
    String diskFull = "No space left on device";

    for (String[] command : new String[][] {{"topic", "list"}, {"--help"}, {"completion"}}) {
      assertThat(runWithFailingStdout(diskFull, command))
          .isEqualTo(new Result(1, "", "ottla: cannot write output: " + diskFull + "\n"));
    }
  }

  @Test
  void suggestsCorrectionForMistypedCommandOrOption() {
    assertThat(shell.run("topic", "creat", "x").err())
        .startsWith("ottla: unknown command \"creat\"; did you mean create?");
    assertThat(shell.run("produce", "t", "--partitoin", "3").err())
        .startsWith("ottla: unknown option --partitoin; did you mean --partition?");
    assertThat(shell.run("topc", "list").err())
        .startsWith("ottla: unknown command \"topc\"; did you mean topic?");
    assertThat(shell.run("server").err())
        .startsWith("ottla: unknown command \"server\"; did you mean serve?");
    assertThat(shell.run("topic", "describe", "a", "b").err())
        .startsWith("ottla: unexpected argument \"b\"");
  }

  @Test
  void acceptsUnderscoreInHostName() {
    assertThat(shell.run("topic", "list", "--url", "http://no_such_host.invalid:8080").err())
        .contains("unknown host");
  }

  @Test
  void escapesTerminalControlCharactersInResponses() {
    shell.server.stub("GET /topic/liked", 200, Shell.TOPIC.replace("lz4", "\\u001b[2J"));
    shell.server.stub(
        "GET /topic/t", 404, "{\"code\":\"c\",\"retriable\":false,\"detail\":\"\\u001b[2J\"}");

    assertThat(shell.runWithInput("12", "", "topic", "describe", "liked").out())
        .contains("\\x1b[2J");
    assertThat(shell.runWithInput("12", "", "topic", "describe", "t").err()).contains("\\x1b[2J");
  }

  @Test
  void tokenWithLineBreakIsRejectedWithoutPrintingIt() {
    Result result = shell.withEnv("OTTLA_TOKEN", "secret\r").run("topic", "list");

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.err()).contains("token").doesNotContain("secret");
  }

  @Test
  void schemaFromStandardInputMustBeUtf8() {
    var err = new ByteArrayOutputStream();
    var in = new ByteArrayInputStream(new byte[] {'"', (byte) 0xe9, '"'});
    var console = new Console(in, err, err, Map.of("OTTLA_URL", shell.server.url().toString()), "");

    int exitCode = Main.run(console, "schema", "register", "s", "-", "--type=avro", "--cluster=c1");

    assertThat(exitCode).isEqualTo(2);
    assertThat(shell.server.received()).isEmpty();
  }

  @Test
  void globalOptionsMayPrecedeCommand() {
    shell.server.stub("GET /topic?cluster=c1", 200, "{\"topics\":[]}");
    shell.server.stub("GET /topic?cluster=c1&limit=1", 200, "{\"topics\":[]}");
    String url = shell.server.url().toString();

    Result list = shell.run("--url", url, "--json", "--cluster=c1", "topic", "list");
    Result status = shell.run("--url", "nowhere", "status");

    assertThat(list).isEqualTo(new Result(0, "{\"topics\":[]}\n", ""));
    assertThat(status.err()).startsWith("ottla: invalid server URL");
    assertThat(shell.run("-V").out()).startsWith("ottla ");
  }

  @Test
  void globalOptionsAreMovedAfterFullCommandName() {
    assertThat(GlobalOptions.moveAfterCommand(List.of("--url", "U", "work", "--cluster", "c1")))
        .containsExactly("work", "--url", "U", "--cluster", "c1");
    assertThat(
            GlobalOptions.moveAfterCommand(List.of("--json", "--url=U", "backup", "delete", "c1")))
        .containsExactly("backup", "delete", "--json", "--url=U", "c1");
  }

  @Test
  void translatesFieldNamesInErrorsToOptionNames() {
    shell.server.stub(
        "POST /cluster",
        400,
        "{\"code\":\"invalid_request\",\"retriable\":false,\"detail\":\"\\\"num_brokers\\\" must be"
            + " from 1 to 9.\"}");

    assertThat(shell.run("cluster", "create", "c", "--brokers", "99").err())
        .isEqualTo("ottla: --brokers must be from 1 to 9. (invalid_request)\n");
  }

  @Test
  void helpDoesNotWrapInsideUrlOrOption() {
    for (String[] command :
        new String[][] {{"topic", "create"}, {"produce"}, {"consume"}, {"offset", "reset"}}) {
      String[] help = Arrays.copyOf(command, command.length + 1);
      help[command.length] = "--help";
      assertThat(shell.run(help).out()).contains("http://127.0.0.1:8080.\n").doesNotContain("-\n");
    }
  }
}
