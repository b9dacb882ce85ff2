package io.ottla.content.filter;

import io.ottla.platform.memory.DecodingMemory;
import io.ottla.platform.memory.FairPermits;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Limits the evaluation of filters to half of the processors. Virtual threads are not preempted, so
 * a few scans could otherwise occupy all carrier threads. This also bounds the number of large
 * values that are parsed at once.
 *
 * <p>Scans hold one of the process's permits for about two milliseconds at a time, and owners take
 * turns. The first few small events of a scan need no permit, so that live events do not wait
 * behind long scans.
 *
 * <p>Each scan uses its own instance. Not thread-safe.
 */
public final class FilterThrottle {
  static final int MAX_PROCESSORS = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

  /** How long a permit is held at a time. */
  public static final Duration TIME_SLICE = Duration.ofMillis(2);

  private static final FairPermits PERMITS = new FairPermits(MAX_PROCESSORS);
  private static final long TIME_SLICE_NANOS = TIME_SLICE.toNanos();
  private static final int UNTHROTTLED_BYTES = 16 * 1024;

  /** Added to the size of each event, so that at most 32 evaluations need no permit. */
  private static final int EVALUATION_OVERHEAD_BYTES = 512;

  private long evaluatedBytes;
  private FairPermits.@Nullable Permit permit;
  private long sliceStartNanos = System.nanoTime();

  /** Blocks until the caller may evaluate a filter on the event. */
  public void beforeEvaluating(EventContent event) {
    beforeEvaluating(event.sizeBytes());
  }

  /** Blocks until the caller may evaluate a filter on an event of the given size. */
  public void beforeEvaluating(long eventBytes) {
    evaluatedBytes += EVALUATION_OVERHEAD_BYTES + eventBytes;
    if (permit != null) {
      yieldIfSliceEnded();
    }
    if (permit == null && evaluatedBytes > UNTHROTTLED_BYTES) {
      permit = PERMITS.acquire();
      DecodingMemory.releaseBeforeWaiting(this::release);
      sliceStartNanos = System.nanoTime();
    }
  }

  /**
   * Blocks until the caller may decode or validate a value with a schema. Small values need no
   * permit, so that ordinary reads and publishes do not wait behind scans. Their caller only yields
   * after each time slice.
   */
  public void beforeConverting(int valueBytes) {
    yieldIfSliceEnded();
    if (valueBytes > UNTHROTTLED_BYTES) {
      beforeEvaluating(valueBytes);
    }
  }

  private void yieldIfSliceEnded() {
    if (System.nanoTime() - sliceStartNanos > TIME_SLICE_NANOS) {
      release();
      yieldIfVirtual();
      sliceStartNanos = System.nanoTime();
    }
  }

  /**
   * Releases the permit, if one is held. Must be called before blocking, and in a {@code finally}
   * block. The scan can continue afterwards.
   */
  public void release() {
    if (permit != null) {
      permit.close();
      permit = null;
      DecodingMemory.releaseBeforeWaiting(null);
    }
  }

  /** Returns a further permit for one time slice, unless all are taken or awaited. */
  public static Optional<FairPermits.Permit> tryAcquireFree() {
    return PERMITS.tryAcquire(Duration.ZERO);
  }

  /** Lets other requests run even if there is only one carrier thread. */
  @SuppressWarnings("ThreadPriorityCheck")
  public static void yieldIfVirtual() {
    if (Thread.currentThread().isVirtual()) {
      Thread.yield();
    }
  }
}
