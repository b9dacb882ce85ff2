package io.ottla.cluster.runtime.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.catalog.Catalog;
import io.ottla.storage.catalog.CatalogSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a failure of the SQL catalog does not affect the broker, and that the catalog
 * recovers.
 */
class BrokerCatalogTest {
  private static final CatalogSnapshot EMPTY =
      new CatalogSnapshot(
          List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), List.of());

  @TempDir Path directory;

  private final Queue<Throwable> failures = new ArrayDeque<>();
  private long nowNanos = -5;
  private int openAttempts;

  @Test
  void retriesFailedOpenWithExponentialBackoff() {
    failures.add(new UnsatisfiedLinkError("injected SQLite link failure"));
    failures.add(new ExceptionInInitializerError("injected initializer failure"));
    failures.add(new IOException("disk"));
    failures.add(new IllegalStateException("bug"));
    try (BrokerCatalog catalog = catalog()) {
      for (int second = 0; second <= 15; second++) {
        catalog.update(EMPTY);
        catalog.update(EMPTY);
        nowNanos += TimeUnit.SECONDS.toNanos(1);
      }

      // Attempts are made at 0, 1, 3, 7 and 15 seconds.
      assertThat(openAttempts).isEqualTo(5);
      assertThat(directory.resolve("catalog.db")).exists();
    }
  }

  @Test
  void doesNotOpenBeforeFirstWriteOrAfterClose() {
    BrokerCatalog catalog = catalog();
    assertThat(openAttempts).isZero();

    catalog.close();
    catalog.update(EMPTY);

    assertThat(openAttempts).isZero();
    assertThat(directory.resolve("catalog.db")).doesNotExist();
  }

  private BrokerCatalog catalog() {
    return new BrokerCatalog(directory.resolve("catalog.db"), this::open, () -> nowNanos);
  }

  private Catalog open(Path file) throws IOException {
    openAttempts++;
    return switch (failures.poll()) {
      case null -> Catalog.open(file);
      case IOException e -> throw e;
      case RuntimeException e -> throw e;
      case Error e -> throw e;
      default -> throw new AssertionError("unsupported failure type");
    };
  }
}
