package io.ottla.http.api;

import io.ottla.http.handler.metrics.KafkaStats;
import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A deployment that all tests of a class share. As a static field with {@code @RegisterExtension},
 * it is served before the class's own {@code @BeforeAll} runs. After the last test it is closed and
 * its directory is deleted.
 */
final class SharedDeployment implements BeforeAllCallback, AfterAllCallback {
  private Path directory;
  private ServedDeployment served;

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    directory = Files.createTempDirectory("ottla-");
    served = ServedDeployment.open(directory);
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    if (served != null) {
      served.close();
    }
    new SystemDisk().deleteTree(directory);
  }

  /** Returns a client, which can be used as soon as the deployment is served. */
  Api api() {
    return new Api(this::port);
  }

  URI url() {
    return URI.create("http://127.0.0.1:" + port());
  }

  int port() {
    return served.port();
  }

  /** The directory that holds the deployment's data. */
  Path directory() {
    return directory;
  }

  void wantNoKafkaPorts() {
    served.wantNoKafkaPorts();
  }

  /** Shows these numbers as those of Kafka's clients. */
  void showKafka(KafkaStats numbers) {
    served.showKafka(numbers);
  }

  void showPeerCertificate(Instant until) {
    served.showPeerCertificate(until);
  }

  long guardedMs() {
    return served.guardedMs();
  }

  /** The number of requests under way, including streams. */
  int requestsUnderWay() {
    return served.requestsUnderWay();
  }
}
