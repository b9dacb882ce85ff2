package io.ottla.replication.rebuild;

import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds a timeout to a {@link ReplicaSource}, whose disk may hang. Calls run on a dedicated thread,
 * so the caller never blocks for longer than the timeout. Not thread-safe.
 *
 * <p>After a timeout, the thread remains until the blocked call returns, and only then closes the
 * source. Callers check {@link #hasPendingCall} before creating another source for the same broker.
 */
final class TimeLimitedSource implements ReplicaSource {
  private static final long POLL_INTERVAL_MS = 100;

  private final int brokerId;
  private final long timeoutNanos;
  private final BooleanSupplier isCancelled;
  private final ExecutorService executor;

  /** The underlying source, or null until it is opened. */
  private @Nullable ReplicaSource delegate;

  /** The most recent call, which may have timed out. Null before the first call. */
  private @Nullable Future<?> lastCall;

  /** Opens the underlying source. May block. */
  interface SourceOpener {
    Optional<ReplicaSource> open() throws IOException;
  }

  /** Indicates that a call to the source timed out. */
  static final class SourceTimeoutException extends IOException {
    private static final long serialVersionUID = 1L;

    SourceTimeoutException(String message) {
      super(message);
    }
  }

  /**
   * Creates an unopened source.
   *
   * @param timeoutNanos the timeout for each call
   * @param isCancelled polled while waiting; true cancels the wait
   */
  TimeLimitedSource(int brokerId, long timeoutNanos, BooleanSupplier isCancelled) {
    this.brokerId = brokerId;
    this.timeoutNanos = timeoutNanos;
    this.isCancelled = isCancelled;
    this.executor =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("ottla-source-" + brokerId).factory());
  }

  /**
   * Opens the underlying source. Closes this instance if the broker has no suitable source or the
   * call fails.
   *
   * @return whether the source was opened
   * @throws SourceTimeoutException if the call times out
   */
  boolean open(SourceOpener opener) throws IOException {
    try {
      delegate =
          callWithTimeout(() -> {
            Optional<ReplicaSource> source = opener.open();
            return source.orElse(null);
          });
      return delegate != null;
    } finally {
      if (delegate == null) {
        close();
      }
    }
  }

  /** Returns whether the most recent call is still running. */
  boolean hasPendingCall() {
    return lastCall != null && !lastCall.isDone();
  }

  private ReplicaSource delegate() {
    return Objects.requireNonNull(delegate, "not open");
  }

  @Override
  public Checkpoint checkpoint() {
    return delegate().checkpoint();
  }

  @Override
  public int brokerId() {
    return brokerId;
  }

  /**
   * {@inheritDoc}
   *
   * @throws SourceTimeoutException if the read times out. The target buffer must then be discarded,
   *     because the read may still write to it
   */
  @Override
  public int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException {
    return callWithTimeout(() -> delegate().read(file, target, positionBytes));
  }

  @Override
  public int checksum(PinnedFile file, long positionBytes, int lengthBytes) throws IOException {
    return callWithTimeout(() -> delegate().checksum(file, positionBytes, lengthBytes));
  }

  private <T extends @Nullable Object> T callWithTimeout(Callable<T> task) throws IOException {
    Future<T> future = executor.submit(task);
    lastCall = future;
    long startedNanos = System.nanoTime();
    while (true) {
      try {
        return future.get(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        if (isCancelled.getAsBoolean()) {
          throw new IOException("abandoned", e);
        }
        if (System.nanoTime() - startedNanos > timeoutNanos) {
          throw new SourceTimeoutException(
              "timed out waiting for broker " + brokerId + ": its disk may be hung");
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted", e);
      } catch (ExecutionException e) {
        if (e.getCause() instanceof IOException failure) {
          throw failure;
        }
        throw new IllegalStateException(e.getCause());
      }
    }
  }

  /** Closes the source asynchronously, after any running call has returned. */
  @Override
  public void close() {
    Future<?> finalCall = lastCall;
    executor.execute(() -> {
      ReplicaSource source = delegate == null ? lateOpenResult(finalCall) : delegate;
      if (source != null) {
        source.close();
      }
    });
    executor.shutdown();
  }

  /**
   * Returns the source from an open call that succeeded after the caller stopped waiting, or null.
   */
  private static @Nullable ReplicaSource lateOpenResult(@Nullable Future<?> openCall) {
    return openCall != null
            && openCall.state() == Future.State.SUCCESS
            && openCall.resultNow() instanceof ReplicaSource source
        ? source
        : null;
  }
}
