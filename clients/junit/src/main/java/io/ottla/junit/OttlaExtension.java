package io.ottla.junit;

import io.ottla.client.Experimental;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs a {@link TemporaryServer} during JUnit 5 or 6 tests, and prints its log to standard error if
 * a test fails. Thread-safe.
 *
 * <p>Assign it to a field with {@code @RegisterExtension}. With a static field, the tests of the
 * class and its nested classes share one server. With an instance field, each test instance has its
 * own.
 */
@Experimental
public final class OttlaExtension
    implements BeforeAllCallback, AfterAllCallback, BeforeEachCallback, AfterEachCallback {
  private final List<String> arguments;
  private final List<Path> manifests;

  /**
   * The ids of the running classes and tests. The first starts the server and the last stops it.
   * Guarded by this object's lock, so that parallel tests wait for the start.
   */
  private final Set<String> activeContexts = new HashSet<>();

  private volatile @Nullable TemporaryServer server;

  /**
   * Creates an extension. The server starts before the first test.
   *
   * @param arguments additional options of {@code ottla serve}
   */
  public OttlaExtension(String... arguments) {
    this(List.of(arguments), List.of());
  }

  private OttlaExtension(List<String> arguments, List<Path> manifests) {
    this.arguments = arguments;
    this.manifests = manifests;
  }

  /**
   * {@return a copy that also applies a manifest to each new server}
   *
   * @param manifest a YAML file with topics, queues and webhooks
   */
  public OttlaExtension withManifest(Path manifest) {
    return new OttlaExtension(
        arguments, Stream.concat(manifests.stream(), Stream.of(manifest)).toList());
  }

  /**
   * {@return the running server}
   *
   * @throws IllegalStateException outside of tests and their lifecycle methods
   */
  public TemporaryServer server() {
    TemporaryServer running = server;
    if (running == null) {
      throw new IllegalStateException(
          "Ottla is not running. Annotate the field with @RegisterExtension, and use it in a test"
              + " or a lifecycle method.");
    }
    return running;
  }

  /** {@return the URL of the HTTP API of the {@link #server}} */
  public String url() {
    return server().url();
  }

  /** {@return the address of the {@link #server} for Kafka clients} */
  public String bootstrapServers() {
    return server().bootstrapServers();
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException, InterruptedException {
    acquire(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException, InterruptedException {
    acquire(context);
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    release(context);
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    release(context);
  }

  private synchronized void acquire(ExtensionContext context)
      throws IOException, InterruptedException {
    activeContexts.add(context.getUniqueId());
    if (server == null) {
      server = TemporaryServer.start(arguments.toArray(String[]::new));
      for (Path manifest : manifests) {
        server().apply(manifest);
      }
    }
  }

  /** JUnit calls this even if {@link #acquire} failed or was skipped. */
  private synchronized void release(ExtensionContext context) throws IOException {
    activeContexts.remove(context.getUniqueId());
    TemporaryServer running = server;
    if (running == null) {
      return;
    }
    if (context.getExecutionException().isPresent()) {
      System.err.println("Ottla server log:\n" + running.log());
    }
    if (activeContexts.isEmpty()) {
      server = null;
      running.close();
    }
  }
}
