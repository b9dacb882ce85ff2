package io.ottla.state.queue;

import io.ottla.platform.codec.Kind;
import java.util.List;

/**
 * Cancels a queue's unfinished jobs and dead letters whose events are about to be erased. Unlike a
 * {@link QueueCommand.ChangeJob}, it also cancels jobs that are in flight or behind an open
 * transaction. Applying it twice is harmless. Immutable.
 *
 * @param offsets 1 to {@value #MAX_OFFSETS} offsets, strictly ascending and below the log end
 *     offset
 */
@Kind(11)
public record CancelErased(List<Long> offsets) implements QueueCommand {
  public static final int MAX_OFFSETS = 1000;

  public CancelErased {
    if (offsets.isEmpty() || offsets.size() > MAX_OFFSETS) {
      throw new IllegalArgumentException("invalid number of erased offsets: " + offsets.size());
    }
    long previous = -1;
    for (long offset : offsets) {
      if (offset <= previous || offset == QueueState.NEVER) {
        throw new IllegalArgumentException("invalid erased offset: offset=" + offset);
      }
      previous = offset;
    }
  }

  long[] toArray() {
    return offsets.stream().mapToLong(Long::longValue).toArray();
  }
}
