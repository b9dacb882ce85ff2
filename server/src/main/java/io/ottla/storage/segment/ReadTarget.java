package io.ottla.storage.segment;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Gives the memory into which a log reads batches. Has one owner. */
@FunctionalInterface
public interface ReadTarget {
  /** Gives new memory on the heap for each read. Thread-safe. */
  ReadTarget HEAP = ByteBuffer::allocate;

  /**
   * Returns an empty buffer of exactly this capacity. Within one read of a log, each call replaces
   * the one before, so both may return the same memory.
   *
   * @throws TargetFullException if there is no such memory; the read then ends with this exception
   */
  ByteBuffer take(int bytes) throws TargetFullException;

  /** Signals that a target has no memory of the wanted size. Nothing was read. */
  final class TargetFullException extends IOException {
    private static final long serialVersionUID = 1L;

    private final int wantedBytes;

    public TargetFullException(int wantedBytes) {
      super("no room for %d bytes".formatted(wantedBytes));
      this.wantedBytes = wantedBytes;
    }

    /** The capacity with which the read succeeds. */
    public int wantedBytes() {
      return wantedBytes;
    }
  }
}
