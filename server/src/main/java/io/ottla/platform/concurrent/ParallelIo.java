package io.ottla.platform.concurrent;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs a blocking operation for each element of a list, on virtual threads. Unlike {@code
 * Gatherers.mapConcurrent}, it never interrupts them, which would close shared file channels.
 * Thread-safe.
 */
public final class ParallelIo {
  private ParallelIo() {}

  /** A blocking operation with a result. */
  @FunctionalInterface
  public interface IoFunction<T, R> {
    R apply(T input) throws IOException;
  }

  /** A blocking operation without a result. */
  @FunctionalInterface
  public interface IoConsumer<T> {
    void accept(T input) throws IOException;
  }

  /**
   * Returns the results in the order of the inputs. After a failure no further operation starts,
   * and the first failure is thrown once the running ones have ended.
   *
   * @param parallelism the maximum number of concurrent operations, including the caller's thread
   */
  public static <T, R> List<R> map(List<T> inputs, int parallelism, IoFunction<T, R> operation)
      throws IOException {
    Map<Integer, R> results = new ConcurrentSkipListMap<>();
    AtomicInteger next = new AtomicInteger();
    Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    Runnable worker =
        () -> {
          try {
            for (int i = next.getAndIncrement();
                i < inputs.size() && failures.isEmpty();
                i = next.getAndIncrement()) {
              results.put(i, operation.apply(inputs.get(i)));
            }
          } catch (IOException | RuntimeException | Error e) {
            failures.add(e);
          }
        };
    List<CompletableFuture<Void>> workers = new ArrayList<>();
    for (int i = 1; i < Math.min(parallelism, inputs.size()); i++) {
      workers.add(
          CompletableFuture.runAsync(worker, Thread.ofVirtual().name("parallel-io")::start));
    }
    worker.run();
    workers.forEach(CompletableFuture::join);
    return switch (failures.peek()) {
      case IOException e -> throw e;
      case RuntimeException e -> throw e;
      case Error e -> throw e;
      case null, default -> List.copyOf(results.values());
    };
  }

  /** Like {@link #map}, for an operation without a result. */
  public static <T> void forEach(List<T> inputs, int parallelism, IoConsumer<T> operation)
      throws IOException {
    map(
        inputs,
        parallelism,
        input -> {
          operation.accept(input);
          return true;
        });
  }
}
