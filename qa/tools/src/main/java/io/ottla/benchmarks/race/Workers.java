package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The threads and connections of a scenario's workers. Thread-safe. */
final class Workers implements AutoCloseable {
  private final Consumer<String> handler;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<AutoCloseable> stoppers = new CopyOnWriteArrayList<>();
  private final List<AutoCloseable> connections = new CopyOnWriteArrayList<>();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
  private volatile boolean closed;

  /** One step of a loop, which blocks for at most a few seconds outside of the handler. */
  interface Step {
    void run() throws Exception;
  }

  /** Creates an empty set, whose workers pass the value of each job to the handler. */
  Workers(Consumer<String> handler) {
    this.handler = handler;
  }

  void handle(String value) {
    handler.accept(value);
  }

  /** Repeats a step on a new thread, until it fails or the workers are closed. */
  void repeat(Step step) {
    threads.execute(() -> {
      try {
        while (!closed) {
          step.run();
        }
      } catch (Exception e) {
        firstFailure.compareAndSet(null, e);
      }
    });
  }

  /** Registers something to close before the threads are awaited, since they end only then. */
  <T extends AutoCloseable> T stopWith(T stopper) {
    stoppers.add(stopper);
    return stopper;
  }

  /** Registers something to close after the threads have ended. */
  <T extends AutoCloseable> T own(T connection) {
    connections.add(connection);
    return connection;
  }

  void checkNoFailure() throws IOException {
    Throwable failure = firstFailure.get();
    if (failure != null) {
      throw new IOException("a worker failed: " + failure, failure);
    }
  }

  /** Waits for the threads, whose handlers must no longer block. Throws if any has failed. */
  @Override
  public void close() throws IOException {
    closed = true;
    stoppers.forEach(this::close);
    threads.close();
    connections.forEach(this::close);
    checkNoFailure();
  }

  private void close(AutoCloseable resource) {
    try {
      resource.close();
    } catch (Exception e) {
      firstFailure.compareAndSet(null, e);
    }
  }
}
