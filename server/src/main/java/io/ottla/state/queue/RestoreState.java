package io.ottla.state.queue;

import io.ottla.platform.codec.Kind;
import java.nio.ByteBuffer;

/**
 * Delivers one chunk of a queue's state from a backup to a restored partition. The last chunk opens
 * the queue. Has no effect if the queue is open, or unless the chunk is the next one, so it is
 * idempotent. Immutable.
 *
 * @param heapBytes the memory that the whole state needs, apart from job histories
 * @param positionBytes the position of the chunk in the serialized state
 * @param chunk at most {@link #MAX_CHUNK_BYTES}; must not be modified
 */
@Kind(8)
public record RestoreState(long heapBytes, int positionBytes, boolean isLast, ByteBuffer chunk)
    implements QueueCommand {
  /** Far below the size of a journal entry. */
  public static final int MAX_CHUNK_BYTES = 256 * 1024;

  public RestoreState {
    if (chunk.remaining() > MAX_CHUNK_BYTES) {
      throw new IllegalArgumentException(
          "invalid size of a chunk of queue state: sizeBytes=" + chunk.remaining());
    }
  }

  byte[] copyOfChunk() {
    byte[] bytes = new byte[chunk.remaining()];
    chunk.get(chunk.position(), bytes);
    return bytes;
  }
}
