package io.ottla.cli.consume;

import io.ottla.client.wire.Transport;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Fetches pages in the background while earlier ones are printed. Their number is limited, so that
 * their memory does not grow with the number of partitions. Thread-safe.
 */
final class ReadAhead implements AutoCloseable {
  static final int MAX_PAGES = 4;

  private final ExecutorService executor =
      Executors.newFixedThreadPool(MAX_PAGES, Transport.daemonThreadFactory("read-ahead"));

  /** A page holds a permit from its start until it has been awaited. */
  private final Semaphore permits = new Semaphore(MAX_PAGES);

  /** Starts a read, or returns null if {@link #MAX_PAGES} others have not been awaited yet. */
  <T> @Nullable Future<T> start(Callable<T> read) {
    return permits.tryAcquire() ? executor.submit(read) : null;
  }

  /**
   * Blocks for a page, at most once for each. Returns null if none was requested, or if the read
   * has failed. The caller then reads the page itself, and deals with the error if it recurs.
   */
  <T> @Nullable T await(@Nullable Future<T> page) throws InterruptedException {
    if (page == null) {
      return null;
    }
    try {
      return page.get();
    } catch (ExecutionException e) {
      return null;
    } finally {
      permits.release();
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
