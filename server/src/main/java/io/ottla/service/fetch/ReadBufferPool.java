package io.ottla.service.fetch;

import io.ottla.storage.segment.ReadTarget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * A memory pool for fetch responses. Memory is leased from the time of the read until the response
 * has been written to the client. Thread-safe.
 *
 * <p>Responses normally use recycled direct buffers, because large allocations put pressure on the
 * garbage collector. If slow clients hold all of these, other clients fall back to small chunks of
 * a heap reserve, and so keep making progress with smaller responses.
 */
public final class ReadBufferPool {
  /** Capacity of one buffer: the per-partition response limit plus some headroom. */
  static final int BUFFER_BYTES = FetchBatches.MAX_PARTITION_BYTES + 16 * 1024;

  /** The unit in which the heap reserve is accounted. */
  static final int CHUNK_BYTES = 64 * 1024;

  private final Semaphore freeBuffers;
  private final Semaphore freeChunks;
  private final ConcurrentLinkedDeque<ByteBuffer> idleBuffers = new ConcurrentLinkedDeque<>();

  /**
   * Creates a pool. Memory is allocated lazily.
   *
   * @param buffers the maximum number of buffers leased at a time; at least 8
   * @param chunks the size of the heap reserve in chunks; must be enough for the largest batch
   * @throws IllegalArgumentException if either value is too small
   */
  public ReadBufferPool(int buffers, int chunks) {
    if (buffers < 2 * FetchBatches.MAX_BYTES / FetchBatches.MAX_PARTITION_BYTES
        || chunks < FetchBatches.MAX_BYTES / CHUNK_BYTES) {
      throw new IllegalArgumentException(
          "pool is too small for one response: buffers=%d chunks=%d".formatted(buffers, chunks));
    }
    this.freeBuffers = new Semaphore(buffers);
    this.freeChunks = new Semaphore(chunks);
  }

  /** Creates an empty lease for one response. The caller must close it. */
  public BufferLease lease() {
    return new BufferLease();
  }

  /** Returns the number of buffers available for leasing. */
  int freeBuffers() {
    return freeBuffers.availablePermits();
  }

  /** Returns the number of chunks available in the heap reserve. */
  int freeChunks() {
    return freeChunks.availablePermits();
  }

  /**
   * The memory of one response. All its slices become invalid on {@link #close}. Not thread-safe.
   */
  public final class BufferLease implements ReadTarget, AutoCloseable {
    private static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocate(0);

    private final List<ByteBuffer> pooledBuffers = new ArrayList<>();
    private int bufferPermits;
    private int chunkPermits;
    private ByteBuffer current = EMPTY_BUFFER;
    private int retainedBytes;
    private int lastSliceBytes;

    private BufferLease() {}

    @Override
    public ByteBuffer allocate(int bytes) throws TargetFullException {
      if (bytes > current.capacity() - retainedBytes) {
        throw new TargetFullException(bytes);
      }
      lastSliceBytes = bytes;
      return current.slice(retainedBytes, bytes);
    }

    /** Retains the most recently returned slice. Otherwise, the next slice reuses its memory. */
    void retain() {
      retainedBytes += lastSliceBytes;
      lastSliceBytes = 0;
    }

    /**
     * Acquires a buffer of at least the given size. A batch that is larger than a pooled buffer
     * gets a dedicated heap allocation, which counts as several buffers.
     *
     * @return false if the timeout expires first
     */
    boolean grow(int bytes, long timeoutNanos) throws InterruptedException {
      int permits = Math.ceilDiv(bytes, BUFFER_BYTES);
      if (!freeBuffers.tryAcquire(permits, timeoutNanos, TimeUnit.NANOSECONDS)) {
        return false;
      }
      bufferPermits += permits;
      if (permits > 1) {
        switchTo(ByteBuffer.allocate(bytes));
        return true;
      }
      ByteBuffer recycled = idleBuffers.pollFirst();
      ByteBuffer buffer = recycled == null ? ByteBuffer.allocateDirect(BUFFER_BYTES) : recycled;
      pooledBuffers.add(buffer);
      switchTo(buffer);
      return true;
    }

    /**
     * Allocates from the heap reserve without blocking. Returns false if too little of it is free.
     */
    boolean growFromReserve(int bytes) {
      int permits = Math.ceilDiv(bytes, CHUNK_BYTES);
      if (!freeChunks.tryAcquire(permits)) {
        return false;
      }
      chunkPermits += permits;
      switchTo(ByteBuffer.allocate(bytes));
      return true;
    }

    private void switchTo(ByteBuffer buffer) {
      current = buffer;
      retainedBytes = 0;
      lastSliceBytes = 0;
    }

    /** Returns all memory to the pool. Idempotent. */
    @Override
    public void close() {
      switchTo(EMPTY_BUFFER);
      pooledBuffers.forEach(idleBuffers::addFirst);
      pooledBuffers.clear();
      freeBuffers.release(bufferPermits);
      freeChunks.release(chunkPermits);
      bufferPermits = 0;
      chunkPermits = 0;
    }
  }
}
