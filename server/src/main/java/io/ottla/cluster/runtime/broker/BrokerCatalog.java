package io.ottla.cluster.runtime.broker;

import io.ottla.storage.catalog.Catalog;
import io.ottla.storage.catalog.CatalogSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The SQL catalog of one running broker, opened lazily on the first write.
 *
 * <p>The server never reads the catalog, so a failure here must not stop the broker. Any failure,
 * including a library that cannot be loaded, is logged once, and writes are retried with
 * exponential backoff.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. The catalog writer calls {@link #update}, and the broker calls {@link #close} at
 * shutdown. The lock guards all fields and is held during I/O, so only a broker shutdown can wait
 * for a write in progress.
 */
final class BrokerCatalog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerCatalog.class);
  private static final long INITIAL_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long MAX_BACKOFF_NANOS = Duration.ofMinutes(1).toNanos();

  private final Path file;
  private final CatalogOpener opener;
  private final LongSupplier nanoTime;
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable Catalog catalog;
  private long backoffNanos;
  private long failedAtNanos;
  private boolean closed;

  /** Opens the catalog file. This is {@link Catalog#open} except in tests. */
  interface CatalogOpener {
    Catalog open(Path file) throws IOException;
  }

  BrokerCatalog(Path file, CatalogOpener opener, LongSupplier nanoTime) {
    this.file = file;
    this.opener = opener;
    this.nanoTime = nanoTime;
  }

  /** Writes the snapshot, unless the catalog is closed or backing off after a failure. */
  void update(CatalogSnapshot snapshot) {
    lock.lock();
    try {
      if (closed || isBackingOff()) {
        return;
      }
      if (catalog == null) {
        catalog = opener.open(file);
      }
      catalog.update(snapshot);
      if (backoffNanos > 0) {
        LOG.info("catalog writes resumed: file={}", file);
      }
      backoffNanos = 0;
    } catch (IOException | RuntimeException | Error e) {
      handleFailure(e);
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether the file still holds the last snapshot, or is no longer written. */
  boolean isUpToDate() {
    lock.lock();
    try {
      return closed || (catalog != null && catalog.isUpToDate());
    } finally {
      lock.unlock();
    }
  }

  private boolean isBackingOff() {
    return backoffNanos > 0 && nanoTime.getAsLong() - failedAtNanos < backoffNanos;
  }

  private void handleFailure(Throwable failure) {
    if (backoffNanos == 0) {
      LOG.warn(
          "failed to write the catalog, the broker continues without it: file={}", file, failure);
    }
    backoffNanos = Math.clamp(2 * backoffNanos, INITIAL_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
    failedAtNanos = nanoTime.getAsLong();
    closeCatalog();
  }

  /** Closes the file. Exceptions from the database library are only logged. */
  private void closeCatalog() {
    Catalog current = catalog;
    catalog = null;
    if (current == null) {
      return;
    }
    try {
      current.close();
    } catch (RuntimeException | Error e) {
      LOG.warn("catalog did not close cleanly: file={}", file, e);
    }
  }

  /** Closes the catalog permanently. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      closeCatalog();
    } finally {
      lock.unlock();
    }
  }
}
