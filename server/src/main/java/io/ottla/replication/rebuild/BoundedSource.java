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
 * A source on another broker's disk, which may hang. It is asked on a thread of its own, and given
 * up when an answer takes too long. One owner at a time, which is never held up for longer than
 * that.
 *
 * <p>A source that was given up is closed as soon as its disk answers. Until then, its thread
 * stays. The owner asks {@link #hangs} before it creates another source for the same broker.
 */
final class BoundedSource implements ReplicaSource {
  private static final long LOOK_EVERY_MS = 100;

  private final int brokerId;
  private final long boundNanos;
  private final BooleanSupplier abandoned;
  private final ExecutorService thread;

  /** The source itself, once it has been opened. */
  private @Nullable ReplicaSource opened;

  /** The last request, which may have been given up; null before the first. */
  private @Nullable Future<?> hanging;

  /** Finds the source. May block. */
  interface SourceOpener {
    Optional<ReplicaSource> open() throws IOException;
  }

  /** Signals that an answer took too long. */
  static final class SourceHangsException extends IOException {
    private static final long serialVersionUID = 1L;

    SourceHangsException(String message) {
      super(message);
    }
  }

  /**
   * Creates a source that is not open yet.
   *
   * @param boundNanos the longest time for each answer
   * @param abandoned returns whether nobody needs the answer any more; asked while waiting
   */
  BoundedSource(int brokerId, long boundNanos, BooleanSupplier abandoned) {
    this.brokerId = brokerId;
    this.boundNanos = boundNanos;
    this.abandoned = abandoned;
    this.thread =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("ottla-source-" + brokerId).factory());
  }

  /**
   * Opens the source. Closes this object if the broker has no source.
   *
   * @return whether the source is open now
   * @throws SourceHangsException if the answer takes too long; this object is then closed, as on
   *     every failure
   */
  boolean open(SourceOpener opening) throws IOException {
    try {
      opened =
          await(
              () -> {
                Optional<ReplicaSource> found = opening.open();
                return found.orElse(null);
              });
      return opened != null;
    } finally {
      if (opened == null) {
        close();
      }
    }
  }

  /** Returns whether the last request still has no answer. */
  boolean hangs() {
    return hanging != null && !hanging.isDone();
  }

  private ReplicaSource opened() {
    return Objects.requireNonNull(opened, "not open");
  }

  @Override
  public Checkpoint checkpoint() {
    return opened().checkpoint();
  }

  @Override
  public int brokerId() {
    return brokerId;
  }

  /**
   * {@inheritDoc}
   *
   * @throws SourceHangsException if the answer takes too long. The target must not be used any more
   *     then, because a late answer is written into it
   */
  @Override
  public int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException {
    return await(() -> opened().read(file, target, positionBytes));
  }

  private <T extends @Nullable Object> T await(Callable<T> work) throws IOException {
    Future<T> answer = thread.submit(work);
    hanging = answer;
    long startedNanos = System.nanoTime();
    while (true) {
      try {
        return answer.get(LOOK_EVERY_MS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        if (abandoned.getAsBoolean()) {
          throw new IOException("abandoned", e);
        }
        if (System.nanoTime() - startedNanos > boundNanos) {
          throw new SourceHangsException("no answer from broker " + brokerId + ": its disk hangs");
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

  /** Closes the source after the request that is under way, without waiting for it. */
  @Override
  public void close() {
    Future<?> last = hanging;
    thread.execute(
        () -> {
          ReplicaSource found = opened == null ? openedLate(last) : opened;
          if (found != null) {
            found.close();
          }
        });
    thread.shutdown();
  }

  /** Returns the source that a given-up opening has found after all; null if there is none. */
  private static @Nullable ReplicaSource openedLate(@Nullable Future<?> opening) {
    return opening != null
            && opening.state() == Future.State.SUCCESS
            && opening.resultNow() instanceof ReplicaSource found
        ? found
        : null;
  }
}
