package io.ottla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.DirectoryTrees;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that provides one server to several test classes. Its cluster {@code c1} has
 * one broker, and topics have one partition by default. Each class must use its own names.
 * Thread-safe.
 */
final class SharedServer implements BeforeAllCallback {
  private volatile RunningServer server;

  /** The shared server, which JUnit closes after the last test of the run. */
  private record RunningServer(Path directory, ServerProcess process) implements AutoCloseable {
    static RunningServer start() {
      try {
        Path directory = Files.createTempDirectory("ottla-shared-");
        ServerProcess process = CliProcess.startServer(directory, "--kafka-port", "off");
        try (Api api = new Api(process.url())) {
          String cluster = "{\"name\":\"c1\",\"num_brokers\":1,\"partitions\":1}";
          Api.Reply reply = api.post("/cluster", "application/json", cluster.getBytes(UTF_8));
          assertThat(reply.status()).as("%s", reply).isEqualTo(201);
        }
        return new RunningServer(directory, process);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (InterruptedException e) {
        throw new IllegalStateException("interrupted while starting the server", e);
      }
    }

    @Override
    public void close() throws IOException {
      process.close();
      DirectoryTrees.delete(directory);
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

  ServerProcess process() {
    return server.process();
  }
}
