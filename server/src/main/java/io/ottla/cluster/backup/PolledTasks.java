package io.ottla.cluster.backup;

import io.ottla.cluster.backup.BackupException.Failure;
import io.ottla.cluster.backup.BackupRequest.Outcome;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Work that outlasts the request that starts it, by the id that the caller chose. Thread-safe. */
final class PolledTasks<T> {
  private static final Logger LOG = LoggerFactory.getLogger(PolledTasks.class);

  /** Outcomes are kept in case a response is lost. A task that was forgotten is only run again. */
  private static final int MAX_TASKS = 128;

  /** In the order of their starts. Guarded by {@code this}. */
  private final Map<UUID, CompletableFuture<T>> tasks = new LinkedHashMap<>();

  /**
   * Starts a task unless it is known, and waits for its outcome for at most {@code maxWait}.
   *
   * @param start arranges for the future to be completed
   */
  Outcome<T> poll(UUID id, Duration maxWait, Consumer<CompletableFuture<T>> start)
      throws InterruptedException {
    CompletableFuture<T> created = new CompletableFuture<>();
    Optional<CompletableFuture<T>> known = putIfAbsent(id, created);
    if (known.isEmpty()) {
      start.accept(created);
    }
    CompletableFuture<T> task = known.orElse(created);
    try {
      return new Outcome<>(
          Optional.of(task.get(maxWait.toNanos(), TimeUnit.NANOSECONDS)), Optional.empty());
    } catch (TimeoutException e) {
      return new Outcome<>(Optional.empty(), Optional.empty());
    } catch (ExecutionException e) {
      return new Outcome<>(
          Optional.empty(), Optional.of(Failure.of(Objects.requireNonNullElse(e.getCause(), e))));
    }
  }

  private synchronized Optional<CompletableFuture<T>> putIfAbsent(
      UUID id, CompletableFuture<T> created) {
    Iterator<CompletableFuture<T>> oldestFirst = tasks.values().iterator();
    while (tasks.size() > MAX_TASKS && oldestFirst.hasNext()) {
      if (oldestFirst.next().isDone()) {
        oldestFirst.remove();
      }
    }
    return Optional.ofNullable(tasks.putIfAbsent(id, created));
  }

  /** Runs a task on an executor, and completes a future with its result or failure. */
  static <T> void run(Executor executor, CompletableFuture<T> future, Callable<T> task) {
    executor.execute(() -> {
      try {
        future.complete(task.call());
      } catch (RuntimeException | Error e) {
        // Only the message reaches the coordinator.
        LOG.warn("backup task failed unexpectedly", e);
        future.completeExceptionally(e);
      } catch (Exception e) {
        future.completeExceptionally(e);
      }
    });
  }
}
