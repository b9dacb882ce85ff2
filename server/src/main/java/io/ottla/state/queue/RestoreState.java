package io.ottla.state.queue;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Delivers one chunk of a queue's state from a backup to a restored partition. The last chunk opens
 * the queue. Has no effect if the queue is open, or unless the chunk is the next one, so it is
 * idempotent. Kind 8. Immutable.
 *
 * @param heapBytes the memory that the whole state needs, apart from job histories
 * @param positionBytes the position of the chunk in the serialized state
 * @param chunk at most {@link #MAX_CHUNK_BYTES}; must not be modified
 */
public record RestoreState(long heapBytes, int positionBytes, boolean isLast, ByteBuffer chunk)
    implements QueueCommand {
  /** Far below the size of a journal entry. */
  public static final int MAX_CHUNK_BYTES = 256 * 1024;

  byte[] copyOfChunk() {
    byte[] bytes = new byte[chunk.remaining()];
    chunk.get(chunk.position(), bytes);
    return bytes;
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeLong(heapBytes);
    out.writeInt(positionBytes);
    out.writeBoolean(isLast);
    out.writeInt(chunk.remaining());
    out.write(copyOfChunk());
  }

  static RestoreState readFrom(DataInput in) throws IOException {
    long heapBytes = in.readLong();
    int positionBytes = in.readInt();
    boolean isLast = in.readBoolean();
    int sizeBytes = in.readInt();
    if (sizeBytes < 0 || sizeBytes > MAX_CHUNK_BYTES) {
      throw new IOException("invalid size of a chunk of queue state: sizeBytes=" + sizeBytes);
    }
    byte[] chunk = new byte[sizeBytes];
    in.readFully(chunk);
    return new RestoreState(heapBytes, positionBytes, isLast, ByteBuffer.wrap(chunk));
  }
}
