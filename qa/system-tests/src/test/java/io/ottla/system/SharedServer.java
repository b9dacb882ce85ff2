package io.ottla.system;

import static org.awaitility.Awaitility.await;

import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that provides one server with cluster {@code c1} to all test classes that only
 * send requests. Starting a server takes seconds, whereas creating a topic is cheap.
 *
 * <p>The classes run concurrently, so each must use its own topic and group names, and none may
 * create a cluster or stop a broker. Thread-safe.
 */
public final class SharedServer implements BeforeAllCallback, AfterAllCallback {

  private volatile RunningServer server;

  /** The shared server, which JUnit closes after the last test of the run. */
  private record RunningServer(Path directory, KafkaCluster cluster) implements AutoCloseable {
    static RunningServer start() {
      try {
        Path directory = Files.createTempDirectory("ottla-shared-");
        return new RunningServer(directory, KafkaCluster.start(directory));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (InterruptedException e) {
        throw new IllegalStateException("interrupted while starting the server", e);
      }
    }

    @Override
    public void close() throws IOException {
      cluster.close();
      try (Stream<Path> paths = Files.walk(directory)) {
        for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    server =
        context
            .getRoot()
            .getStore(ExtensionContext.Namespace.GLOBAL)
            .computeIfAbsent(RunningServer.class, _ -> RunningServer.start(), RunningServer.class);
  }

  /**
   * Checks that the server is still ready, so that a failure is attributed to the class that caused
   * it rather than to the next one.
   */
  @Override
  public void afterAll(ExtensionContext context) {
    await()
        .ignoreExceptions()
        .untilAsserted(() -> cluster().api().get("/health/ready").expect(200));
  }

  public KafkaCluster cluster() {
    return server.cluster();
  }

  public URI url() {
    return cluster().url();
  }

  public Path dataDirectory() {
    return server.directory().resolve("data");
  }
}
