package io.ottla.kafka.wire;

import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * The raw bytes of a request. They count against the memory pool until the owner closes the frame,
 * after sending the response. Not thread-safe.
 */
public final class RequestFrame implements AutoCloseable {
  /** Memory that a request may use without reserving it from the pool. */
  private static final int UNRESERVED_BYTES = 64 * 1024;

  private static final Duration RESERVE_TIMEOUT = Duration.ofSeconds(10);

  private final MemoryPool memory;
  private final MemoryReservation handlerMemory;
  private long requiredBytes;
  private long reservedBytes;
  private ByteBuffer bytes = ByteBuffer.allocate(0);

  RequestFrame(MemoryPool memory) {
    this.memory = memory;
    this.handlerMemory = new MemoryReservation(memory);
  }

  /**
   * Accounts for additional memory, blocking if the pool is exhausted.
   *
   * @throws IOException if the memory does not become available in time; the client may retry
   */
  void reserve(long additionalBytes) throws IOException {
    requiredBytes += additionalBytes;
    long missingBytes = requiredBytes - UNRESERVED_BYTES - reservedBytes;
    if (missingBytes > 0) {
      if (!memory.reserve(missingBytes, RESERVE_TIMEOUT)) {
        throw new IOException("not enough memory for a request of " + requiredBytes + " bytes");
      }
      reservedBytes += missingBytes;
    }
  }

  void complete(ByteBuffer payload) {
    bytes = payload;
  }

  /** Returns the request without its size prefix, starting at the API key. */
  public ByteBuffer bytes() {
    return bytes;
  }

  /** Returns the number of bytes received, including the size prefix. */
  public int sizeBytes() {
    return Integer.BYTES + bytes.limit();
  }

  /** Returns a reservation for the request's handler, which is released with this frame. */
  public MemoryReservation handlerMemory() {
    return handlerMemory;
  }

  @Override
  public void close() {
    handlerMemory.close();
    memory.release(reservedBytes);
    reservedBytes = 0;
  }
}
