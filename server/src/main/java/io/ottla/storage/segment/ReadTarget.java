package io.ottla.storage.segment;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Supplies the buffers into which a log reads batches. Implementations need not be thread-safe. */
@FunctionalInterface
public interface ReadTarget {
  /** Allocates a new heap buffer on every call. Thread-safe. */
  ReadTarget HEAP = ByteBuffer::allocate;

  /**
   * Returns an empty buffer with exactly the given capacity. Within one log read, each call
   * invalidates the previous buffer, so its memory may be reused.
   *
   * @throws TargetFullException if there is not enough memory; the read then fails with this
   *     exception
   */
  ByteBuffer allocate(int sizeBytes) throws TargetFullException;

  /** Returns whether a read from an offloaded segment waits for its download. */
  default boolean waitsForDownload() {
    return true;
  }

  /**
   * Returns a view of this target with which a read starts any download that it needs, and then
   * throws {@link BucketUnavailableException.DownloadPending}.
   */
  default ReadTarget withoutWaiting() {
    return new ReadTarget() {
      @Override
      public ByteBuffer allocate(int sizeBytes) throws TargetFullException {
        return ReadTarget.this.allocate(sizeBytes);
      }

      @Override
      public boolean waitsForDownload() {
        return false;
      }
    };
  }

  /** Thrown when a target cannot supply a buffer of the required size. The read returns no data. */
  final class TargetFullException extends IOException {
    private static final long serialVersionUID = 1L;

    private final int requiredBytes;

    public TargetFullException(int requiredBytes) {
      super("the read buffer is too small");
      this.requiredBytes = requiredBytes;
    }

    /** Most fetches get their first buffer this way, and never print the trace. */
    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }

    /** Returns the buffer capacity that the read requires. */
    public int requiredBytes() {
      return requiredBytes;
    }
  }
}
