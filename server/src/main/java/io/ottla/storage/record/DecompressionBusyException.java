package io.ottla.storage.record;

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
    while (true) {
      try {
        return read.run();
      } catch (DecompressionBusyException e) {
        if (!e.awaitSlot(deadlineNanos - System.nanoTime())) {
          throw e;
        }
      }
    }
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
