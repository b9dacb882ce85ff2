package io.ottla.system;

import static org.awaitility.Awaitility.await;

import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * One server with the cluster {@code c1}, for all classes that only talk to it. A start costs
 * seconds, and a topic almost nothing. The classes run side by side, so each needs names of its own
 * for topics and groups. None may create a cluster, or stop a broker. Thread-safe.
 */
public final class SharedServer implements BeforeAllCallback, AfterAllCallback {
  private static final Duration READY_LIMIT = Duration.ofSeconds(30);

  private volatile Running running;

  /** The server, which ends after the last test of the run. */
  private record Running(Path directory, KafkaCluster cluster) implements AutoCloseable {
    static Running start() {
      try {
        Path directory = Files.createTempDirectory("ottla-shared-");
        return new Running(directory, KafkaCluster.start(directory));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (InterruptedException e) {
        throw new IllegalStateException("interrupted while the server started", e);
      }
    }

    @Override
    public void close() throws IOException {
      cluster.close();
      try (Stream<Path> all = Files.walk(directory)) {
        for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    running =
        context
            .getRoot()
            .getStore(ExtensionContext.Namespace.GLOBAL)
            .computeIfAbsent(Running.class, _ -> Running.start(), Running.class);
  }

  /** Fails the class that leaves the server unready, rather than the next one. */
  @Override
  public void afterAll(ExtensionContext context) {
    await()
        .atMost(READY_LIMIT)
        .ignoreExceptions()
        .untilAsserted(() -> cluster().api().get("/health/ready").expect(200));
  }

  public KafkaCluster cluster() {
    return running.cluster();
  }

  public URI url() {
    return cluster().url();
  }

  public Path dataDirectory() {
    return running.directory().resolve("data");
  }
}
