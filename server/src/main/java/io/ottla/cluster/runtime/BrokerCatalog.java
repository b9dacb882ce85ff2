package io.ottla.cluster.runtime;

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
 * The SQL view of one running broker. It is opened at the first write.
 *
 * <p>The server itself never reads the view, so no failure here may stop the broker. Any failure,
 * even a library that cannot be loaded, is logged once. The write is tried again after pauses that
 * grow.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. The catalog writer calls {@link #project}, and the life cycle calls {@link #close}.
 * The lock guards all fields and is held during the view's I/O. Only a broker that ends waits for a
 * current projection.
 */
final class BrokerCatalog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerCatalog.class);
  private static final long FIRST_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long LONGEST_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

  private final Path file;
  private final CatalogOpener opener;
  private final LongSupplier nanoTime;
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable Catalog catalog;
  private long pauseNanos;
  private long failedAtNanos;
  private boolean closed;

  /** Opens the view; {@link Catalog#open} except in tests. */
  interface CatalogOpener {
    Catalog open(Path file) throws IOException;
  }

  /** Creates a view that is not opened yet. */
  BrokerCatalog(Path file, CatalogOpener opener, LongSupplier nanoTime) {
    this.file = file;
    this.opener = opener;
    this.nanoTime = nanoTime;
  }

  /** Writes the snapshot to the view, unless the view failed a short while ago or is closed. */
  void project(CatalogSnapshot snapshot) {
    lock.lock();
    try {
      if (closed || isPausing()) {
        return;
      }
      if (catalog == null) {
        catalog = opener.open(file);
      }
      catalog.update(snapshot);
      if (pauseNanos > 0) {
        LOG.info("catalog is written again: file={}", file);
      }
      pauseNanos = 0;
    } catch (IOException | RuntimeException | Error e) {
      failed(e);
    } finally {
      lock.unlock();
    }
  }

  private boolean isPausing() {
    return pauseNanos > 0 && nanoTime.getAsLong() - failedAtNanos < pauseNanos;
  }

  private void failed(Throwable failure) {
    if (pauseNanos == 0) {
      LOG.warn("catalog not written, the broker goes on without it: file={}", file, failure);
    }
    pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
    failedAtNanos = nanoTime.getAsLong();
    release();
  }

  /** Closes the file; exceptions of the view's library are only logged. */
  private void release() {
    Catalog open = catalog;
    catalog = null;
    if (open == null) {
      return;
    }
    try {
      open.close();
    } catch (RuntimeException | Error e) {
      LOG.warn("catalog did not close cleanly: file={}", file, e);
    }
  }

  /** Closes the view for good. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      release();
    } finally {
      lock.unlock();
    }
  }
}
