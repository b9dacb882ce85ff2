package io.ottla.cli.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.testkit.HangTimeout;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A bash process that runs commands sequentially and keeps its state between them. Not thread-safe.
 */
public final class ShellSession implements AutoCloseable {
  private static final String EXIT_CODE_MARKER = "=== ended with ";

  private final Path directory;
  private final Map<String, String> environment;
  private final Process shell;
  private final BufferedReader stdout;
  private final Writer stdin;

  public ShellSession(Path directory, Map<String, String> environment) throws IOException {
    this.directory = directory;
    this.environment = environment;
    this.shell = start("bash", "--norc");
    this.stdout = shell.inputReader(StandardCharsets.UTF_8);
    this.stdin = shell.outputWriter(StandardCharsets.UTF_8);
  }

  /** The exit code of a command and its combined stdout and stderr. */
  public record Result(int exitCode, String output) {}

  private Process start(String... command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
    builder.environment().putAll(environment);
    // The symlink to the launcher in this directory simulates an installed ottla.
    builder
        .environment()
        .merge("PATH", directory.toString(), (path, linkDirectory) -> linkDirectory + ":" + path);
    return builder.start();
  }

  /** Runs a command to completion with an empty stdin. */
  public Result run(String command) throws IOException {
    stdin.write("{ " + command + "\n} </dev/null\nprintf '\\n" + EXIT_CODE_MARKER + "%s\\n' $?\n");
    stdin.flush();
    StringBuilder output = new StringBuilder();
    for (String line = stdout.readLine(); line != null; line = stdout.readLine()) {
      if (line.startsWith(EXIT_CODE_MARKER)) {
        return new Result(
            Integer.parseInt(line.substring(EXIT_CODE_MARKER.length())), output.toString());
      }
      output.append(line).append('\n');
    }
    throw new IOException("shell exited while running: " + command + "\n" + output);
  }

  /**
   * Runs a non-terminating command in a separate shell, reads the given number of lines, and then
   * stops it.
   */
  public String readFirstLines(String command, int lineCount)
      throws IOException, InterruptedException {
    Process process = start("bash", "-c", "exec " + command);
    StringBuilder output = new StringBuilder();
    try (BufferedReader reader = process.inputReader(StandardCharsets.UTF_8)) {
      for (int i = 0; i < lineCount; i++) {
        output.append(reader.readLine()).append('\n');
      }
    } finally {
      process.destroy();
      if (!process.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    }
    return output.toString();
  }

  /**
   * Runs a documented command and asserts that it prints the documented output or, if there is
   * none, that it succeeds.
   *
   * @param command the command line adapted to the test, for example with the port of the test
   *     server
   */
  public void runAndVerify(DocumentedCommand documented, String command)
      throws IOException, InterruptedException {
    String description = documented.location() + ": " + documented.command();
    if (documented.isStreaming()) {
      String output = readFirstLines(command, Math.max(1, documented.expectedOutput().size()));
      if (!documented.expectedOutput().isEmpty()) {
        assertThat(output).as(description).matches(documented.outputPattern());
      }
      return;
    }
    if (documented.readsDataFiles()) {
      await().untilAsserted(() -> verify(documented, description, run(command)));
    } else {
      verify(documented, description, run(command));
    }
  }

  private static void verify(DocumentedCommand documented, String description, Result result) {
    if (documented.expectedOutput().isEmpty()) {
      assertThat(result.exitCode()).as(description + "\n" + result.output()).isZero();
      assertThat(result.output()).as(description).doesNotContain("\"code\":\"");
    } else {
      assertThat(result.output()).as(description).matches(documented.outputPattern());
    }
  }

  @Override
  public void close() throws IOException {
    stdin.close();
    shell.destroy();
  }
}
