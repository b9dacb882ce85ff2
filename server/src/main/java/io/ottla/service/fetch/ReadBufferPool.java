package io.ottla.service.fetch;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.storage.segment.ReadTarget;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A memory pool for fetch responses. Memory is leased from the time of the read until the response
 * has been written to the client. Thread-safe.
 *
 * <p>Responses normally use recycled direct buffers, because large allocations put pressure on the
 * garbage collector. If slow clients hold all of these, other clients fall back to small chunks of
 * a heap reserve, and so keep making progress with smaller responses. Owners share both fairly.
 */
public final class ReadBufferPool {
  /** Capacity of one buffer: the per-partition response limit plus some headroom. */
  static final int BUFFER_BYTES = FetchBatches.MAX_PARTITION_BYTES + 16 * 1024;

  /** The unit in which the heap reserve is accounted. */
  static final int CHUNK_BYTES = 64 * 1024;

  final MemoryPool bufferMemory;
  final MemoryPool chunkMemory;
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
    this.bufferMemory = new MemoryPool((long) buffers * BUFFER_BYTES);
    this.chunkMemory = new MemoryPool((long) chunks * CHUNK_BYTES);
  }

  /** Creates an empty lease for one response. The caller must close it. */
  public BufferLease lease(Claimant claimant) {
    return new BufferLease(claimant);
  }

  /**
   * The memory of one response. All its slices become invalid on {@link #close}. Not thread-safe.
   */
  public final class BufferLease implements ReadTarget, AutoCloseable {
    private static final ByteBuffer EMPTY_BUFFER = ByteBuffer.allocate(0);

    private final List<ByteBuffer> pooledBuffers = new ArrayList<>();
    private final MemoryReservation buffers;
    private final MemoryReservation chunks;
    private ByteBuffer current = EMPTY_BUFFER;
    private int retainedBytes;
    private int lastSliceBytes;

    private BufferLease(Claimant claimant) {
      this.buffers = new MemoryReservation(bufferMemory.shareOf(claimant));
      this.chunks = new MemoryReservation(chunkMemory.shareOf(claimant));
    }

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
      long count = Math.ceilDiv(bytes, BUFFER_BYTES);
      if (!buffers.reserve(count * BUFFER_BYTES, Duration.ofNanos(timeoutNanos))) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        return false;
      }
      if (count > 1) {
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
      long count = Math.ceilDiv(bytes, CHUNK_BYTES);
      if (!chunks.tryReserve(count * CHUNK_BYTES)) {
        return false;
      }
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
      buffers.releaseAll();
      chunks.releaseAll();
    }
  }
}
