package io.ottla.client.consumer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends a consumer's requests sequentially on one background thread. An older commit can therefore
 * never be sent after a newer one, or after the poll that releases its partitions. Only the poll
 * that fetches ahead has a second thread. Not thread-safe, except for {@link #wakeup}.
 */
final class RequestThread implements AutoCloseable {
  private final Transport transport;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(Transport.daemonThreadFactory("ottla-consumer"));
  private final ExecutorService fetchExecutor =
      Executors.newSingleThreadExecutor(Transport.daemonThreadFactory("ottla-consumer-fetch"));
  private volatile boolean wakeupRequested;
  private volatile Future<?> awaitedTask = CompletableFuture.completedFuture(null);

  /** Guarded by the monitor. */
  private boolean isClosing;

  private long closeDeadlineNanos = System.nanoTime() + Long.MAX_VALUE;

  // The latest asynchronous commit that has not been sent yet; null if there is none.
  private final AtomicReference<@Nullable Consumer<Transport>> pendingCommit =
      new AtomicReference<>();
  private CompletableFuture<Void> commitFuture = CompletableFuture.completedFuture(null);

  RequestThread(ServerAddress server) {
    this.transport = new Transport(server);
  }

  /** Runs requests on the background thread, and blocks for their result. */
  <T> T call(Function<Transport, T> requests) {
    return await(executor.submit(() -> requests.apply(transport)));
  }

  /** Like {@link #call}, without a result. */
  void run(Consumer<Transport> requests) {
    await(executor.submit(() -> requests.accept(transport)));
  }

  /** Starts a request that is not ordered with the others. */
  <T> Future<T> submitConcurrently(Function<Transport, T> request) {
    return fetchExecutor.submit(() -> request.apply(transport));
  }

  void pause(long nanos) {
    await(executor.schedule(() -> true, nanos, NANOSECONDS));
  }

  /** Blocks for the result of a task, and cancels it at a wakeup or an interrupt. */
  <T> T await(Future<T> task) {
    awaitedTask = task;
    try {
      throwIfWokenUp();
      long remainingNanos = closeDeadlineNanos - System.nanoTime();
      if (remainingNanos <= 0) {
        throw OttlaException.of("closed", "Timed out while closing the consumer.");
      }
      return task.get(remainingNanos, NANOSECONDS);
    } catch (CancellationException e) {
      throw wokenUp();
    } catch (InterruptedException e) {
      throw Transport.interrupted(e);
    } catch (ExecutionException | TimeoutException e) {
      throw transport.translateFailure(e, null);
    } finally {
      task.cancel(true);
    }
  }

  /** Queues a commit, replacing any older commit that has not been sent yet. Does not retry. */
  CompletableFuture<Void> commitAsync(Consumer<Transport> commit) {
    if (pendingCommit.getAndSet(commit) == null) {
      Runnable send = () -> Objects.requireNonNull(pendingCommit.getAndSet(null)).accept(transport);
      commitFuture = CompletableFuture.runAsync(send, executor);
    }
    return commitFuture.copy();
  }

  /** Runs requests periodically, and ignores their failures. */
  Future<?> repeat(Duration interval, Consumer<Transport> requests) {
    Runnable task =
        () -> {
          try {
            requests.accept(transport);
          } catch (OttlaException e) {
            // The next run may succeed. A persistent failure surfaces in the next poll.
          }
        };
    long nanos = interval.toNanos();
    return executor.scheduleWithFixedDelay(task, nanos, nanos, NANOSECONDS);
  }

  /** Aborts the current blocking call, or the next one if none is in progress. */
  synchronized void wakeup() {
    if (!isClosing) {
      wakeupRequested = true;
      awaitedTask.cancel(true);
    }
  }

  boolean isWokenUp() {
    return wakeupRequested;
  }

  void throwIfWokenUp() {
    if (wakeupRequested) {
      throw wokenUp();
    }
  }

  private OttlaException wokenUp() {
    clearWakeup();
    return OttlaException.of("wakeup", "The consumer was woken up.");
  }

  private synchronized void clearWakeup() {
    wakeupRequested = false;
  }

  /** Sets a common deadline for all later blocking calls, which no wakeup aborts. */
  synchronized void beginClose(Duration timeout) {
    isClosing = true;
    clearWakeup();
    closeDeadlineNanos = System.nanoTime() + NANOSECONDS.convert(timeout);
  }

  @Override
  public void close() {
    executor.shutdownNow();
    fetchExecutor.shutdownNow();
    commitFuture.completeExceptionally(OttlaException.of("closed", "The consumer is closed."));
    transport.close();
  }
}
