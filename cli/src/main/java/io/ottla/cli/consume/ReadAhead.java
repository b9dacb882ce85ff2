package io.ottla.cli.consume;

import io.ottla.client.wire.Transport;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Fetches pages in the background while earlier ones are printed. Their number is limited, so that
 * their memory does not grow with the number of partitions. Thread-safe, except that only one
 * thread may call {@link #start}.
 */
final class ReadAhead implements AutoCloseable {
  static final int MAX_PAGES = 4;

  private final ExecutorService executor =
      Executors.newFixedThreadPool(MAX_PAGES, Transport.daemonThreadFactory("read-ahead"));

  /** The futures of the pages that have been started and not yet awaited. */
  private final Set<Object> pages = ConcurrentHashMap.newKeySet();

  /** Starts a read, or returns null if {@link #MAX_PAGES} others have not been awaited yet. */
  <T> @Nullable Future<T> start(Callable<T> read) {
    if (pages.size() >= MAX_PAGES) {
      return null;
    }
    Future<T> page = executor.submit(read);
    pages.add(page);
    return page;
  }

  /**
   * Blocks for a page. Returns null if none was requested, or if the read has failed. The caller
   * then reads the page itself, and deals with the error if it recurs.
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
      pages.remove(page);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
