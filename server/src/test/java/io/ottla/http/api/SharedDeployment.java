package io.ottla.http.api;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.disk.MemoryTempDirs;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.service.Services;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * JUnit extension that runs one deployment for all tests of a class. When registered in a static
 * {@code @RegisterExtension} field, it starts before the class's {@code @BeforeAll} methods. After
 * the last test, the deployment is closed and its directory is deleted.
 */
final class SharedDeployment implements BeforeAllCallback, AfterAllCallback {
  private Path directory;
  private EmbeddedDeployment deployment;

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    directory = MemoryTempDirs.create();
    deployment = EmbeddedDeployment.open(directory);
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    if (deployment != null) {
      deployment.close();
    }
    new SystemDisk().deleteTree(directory);
  }

  /**
   * Returns an HTTP client. It may be obtained early, but is usable only once the deployment has
   * started.
   */
  Api api() {
    return new Api(this::port);
  }

  Deployment deployment() {
    return deployment.deployment();
  }

  Services services() {
    return deployment.services();
  }

  URI url() {
    return URI.create("http://127.0.0.1:" + port());
  }

  int port() {
    return deployment.port();
  }

  /** Returns the data directory. */
  Path directory() {
    return directory;
  }

  void disableKafkaPorts() {
    deployment.disableKafkaPorts();
  }

  void setPeerCertificateExpiry(Instant expiry) {
    deployment.setPeerCertificateExpiry(expiry);
  }

  long clusterTimeMs() {
    return deployment.clusterTimeMs();
  }

  /** Returns the number of in-flight requests, including streams. */
  int inFlightRequests() {
    return deployment.inFlightRequests();
  }
}
