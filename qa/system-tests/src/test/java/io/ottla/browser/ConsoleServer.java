package io.ottla.browser;

import static org.junit.jupiter.api.Assumptions.abort;

import io.ottla.driver.Api;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.TmpfsDisk;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A running server whose web console the browser tests can open. Immutable.
 *
 * @param directory holds the server's log and its {@code data} directory
 * @param stopAction stops the server
 */
record ConsoleServer(URI url, Path directory, Runnable stopAction) implements AutoCloseable {

  /**
   * Starts a server in a temporary directory, which is deleted on close.
   *
   * @param jvmOptions additional JVM options
   * @param arguments additional server arguments
   */
  static ConsoleServer start(List<String> jvmOptions, String... arguments) {
    return start(newDirectory(), () -> {}, jvmOptions, arguments);
  }

  /** Starts a server on a disk of its own. Aborts the test if this user cannot mount one. */
  static ConsoleServer startOnSmallDisk(long sizeBytes) {
    try {
      Path directory = newDirectory();
      TmpfsDisk disk =
          TmpfsDisk.mount(directory.resolve("data"), sizeBytes)
              .orElseGet(() -> abort("cannot mount a tmpfs"));
      return start(directory, disk::close, List.of());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Path newDirectory() {
    try {
      return Files.createTempDirectory("ottla-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ConsoleServer start(
      Path directory, Closeable disk, List<String> jvmOptions, String... arguments) {
    try {
      PackagedServer packaged = PackagedServer.find(Path.of("../.."));
      List<String> options = new ArrayList<>(packaged.jvmOptions());
      options.addAll(jvmOptions);
      List<String> allArguments =
          new ArrayList<>(
              List.of(
                  "--port=0",
                  "--kafka-port=0",
                  "--data-dir",
                  directory.resolve("data").toString()));
      allArguments.addAll(List.of(arguments));
      ServerProcess server =
          ServerProcess.start(
              new ServerProcess.Command(
                  packaged.classPath(),
                  options,
                  allArguments,
                  directory,
                  directory.resolve("server.log")),
              HangTimeout.DURATION);
      return new ConsoleServer(
          server.url(), directory, () -> stopAndDelete(server, disk, directory));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted", e);
    }
  }

  private static void stopAndDelete(ServerProcess server, Closeable disk, Path directory) {
    server.close();
    try {
      disk.close();
      new SystemDisk().deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Starts a server with cluster {@code c1} and loads the sample earthquakes into topic {@code
   * quakes}.
   */
  static ConsoleServer startWithQuakes() {
    ConsoleServer server = start(List.of());
    try (Api api = new Api(server.url)) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "quakes")).expect(201);
      api.post("/events?topic=quakes", "application/x-ndjson", quakeEvents()).expect(201);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted", e);
    }
    return server;
  }

  /**
   * Returns the sample earthquakes as NDJSON events, each timestamped with the time of the
   * earthquake, oldest first.
   */
  private static byte[] quakeEvents() throws IOException {
    record Quake(JsonNode value, long timeMs) {}
    StringBuilder lines = new StringBuilder();
    Files.readAllLines(Path.of("../../examples/earthquakes.ndjson")).stream()
        .map(Api::parse)
        .map(value -> new Quake(value, value.required("time").asLong()))
        .sorted(Comparator.comparingLong(Quake::timeMs))
        .forEach(quake -> {
          var event = Api.object().put("timestamp", quake.timeMs);
          event.set("key", quake.value.required("net"));
          event.set("value", quake.value);
          lines.append(event).append('\n');
        });
    return lines.toString().getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    stopAction.run();
  }
}
