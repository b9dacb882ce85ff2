package io.ottla.state.queue;

import io.ottla.state.queue.QueueResult.ResendResult;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.List;

/**
 * Adds the events that earlier filters have skipped, and records that in the {@link FilterHistory}.
 * It has no effect if it is repeated, or if the queue has another filter by now. Kind 9.
 *
 * @param filter the queue's current filter, or the empty string if it has none
 * @param endOffset the offset below which the events are complete
 * @param events those that match the filter, and none that was applied to them before
 */
public record Backfill(String filter, long endOffset, Resend events) implements QueueCommand {
  /** What a request needs to know to compute this command. */
  public record Plan(String filter, FilterHistory history) {}

  ResendResult applyTo(QueueState state, DueIndex index, long startOffset, long nowMs) {
    long from = state.filters.backfillFrom(filter);
    long end = Math.min(endOffset, state.filters.currentFrom());
    if (!filter.equals(state.scanRules().filter()) || end <= from) {
      return new ResendResult(0, 0);
    }
    state.filters = state.filters.afterBackfill(filter, end);
    List<Long> offsets =
        events.offsets().stream().filter(offset -> offset >= from && offset < end).toList();
    return new Resend(offsets).applyTo(state, index, startOffset, nowMs);
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeUTF(filter);
    out.writeLong(endOffset);
    events.writeTo(out);
  }

  static Backfill readFrom(DataInput in) throws IOException {
    return new Backfill(in.readUTF(), in.readLong(), Resend.readFrom(in));
  }
}
