package io.ottla.replication.api;

import io.ottla.platform.metrics.Histogram;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Briefly delays the proposals to all groups of a cluster in this process, so that a backup can
 * find a consistent cut. Thread-safe.
 *
 * <p>It only makes a cut likely to succeed: a proposal may have just passed, and a hold may expire.
 * The backup detects both from the commit indexes.
 */
public final class WriteBarrier {
  private final AtomicReference<@Nullable Hold> current = new AtomicReference<>();
  private final Histogram durations = Histogram.ofNanos();

  private record Hold(UUID id, long startNanos, long deadlineNanos, CountDownLatch released) {}

  /** Delays proposals until {@link #release} or the timeout. Replaces any earlier hold. */
  public void hold(UUID id, Duration timeout) {
    long nowNanos = System.nanoTime();
    Hold replaced =
        current.getAndSet(
            new Hold(id, nowNanos, nowNanos + timeout.toNanos(), new CountDownLatch(1)));
    if (replaced != null) {
      end(replaced);
    }
  }

  /** Ends the hold with this id, if it is the current one. */
  public void release(UUID id) {
    Hold hold = current.get();
    if (hold != null && hold.id().equals(id) && current.compareAndSet(hold, null)) {
      end(hold);
    }
  }

  private void end(Hold hold) {
    durations.add(
        Math.min(System.nanoTime() - hold.startNanos(), hold.deadlineNanos() - hold.startNanos()));
    hold.released().countDown();
  }

  /** Returns the durations of the holds, including those that expired, in nanoseconds. */
  public Histogram durations() {
    return durations;
  }

  /** Blocks until the current hold has ended. Without one, this is a single volatile read. */
  public void pass() {
    Hold hold = current.get();
    if (hold == null) {
      return;
    }
    try {
      if (!hold.released().await(hold.deadlineNanos() - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        release(hold.id());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
