package io.ottla.platform.memory;

import java.io.IOException;

/**
 * Limits the heap that the current thread allocates while it decodes untrusted state. Decoders
 * charge an estimate before they allocate, because a few bytes can describe much larger objects.
 * Not thread-safe.
 *
 * <p>Outside {@link #enforce}, a charge does nothing. A replica must accept whatever its group has
 * committed, so only the replay of a backup sets a limit.
 */
public final class HeapLimit {
  /** The footprint of a small record with its entry in a map. */
  public static final int MAP_ENTRY_BYTES = 96;

  /** The footprint of a small record in a list. */
  public static final int LIST_ELEMENT_BYTES = 48;

  private static final ScopedValue<HeapLimit> CURRENT = ScopedValue.newInstance();

  private long remainingBytes;

  /** Ends an operation at the limit. The state that it has modified must be discarded. */
  public static final class ExceededException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private ExceededException() {
      super("the heap limit is exceeded");
    }
  }

  /** An operation whose allocations are charged. */
  @FunctionalInterface
  public interface Operation {
    void run() throws IOException;
  }

  /** Creates a limit for the sum of all charges. */
  public HeapLimit(long limitBytes) {
    this.remainingBytes = limitBytes;
  }

  /**
   * Runs an operation on the current thread.
   *
   * @throws ExceededException if its charges and those of earlier operations exceed this limit
   */
  public void enforce(Operation operation) throws IOException {
    var _ =
        ScopedValue.where(CURRENT, this)
            .call(() -> {
              operation.run();
              return true;
            });
  }

  /** Returns whether the current thread has a limit, so that an estimate is worth computing. */
  public static boolean isEnforced() {
    return CURRENT.isBound();
  }

  /** Charges the current thread's limit, if it has one. Ignores a negative amount. */
  public static void charge(long heapBytes) {
    if (isEnforced() && heapBytes > 0) {
      HeapLimit limit = CURRENT.get();
      limit.remainingBytes -= heapBytes;
      if (limit.remainingBytes < 0) {
        throw new ExceededException();
      }
    }
  }
}
