package io.ottla.storage.record;

import io.ottla.platform.memory.DecodingMemory;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.memory.HeldBatches;
import java.io.IOException;
import java.time.Duration;

/**
 * Thrown to a reader of a large batch while others have reserved the memory for decompressing it.
 * Nothing has failed. Clients can start any number of readers, so all but a few must drop their
 * batch while they wait, which {@link #retry} arranges.
 */
public final class DecompressionBusyException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * The right to wait for memory with a batch. Owners take turns, however many readers each has.
   */
  private static final FairPermits TURNS = new FairPermits(HeldBatches.WAITING_READERS.permits());

  /** When the thread that has a turn stops waiting, by {@link System#nanoTime}. */
  private static final ScopedValue<Long> DEADLINE_NANOS = ScopedValue.newInstance();

  /** Reads batches from the log and decodes them. Must be safe to repeat. */
  @FunctionalInterface
  public interface Read<T> {
    T run() throws IOException;
  }

  private DecompressionBusyException() {
    super("the memory for decompressing large batches is in use; retry the request");
  }

  /**
   * Runs a read, and if it lacks memory, repeats it in its turn. It then waits for the memory.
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
        return ScopedValue.where(DEADLINE_NANOS, deadlineNanos).call(read::run);
      }
    }
  }

  /** Throws if the caller would wait for a small permit, except in its turn. */
  static void checkSmallPermit() throws DecompressionBusyException {
    if (!DEADLINE_NANOS.isBound() && Decompressor.areSmallPermitsInUse()) {
      throw new DecompressionBusyException();
    }
  }

  /** Reserves memory, and waits for it only during the second attempt of {@link #retry}. */
  static DecodingMemory reserveOrThrow(long bytes) throws DecompressionBusyException {
    DecodingMemory memory =
        DEADLINE_NANOS.isBound()
            ? DecodingMemory.tryReserveNext(
                bytes, Duration.ofNanos(DEADLINE_NANOS.get() - System.nanoTime()))
            : DecodingMemory.tryReserve(bytes);
    if (memory == null) {
      throw new DecompressionBusyException();
    }
    return memory;
  }
}
