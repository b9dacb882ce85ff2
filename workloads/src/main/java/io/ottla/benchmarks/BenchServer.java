package io.ottla.benchmarks;

import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A server process started for a benchmark, in a dedicated directory. Not thread-safe. */
final class BenchServer {
  private final ServerProcess.Command command;
  private ServerProcess process;

  private BenchServer(ServerProcess.Command command, ServerProcess process) {
    this.command = command;
    this.process = process;
  }

  static BenchServer start() throws IOException, InterruptedException {
    var command = ServerProcess.Command.inNewDirectory("bench-");
    return new BenchServer(command, start(command, Duration.ofSeconds(30)));
  }

  /** Starts a server with the given maximum heap, such as {@code 1g}. */
  static BenchServer startWithHeap(String heap) throws IOException, InterruptedException {
    var base = ServerProcess.Command.inNewDirectory("bench-");
    List<String> jvmOptions = new ArrayList<>(base.jvmOptions());
    jvmOptions.add("-Xmx" + heap);
    var command =
        new ServerProcess.Command(
            base.classPath(), jvmOptions, base.arguments(), base.workingDirectory(), base.log());
    return new BenchServer(command, start(command, Duration.ofSeconds(30)));
  }

  private static ServerProcess start(ServerProcess.Command command, Duration timeout)
      throws IOException, InterruptedException {
    ServerProcess process = ServerProcess.start(command, timeout);
    process.killAtExit();
    return process;
  }

  /** Kills the server with SIGKILL. */
  void kill() throws InterruptedException {
    process.kill();
  }

  /**
   * Restarts the server on the same data directory and a new port.
   *
   * @return the time from process launch to readiness
   */
  Duration restart() throws IOException, InterruptedException {
    process = start(command, Duration.ofMinutes(5));
    return process.startupTime();
  }

  Path dataDirectory() {
    return command.workingDirectory().resolve("data");
  }

  URI url() {
    return process.url();
  }

  long pid() {
    return process.pid();
  }

  /** Stops the server and deletes its directory. */
  void stop() throws IOException, InterruptedException {
    if (process.terminate(Duration.ofSeconds(15)).isEmpty()) {
      process.kill();
    }
    try (var paths = Files.walk(command.workingDirectory())) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
