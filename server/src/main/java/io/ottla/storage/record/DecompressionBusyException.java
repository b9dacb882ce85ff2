package io.ottla.storage.record;

import io.ottla.platform.memory.FairPermits;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Thrown to a reader of a large batch while another one has reserved the memory for decompressing
 * it. Nothing has failed. Clients can start any number of readers, so these must drop their batch
 * before they wait, which {@link #retry} does.
 */
public final class DecompressionBusyException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * The right to compete for a slot after a first attempt has failed, so that owners take turns
   * however many readers each has.
   */
  private static final FairPermits TURNS = new FairPermits(4);

  private final ReentrantLock slot;

  /** Reads batches from the log and decodes them. Must be safe to repeat. */
  @FunctionalInterface
  public interface Read<T> {
    T run() throws IOException;
  }

  DecompressionBusyException(ReentrantLock slot) {
    super("the memory for decompressing large batches is in use; retry the request");
    this.slot = slot;
  }

  /**
   * Runs a read, and repeats it whenever the memory that it lacked is released.
   *
   * @throws DecompressionBusyException after five seconds, or if the thread is interrupted
   */
  public static <T> T retry(Read<T> read) throws IOException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    try {
      return read.run();
    } catch (DecompressionBusyException busy) {
      Duration remaining = Duration.ofNanos(deadlineNanos - System.nanoTime());
      try (var _ = TURNS.tryAcquire(remaining).orElseThrow(() -> busy)) {
        return repeat(read, busy, deadlineNanos);
      }
    }
  }

  private static <T> T repeat(Read<T> read, DecompressionBusyException first, long deadlineNanos)
      throws IOException {
    DecompressionBusyException busy = first;
    while (busy.awaitSlot(deadlineNanos - System.nanoTime())) {
      try {
        return read.run();
      } catch (DecompressionBusyException e) {
        busy = e;
      }
    }
    throw busy;
  }

  private boolean awaitSlot(long timeoutNanos) {
    try {
      if (timeoutNanos > 0 && slot.tryLock(timeoutNanos, TimeUnit.NANOSECONDS)) {
        slot.unlock();
        return true;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }
}
