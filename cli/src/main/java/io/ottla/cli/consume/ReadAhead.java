package io.ottla.cli.consume;

import io.ottla.client.wire.Transport;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Fetches pages in the background while earlier ones are printed. Thread-safe. */
final class ReadAhead implements AutoCloseable {
  private static final int MAX_CONCURRENT_READS = 4;

  private final ExecutorService executor =
      Executors.newFixedThreadPool(
          MAX_CONCURRENT_READS, Transport.daemonThreadFactory("read-ahead"));

  <T> Future<T> start(Callable<T> read) {
    return executor.submit(read);
  }

  /**
   * Blocks for a page. Returns null if none was requested, or if the read has failed. The caller
   * then reads the page itself, and deals with the error if it recurs.
   */
  static <T> @Nullable T await(@Nullable Future<T> page) throws InterruptedException {
    try {
      return page == null ? null : page.get();
    } catch (ExecutionException e) {
      return null;
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
