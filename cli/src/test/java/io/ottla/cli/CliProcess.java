package io.ottla.cli;

import io.ottla.cli.terminal.Console;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs CLI commands against a server in a separate process. Thread-safe. */
final class CliProcess {

  private final Path directory;
  private final URI url;

  private CliProcess(Path directory, URI url) {
    this.directory = directory;
    this.url = url;
  }

  /** The exit code of a command, the file that holds its stdout, and its stderr. */
  record Result(int exitCode, Path out, String err) {
    byte[] bytes() throws IOException {
      return Files.readAllBytes(out);
    }

    List<String> lines() throws IOException {
      return Files.readAllLines(out);
    }
  }

  static ServerProcess startServer(Path directory, String... extraArguments)
      throws IOException, InterruptedException {
    List<String> arguments =
        new ArrayList<>(List.of("--port", "0", "--data-dir", directory.resolve("data").toString()));
    arguments.addAll(List.of(extraArguments));
    var packaged = PackagedServer.find(Path.of(".."));
    ServerProcess server =
        ServerProcess.start(
            new ServerProcess.Command(
                packaged.classPath(),
                packaged.jvmOptions(),
                arguments,
                directory,
                directory.resolve("server.log")),
            HangTimeout.DURATION);
    server.killAtExit();
    return server;
  }

  static CliProcess forServer(ServerProcess server, Path directory) {
    return new CliProcess(directory, server.url());
  }

  /** Returns a runner for commands that need no server. */
  static CliProcess withoutServer(Path directory) {
    return new CliProcess(directory, URI.create("http://127.0.0.1:1"));
  }

  private static String classPath() {
    return System.getProperty("java.class.path");
  }

  /** Starts a command in a child process, without writing to its stdin. */
  Process start(String... arguments) throws IOException {
    return processBuilder(arguments).redirectInput(ProcessBuilder.Redirect.PIPE).start();
  }

  /** Runs a command to completion in this process, which is faster than starting a JVM. */
  Result run(String... arguments) throws IOException {
    return runWithText("", Map.of(), arguments);
  }

  /** Runs a command like {@link #run}, with standard input and environment variables. */
  Result runWithText(String stdin, Map<String, String> variables, String... arguments)
      throws IOException {
    Map<String, String> environment = new HashMap<>(variables);
    environment.put("OTTLA_URL", url.toString());
    Path out = Files.createTempFile(directory, "out-", "");
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    try (OutputStream file = Files.newOutputStream(out)) {
      Console console =
          new Console(
              new ByteArrayInputStream(stdin.getBytes(StandardCharsets.UTF_8)),
              file,
              err,
              environment,
              "");
      int exitCode = Main.run(console, arguments);
      return new Result(exitCode, out, err.toString(StandardCharsets.UTF_8));
    }
  }

  /** Runs a command to completion in a child process, with stdin redirected from a file. */
  Result runWithInput(Path stdinFile, String... arguments)
      throws IOException, InterruptedException {
    return complete(processBuilder(arguments).redirectInput(stdinFile.toFile()));
  }

  /** Runs a command to completion in a child process, with additional environment variables. */
  Result runWithVariables(Map<String, String> variables, String... arguments)
      throws IOException, InterruptedException {
    ProcessBuilder builder = processBuilder(arguments);
    builder.environment().putAll(variables);
    return complete(builder);
  }

  private Result complete(ProcessBuilder builder) throws IOException, InterruptedException {
    Path out = Files.createTempFile(directory, "out-", "");
    Path err = Files.createTempFile(directory, "err-", "");
    Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    if (!process.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IOException("command timed out: " + builder.command());
    }
    return new Result(process.exitValue(), out, Files.readString(err, StandardCharsets.UTF_8));
  }

  private ProcessBuilder processBuilder(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m"));
    command.add("--enable-native-access=ALL-UNNAMED");
    command.addAll(List.of("-cp", classPath(), "io.ottla.cli.Main"));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("OTTLA_URL", url.toString());
    return builder;
  }
}
