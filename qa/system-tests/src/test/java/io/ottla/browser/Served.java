package io.ottla.browser;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.testkit.Api;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A running server, whose console can be opened. Immutable.
 *
 * @param directory where the server has its log and, in {@code data}, its data
 * @param end ends the server
 */
record Served(URI url, Path directory, Runnable end) implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

  /**
   * Starts a server in a directory of its own, which is deleted after its end.
   *
   * @param jvmOptions more options for Java
   * @param arguments more arguments for the server
   */
  static Served start(List<String> jvmOptions, String... arguments) {
    try {
      Path directory = Files.createTempDirectory("ottla-");
      PackagedServer packaged = PackagedServer.find(Path.of("../.."));
      List<String> options = new ArrayList<>(packaged.jvmOptions());
      options.addAll(jvmOptions);
      List<String> all =
          new ArrayList<>(
              List.of("--port", "0", "--data-dir", directory.resolve("data").toString()));
      all.addAll(List.of(arguments));
      ServerProcess server =
          ServerProcess.start(
              new ServerProcess.Command(
                  packaged.classPath(), options, all, directory, directory.resolve("server.log")),
              START_TIMEOUT);
      return new Served(server.url(), directory, () -> end(server, directory));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted", e);
    }
  }

  private static void end(ServerProcess server, Path directory) {
    server.close();
    try {
      new SystemDisk().deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Starts a server with the cluster {@code c1}, and the earthquakes in its topic {@code quakes}.
   */
  static Served withQuakes() {
    Served served = start(List.of());
    try (Api api = new Api(served.url)) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "quakes")).expect(201);
      api.post("/events?topic=quakes", "application/x-ndjson", quakes()).expect(201);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted", e);
    }
    return served;
  }

  /** Returns the earthquakes as events that have the times of the earthquakes, the oldest first. */
  private static byte[] quakes() throws IOException {
    record Quake(JsonNode value, long timeMs) {}
    StringBuilder lines = new StringBuilder();
    Files.readAllLines(Path.of("../../examples/earthquakes.ndjson")).stream()
        .map(Api::parse)
        .map(value -> new Quake(value, value.required("time").asLong()))
        .sorted(Comparator.comparingLong(Quake::timeMs))
        .forEach(
            quake -> {
              var event = Api.object().put("timestamp", quake.timeMs);
              event.set("key", quake.value.required("net"));
              event.set("value", quake.value);
              lines.append(event).append('\n');
            });
    return lines.toString().getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    end.run();
  }
}
