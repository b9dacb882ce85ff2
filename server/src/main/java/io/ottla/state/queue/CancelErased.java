package io.ottla.state.queue;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Cancels a queue's unfinished jobs and dead letters whose events are about to be erased. Unlike a
 * {@link QueueCommand.ChangeJob}, it also cancels jobs that are in flight or behind an open
 * transaction. Applying it twice is harmless. Kind 11. Immutable.
 *
 * @param offsets 1 to {@value #MAX_OFFSETS} offsets, strictly ascending and below the log end
 *     offset
 */
public record CancelErased(List<Long> offsets) implements QueueCommand {
  public static final int MAX_OFFSETS = 1000;

  long[] toArray() {
    return offsets.stream().mapToLong(Long::longValue).toArray();
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeInt(offsets.size());
    for (long offset : offsets) {
      out.writeLong(offset);
    }
  }

  static CancelErased readFrom(DataInput in) throws IOException {
    int count = in.readInt();
    if (count < 1 || count > MAX_OFFSETS) {
      throw new IOException("invalid number of erased offsets: count=" + count);
    }
    List<Long> offsets = new ArrayList<>();
    while (offsets.size() < count) {
      long offset = in.readLong();
      if (offset <= (offsets.isEmpty() ? -1 : offsets.getLast()) || offset == QueueState.NEVER) {
        throw new IOException("invalid erased offset: offset=" + offset);
      }
      offsets.add(offset);
    }
    return new CancelErased(offsets);
  }
}
