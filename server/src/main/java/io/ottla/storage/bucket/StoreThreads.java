package io.ottla.storage.bucket;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs the I/O of stores on platform threads, which end when they are idle. Thread-safe.
 *
 * <p>Callers cannot use their own threads for two reasons. The AWS SDK implements timeouts by
 * interrupting the thread, which can close shared file channels. And a virtual thread that waits
 * for an unresponsive network mount occupies a carrier thread, which publishes need.
 */
final class StoreThreads {
  private static final ExecutorService EXECUTOR =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("bucket-io-", 0).factory());

  private StoreThreads() {}

  /** A blocking operation. */
  @FunctionalInterface
  interface Task<T> {
    T run() throws IOException;
  }

  /**
   * Runs a task and waits for it. If the caller is interrupted, so is the task, and any stream that
   * it returns is closed.
   */
  static <T> T call(Task<T> task) throws IOException {
    CompletableFuture<T> result = new CompletableFuture<>();
    Future<?> execution = EXECUTOR.submit(() -> complete(result, task));
    try {
      try {
        return result.get();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        result.completeExceptionally(
            new InterruptedIOException("interrupted while waiting for the bucket"));
        execution.cancel(true);
        return result.join();
      }
    } catch (ExecutionException | CompletionException e) {
      switch (e.getCause()) {
        case IOException cause -> throw cause;
        case RuntimeException cause -> throw cause;
        case Error cause -> throw cause;
        default -> throw new IllegalStateException(e);
      }
    }
  }

  private static <T> void complete(CompletableFuture<T> result, Task<T> task) {
    try {
      T value = task.run();
      if (!result.complete(value) && value instanceof InputStream abandoned) {
        abandoned.close();
      }
    } catch (IOException | RuntimeException | Error e) {
      result.completeExceptionally(e);
    }
  }
}
