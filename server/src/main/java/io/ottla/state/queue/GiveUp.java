package io.ottla.state.queue;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * Removes the unfinished jobs and dead letters at the offsets {@code [first, end)} from all queues
 * of a partition, because their events are lost, and counts them as expired. The partition no
 * longer takes a retry of those events for a duplicate. Its key has the source id 0. Applying it
 * twice is harmless. Kind 10. Immutable.
 *
 * @param timeMs when the loss occurs, in epoch milliseconds, if that is after the entry's append
 *     time, as in a restore; otherwise 0
 */
public record GiveUp(long first, long end, long timeMs) implements QueueCommand {
  /** The caller must then remove these offsets from the index. */
  void applyTo(QueueState state, DueIndex index, long nowMs) {
    long count = state.removeWithin(index, first, end);
    if (count > 0) {
      state.expired += count;
      state.lastLossMs = Math.max(timeMs, nowMs);
    }
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeLong(first);
    out.writeLong(end);
    out.writeLong(timeMs);
  }

  static GiveUp readFrom(DataInput in) throws IOException {
    var command = new GiveUp(in.readLong(), in.readLong(), in.readLong());
    if (command.first < 0 || command.first >= command.end) {
      throw new IOException("invalid range of lost events: " + command);
    }
    return command;
  }
}
