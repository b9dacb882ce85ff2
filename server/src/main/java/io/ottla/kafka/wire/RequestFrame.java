package io.ottla.kafka.wire;

import io.ottla.platform.memory.MemoryPool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * A request as it was received. Its memory counts until it is closed, which its owner does once the
 * request is answered. One owner at a time.
 */
public final class RequestFrame implements AutoCloseable {
  /** A connection may hold this much without asking. */
  private static final int FREE_BYTES = 64 * 1024;

  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final MemoryPool memory;
  private long neededBytes;
  private long takenBytes;
  private ByteBuffer bytes = ByteBuffer.allocate(0);

  RequestFrame(MemoryPool memory) {
    this.memory = memory;
  }

  /**
   * Counts more memory, and waits for it if necessary.
   *
   * @throws IOException if there is none in time. The client may try again
   */
  void need(long moreBytes) throws IOException {
    neededBytes += moreBytes;
    long missing = neededBytes - FREE_BYTES - takenBytes;
    if (missing > 0) {
      if (!memory.reserve(missing, PATIENCE)) {
        throw new IOException("no memory for a request of " + neededBytes + " bytes");
      }
      takenBytes += missing;
    }
  }

  void complete(ByteBuffer whole) {
    bytes = whole;
  }

  /** The request without its size, from its api key on. */
  public ByteBuffer bytes() {
    return bytes;
  }

  /** The number of bytes that were received, with the size. */
  public int sizeBytes() {
    return Integer.BYTES + bytes.limit();
  }

  @Override
  public void close() {
    memory.release(takenBytes);
    takenBytes = 0;
  }
}
