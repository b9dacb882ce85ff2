package io.ottla.benchmarks;

import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;

/** A server started for the measurement, in a directory of its own. One owner at a time. */
final class BenchedServer {
  private final ServerProcess.Command command;
  private ServerProcess process;

  private BenchedServer(ServerProcess.Command command, ServerProcess process) {
    this.command = command;
    this.process = process;
  }

  static BenchedServer start() throws IOException, InterruptedException {
    var command = ServerProcess.Command.inNewDirectory("bench-");
    return new BenchedServer(command, start(command, Duration.ofSeconds(30)));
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
   * Starts the server on the same data, on another port.
   *
   * @return the time from launching the process until the server was ready
   */
  Duration startAgain() throws IOException, InterruptedException {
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

  /** Ends the server and removes its directory. */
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
