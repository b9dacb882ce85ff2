package io.ottla.client.consumer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The thread that sends all requests of a consumer, one after the other. So an older commit never
 * overtakes a newer one, or the poll that releases its partitions. One owner at a time, but any
 * thread may wake the owner up.
 */
final class RequestThread implements AutoCloseable {
  private final Transport transport;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(Transport.daemons("ottla-consumer"));
  private volatile boolean woken;
  private volatile Future<?> awaited = CompletableFuture.completedFuture(null);

  private long endNanos = System.nanoTime() + Long.MAX_VALUE;

  // The newest asynchronous commit until its turn comes, and its result.
  private final AtomicReference<@Nullable Request> nextCommit = new AtomicReference<>();
  private CompletableFuture<Void> committed = CompletableFuture.completedFuture(null);

  RequestThread(ServerAddress server) {
    this.transport = new Transport(server);
  }

  /** Sends a request once, and throws its failure. */
  Response send(Request request) {
    return await(thread.submit(() -> transport.send(request))).orThrow();
  }

  void pause(long nanos) {
    await(thread.schedule(() -> true, nanos, NANOSECONDS));
  }

  private <T> T await(Future<T> task) {
    awaited = task;
    try {
      if (woken) {
        throw new CancellationException();
      }
      long leftNanos = endNanos - System.nanoTime();
      if (leftNanos <= 0) {
        throw OttlaException.of("closed", "The time for closing is over.");
      }
      return task.get(leftNanos, NANOSECONDS);
    } catch (CancellationException e) {
      forgetWakeup();
      throw OttlaException.of("wakeup", "The consumer was woken up.");
    } catch (InterruptedException e) {
      throw Transport.interrupted(e);
    } catch (ExecutionException | TimeoutException e) {
      throw transport.failure(e, null);
    } finally {
      task.cancel(true);
    }
  }

  /** Sends a commit once. It replaces an older one that still waits for its turn. */
  CompletableFuture<Void> commit(Request commit) {
    if (nextCommit.getAndSet(commit) == null) {
      Runnable send =
          () -> transport.send(Objects.requireNonNull(nextCommit.getAndSet(null))).orThrow();
      committed = CompletableFuture.runAsync(send, thread);
    }
    return committed.copy();
  }

  /** Sends the heartbeat at each interval at which it is wanted. */
  void keepAlive(Request heartbeat, Duration interval, BooleanSupplier wanted) {
    Runnable beat =
        () -> {
          try {
            if (wanted.getAsBoolean()) {
              transport.send(heartbeat.timeout(interval));
            }
          } catch (OttlaException e) {
            // The next heartbeat may arrive, and the next poll reports a lasting failure.
          }
        };
    long nanos = interval.toNanos();
    var unused = thread.scheduleWithFixedDelay(beat, nanos, nanos, NANOSECONDS);
  }

  /** Ends the wait that is under way, or else the next one. */
  synchronized void wakeup() {
    woken = true;
    awaited.cancel(true);
  }

  private synchronized void forgetWakeup() {
    woken = false;
  }

  /** Limits the time of all further waits together, and forgets a wakeup. */
  void endWithin(Duration time) {
    forgetWakeup();
    endNanos = System.nanoTime() + NANOSECONDS.convert(time);
  }

  @Override
  public void close() {
    thread.shutdownNow();
    committed.completeExceptionally(OttlaException.of("closed", "The consumer is closed."));
    transport.close();
  }
}
