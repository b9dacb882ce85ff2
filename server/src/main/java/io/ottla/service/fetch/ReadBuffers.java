package io.ottla.service.fetch;

import io.ottla.storage.segment.ReadTarget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Lends memory for answers with record batches, from the read until the client has taken the
 * answer. Thread-safe.
 *
 * <p>Most answers get direct buffers, which are reused, since large ones burden the garbage
 * collector. If slow clients hold all of them, the others get small pieces of a reserve on the
 * heap. So they go on, with smaller answers.
 */
public final class ReadBuffers {
  /** The capacity of one buffer: the most that one partition adds to an answer, and some more. */
  static final int BUFFER_BYTES = FetchBatches.MOST_PARTITION_BYTES + 16 * 1024;

  /** The size of a piece of the reserve. */
  static final int PIECE_BYTES = 64 * 1024;

  private final Semaphore freeBuffers;
  private final Semaphore freePieces;
  private final ConcurrentLinkedDeque<ByteBuffer> idle = new ConcurrentLinkedDeque<>();

  /**
   * Creates a pool. Memory is allocated when it is first needed.
   *
   * @param buffers the number of buffers that may be lent at a time, at least 8
   * @param pieces the number of pieces in the reserve, enough for one batch of any size
   */
  public ReadBuffers(int buffers, int pieces) {
    if (buffers < 2 * FetchBatches.MOST_BYTES / FetchBatches.MOST_PARTITION_BYTES
        || pieces < FetchBatches.MOST_BYTES / PIECE_BYTES) {
      throw new IllegalArgumentException(
          "too little for one answer: buffers=%d pieces=%d".formatted(buffers, pieces));
    }
    this.freeBuffers = new Semaphore(buffers);
    this.freePieces = new Semaphore(pieces);
  }

  /** Begins to lend memory for one answer. */
  public BufferLease lease() {
    return new BufferLease();
  }

  /** Returns the number of buffers that may still be lent. */
  int freeBuffers() {
    return freeBuffers.availablePermits();
  }

  /** Returns the number of pieces that are left in the reserve. */
  int freePieces() {
    return freePieces.availablePermits();
  }

  /**
   * The memory of one answer. Has one owner at a time; {@link #close} ends the use of all its
   * bytes.
   */
  public final class BufferLease implements ReadTarget, AutoCloseable {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final List<ByteBuffer> pooled = new ArrayList<>();
    private int buffers;
    private int pieces;
    private ByteBuffer current = NOTHING;
    private int keptBytes;
    private int takenBytes;

    private BufferLease() {}

    @Override
    public ByteBuffer allocate(int bytes) throws TargetFullException {
      if (bytes > current.capacity() - keptBytes) {
        throw new TargetFullException(bytes);
      }
      takenBytes = bytes;
      return current.slice(keptBytes, bytes);
    }

    /** Keeps the bytes that were taken last; else the next ones take their place. */
    void keep() {
      keptBytes += takenBytes;
      takenBytes = 0;
    }

    /**
     * Makes room for so many bytes. A batch that is larger than a buffer gets memory of its own,
     * which counts as several buffers.
     *
     * @return false if no buffer gets free in time
     */
    boolean grow(int bytes, long timeoutNanos) throws InterruptedException {
      int count = Math.ceilDiv(bytes, BUFFER_BYTES);
      if (!freeBuffers.tryAcquire(count, timeoutNanos, TimeUnit.NANOSECONDS)) {
        return false;
      }
      buffers += count;
      if (count > 1) {
        use(ByteBuffer.allocate(bytes));
        return true;
      }
      ByteBuffer used = idle.pollFirst();
      ByteBuffer buffer = used == null ? ByteBuffer.allocateDirect(BUFFER_BYTES) : used;
      pooled.add(buffer);
      use(buffer);
      return true;
    }

    /** Makes room for so many bytes from the reserve. Returns false if it has too few. */
    boolean growFromReserve(int bytes) {
      int count = Math.ceilDiv(bytes, PIECE_BYTES);
      if (!freePieces.tryAcquire(count)) {
        return false;
      }
      pieces += count;
      use(ByteBuffer.allocate(bytes));
      return true;
    }

    private void use(ByteBuffer memory) {
      current = memory;
      keptBytes = 0;
      takenBytes = 0;
    }

    /** Gives all memory back. Does nothing if it was given back before. */
    @Override
    public void close() {
      use(NOTHING);
      pooled.forEach(idle::addFirst);
      pooled.clear();
      freeBuffers.release(buffers);
      freePieces.release(pieces);
      buffers = 0;
      pieces = 0;
    }
  }
}
