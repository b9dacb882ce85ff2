package io.ottla.state.queue;

import io.ottla.platform.codec.Kind;
import io.ottla.state.queue.QueueResult.ResendResult;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Adds the events that earlier filters have skipped, and records that in the {@link FilterHistory}.
 * Once that is complete, it also returns up to {@value Resend#MAX_OFFSETS} of the {@link
 * LegacyState#unmatched} jobs, to be scanned again. It adds no event twice if it is repeated, and
 * has no effect if the queue has another filter by now. Only journals of version 1.0 contain it,
 * and it has no effect after a {@link QueueCommand.Upgrade}.
 *
 * @param filter the queue's current filter, or the empty string if it has none
 * @param endOffset the offset below which the events are complete
 * @param events those that match the filter, and none that was applied to them before
 */
@Kind(9)
public record Backfill(String filter, long endOffset, Resend events) implements QueueCommand {
  /** Returns an upper bound on the ranges that this adds to {@link QueueState#requeued}. */
  long countRanges(QueueState state) {
    int unmatched =
        state
            .legacy
            .unmatched
            .within(state.legacy.backfillUnmatchedFrom, QueueState.NEVER, Resend.MAX_OFFSETS)
            .size();
    return events.countRanges() + unmatched;
  }

  ResendResult applyTo(QueueState state, DueIndex index, long startOffset, long nowMs) {
    if (!state.isLegacy || !filter.equals(state.scanRules().filter())) {
      return new ResendResult(0, 0);
    }
    ResendResult skipped = add(takeSkipped(state), state, index, startOffset, nowMs);
    if (endOffset < state.legacy.filters.currentFrom()) {
      // A later part may contain an unmatched job, which would then be added twice.
      return skipped;
    }
    ResendResult jobs = add(takeUnmatched(state), state, index, startOffset, nowMs);
    return new ResendResult(
        skipped.returned() + jobs.returned(), skipped.unfinished() + jobs.unfinished());
  }

  /** Unlike a resent job, one that was rescheduled and then skipped keeps its new due time. */
  private static ResendResult add(
      List<Long> offsets, QueueState state, DueIndex index, long startOffset, long nowMs) {
    List<DeliveryRange> unmatched =
        state.legacy.unmatched.extract(offsets.stream().mapToLong(Long::longValue).toArray());
    state.rescheduled.addAll(unmatched.stream().filter(jobs -> jobs.dueMs() > nowMs).toList());
    unmatched.forEach(jobs -> state.legacy.takenEarly.remove(jobs.first(), jobs.end()));
    state.legacy.takenEarly.addAll(unmatched.stream().map(jobs -> jobs.withDueMs(0)).toList());
    ResendResult result = new Resend(offsets).applyTo(state, index, startOffset, nowMs);
    if (state.scan == null) {
      state.applyRescheduled(index);
    }
    return result;
  }

  private List<Long> takeSkipped(QueueState state) {
    long from = state.legacy.filters.backfillFrom(filter);
    long end = Math.min(endOffset, state.legacy.filters.currentFrom());
    if (end <= from) {
      return List.of();
    }
    state.legacy.filters = state.legacy.filters.afterBackfill(filter, end);
    return events.offsets().stream()
        .filter(offset -> offset >= from && offset < end)
        .filter(offset -> !hasEntered(state, offset))
        .toList();
  }

  /**
   * The earlier filters do not know every job, such as a resent one, or one that lost its schema.
   */
  private static boolean hasEntered(QueueState state, long offset) {
    return state.legacy.takenEarly.overlaps(offset, offset + 1)
        || state.outcomes.isRecorded(offset);
  }

  private static List<Long> takeUnmatched(QueueState state) {
    if (state.legacy.backfillUnmatchedFrom == QueueState.NEVER) {
      return List.of();
    }
    List<Long> offsets =
        state
            .legacy
            .unmatched
            .within(state.legacy.backfillUnmatchedFrom, QueueState.NEVER, Resend.MAX_OFFSETS)
            .stream()
            .flatMapToLong(range -> LongStream.range(range.first(), range.end()))
            .limit(Resend.MAX_OFFSETS)
            .boxed()
            .toList();
    state.legacy.backfillUnmatchedFrom =
        offsets.size() < Resend.MAX_OFFSETS ? QueueState.NEVER : offsets.getLast() + 1;
    return offsets;
  }
}
