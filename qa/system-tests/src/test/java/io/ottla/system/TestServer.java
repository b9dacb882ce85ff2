package io.ottla.system;

import io.ottla.driver.Api;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.SmallestMemory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * Runs the packaged server, its offline commands and the CLI as subprocesses.
 *
 * @param directory the working directory, which also holds the logs and the data directory
 */
public record TestServer(Path directory) {

  /**
   * Returns the command that runs the server with exactly the given arguments and logs to {@code
   * server.log}.
   */
  public ServerProcess.Command command(String... arguments) {
    var packaged = PackagedServer.find(Path.of("../.."));
    return new ServerProcess.Command(
        packaged.classPath(),
        packaged.jvmOptions(),
        List.of(arguments),
        directory,
        directory.resolve("server.log"));
  }

  /** Starts the server on a free port, using {@link #dataDirectory}. */
  public ServerProcess start() throws IOException, InterruptedException {
    return start(0);
  }

  /** Starts the server on the given port, or on a free port if it is 0. */
  public ServerProcess start(int port) throws IOException, InterruptedException {
    String portArgument = Integer.toString(port);
    return ServerProcess.start(
        command(
            "--port", portArgument, "--kafka-port", "0", "--data-dir", dataDirectory().toString()),
        HangTimeout.DURATION);
  }

  /**
   * Starts the server on a free port with a customized command line.
   *
   * @param launcher a command that wraps the JVM, or empty to run it directly
   * @param jvmOptions additional JVM options
   */
  public ServerProcess start(List<String> launcher, List<String> jvmOptions)
      throws IOException, InterruptedException {
    var base =
        command("--port", "0", "--kafka-port", "0", "--data-dir", dataDirectory().toString());
    List<String> options = new ArrayList<>(base.jvmOptions());
    options.addAll(jvmOptions);
    return ServerProcess.start(
        new ServerProcess.Command(
            launcher, base.classPath(), options, base.arguments(), directory, base.log()),
        HangTimeout.DURATION);
  }

  /** Starts the server on a free port with {@link SmallestMemory}, and any further arguments. */
  public ServerProcess startWithSmallestMemory(String... arguments)
      throws IOException, InterruptedException {
    return startWithMemory(SmallestMemory.MIB, arguments);
  }

  /** Starts the server on a free port, with the launcher's JVM options for that much memory. */
  public ServerProcess startWithMemory(int memoryMib, String... arguments)
      throws IOException, InterruptedException {
    var base =
        command("--port", "0", "--kafka-port", "0", "--data-dir", dataDirectory().toString());
    return ServerProcess.start(
        SmallestMemory.apply(base.withArguments(arguments), Path.of("../.."), memoryMib),
        HangTimeout.DURATION);
  }

  public Path dataDirectory() {
    return directory.resolve("data");
  }

  /**
   * Waits until the readiness check passes, which requires a leader for every Raft group.
   *
   * @return the startup time of the process plus the time spent waiting here
   */
  public static Duration awaitReady(ServerProcess server, Api api) {
    long startedNanos = System.nanoTime();
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> api.get("/health/ready").status() == 200);
    return server.startupTime().plusNanos(System.nanoTime() - startedNanos);
  }

  /** Runs a server that is expected to fail at startup, and waits for it to exit. */
  public ProcessResult runUntilExit(String... arguments) throws IOException, InterruptedException {
    return runUntilExit("io.ottla.server.Main", arguments);
  }

  /** Runs {@code ./ottla recover}. */
  public ProcessResult recover(String... arguments) throws IOException, InterruptedException {
    return runUntilExit("io.ottla.server.RecoverMain", arguments);
  }

  /** Runs {@code ./ottla config}. */
  public ProcessResult config(String... arguments) throws IOException, InterruptedException {
    return runUntilExit("io.ottla.server.ConfigMain", arguments);
  }

  /** Runs a command of the CLI, with additional environment variables. */
  public ProcessResult cli(Map<String, String> environment, List<String> arguments)
      throws IOException, InterruptedException {
    Path target = Path.of("../../cli/target").toAbsolutePath();
    String classPath =
        target.resolve("ottla-cli.jar") + File.pathSeparator + target.resolve("lib") + "/*";
    List<String> javaArguments =
        new ArrayList<>(List.of("-XX:TieredStopAtLevel=1", "-cp", classPath, "io.ottla.cli.Main"));
    javaArguments.addAll(arguments);
    return runJava(environment, javaArguments);
  }

  private ProcessResult runUntilExit(String mainClass, String... arguments)
      throws IOException, InterruptedException {
    ServerProcess.Command base = command(arguments);
    List<String> javaArguments = new ArrayList<>(base.jvmOptions());
    javaArguments.addAll(List.of("-cp", base.classPath(), mainClass));
    javaArguments.addAll(base.arguments());
    return runJava(Map.of(), javaArguments);
  }

  private ProcessResult runJava(Map<String, String> environment, List<String> arguments)
      throws IOException, InterruptedException {
    Path log = Files.createTempFile(directory, "run-", ".log");
    List<String> commandLine = new ArrayList<>();
    commandLine.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    commandLine.addAll(arguments);
    var builder = new ProcessBuilder(commandLine);
    builder.environment().putAll(environment);
    Process process =
        builder
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    boolean exited = process.waitFor(HangTimeout.DURATION.toMillis(), TimeUnit.MILLISECONDS);
    process.destroyForcibly().waitFor();
    return new ProcessResult(exited ? process.exitValue() : -1, Files.readString(log));
  }

  /**
   * The result of a finished process.
   *
   * @param exitCode the exit code, or -1 if the process timed out and was killed
   * @param output standard output and standard error, combined
   */
  public record ProcessResult(int exitCode, String output) {}
}
