package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.state.queue.Scan.Match;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The part of a {@link QueueState} that only feature level 1 needs: the records for a {@link
 * Backfill}, the runs of filter errors, and the eviction of dead letters. Not thread-safe.
 *
 * <p>Journals and backups contain commands of that level, whose results must not change. The
 * records also count toward the heap usage, on which rounding and eviction depend.
 */
final class LegacyState {
  static final BinaryCodec<FilterHistory> FILTERS = RecordCodecs.of(FilterHistory.class);
  private static final BinaryCodec<ErrorRun> ERRORS = RecordCodecs.of(ErrorRun.class);

  private final QueueState state;
  FilterHistory filters;

  /**
   * Jobs that had entered the queue or were rescheduled, and then did not match. The {@link
   * FilterHistory} may take them for delivered, so a {@link Backfill} needs this record of them.
   * The due time is that from {@link QueueState#rescheduled}, or 0.
   */
  final PackedRangeSet unmatched = new PackedRangeSet();

  /**
   * Jobs that were cancelled or taken out of turn before a new filter reached them, or returned
   * from {@link #unmatched}. The {@link FilterHistory} may take them for skipped, so a {@link
   * Backfill} must leave them out.
   */
  final PackedRangeSet takenEarly = new PackedRangeSet();

  /** The offset from which {@link #unmatched} awaits a backfill with the current filter. */
  long backfillUnmatchedFrom = NEVER;

  /** The new events on which the current filter has failed since it last matched one. */
  long errorsSinceMatch;

  /** The latest run of errors of the current filter. */
  ErrorRun lastErrors = ErrorRun.NONE;

  /** When an error was last counted, in epoch milliseconds. */
  long lastErrorMs;

  LegacyState(QueueState state, long startOffset) {
    this.state = state;
    this.filters = new FilterHistory(startOffset, List.of());
  }

  /** Applies a {@link QueueCommand.Upgrade}. The dead letters count as having died now. */
  void upgrade(long nowMs) {
    state.filterFrom = filters.currentFrom();
    state.outcomes.onUpgrade(state.cancelled > 0);
    discard();
    long deathTimeMs = state.deathTimeMs(nowMs);
    state.dead.replaceAll(range -> range.withDueMs(deathTimeMs));
  }

  /** Frees the records, and stops making them. */
  void discard() {
    state.isLegacy = false;
    state.outcomes.maxBytes = JobOutcomes.MAX_BYTES;
    filters = new FilterHistory(NEVER, List.of());
    unmatched.remove(0, NEVER);
    takenEarly.remove(0, NEVER);
    backfillUnmatchedFrom = NEVER;
  }

  /** Records that another filter is about to replace the current one. */
  void onFilterChange() {
    long offset = state.nextOffset();
    filters = filters.afterChange(state.scanRules().filter(), offset);
    backfillUnmatchedFrom = unmatched.eventCount() == 0 ? NEVER : 0;
    takenEarly.remove(offset, NEVER);
    takenEarly.addAll(state.cursor.excluded.within(offset, NEVER, Integer.MAX_VALUE));
    errorsSinceMatch = 0;
    lastErrors = ErrorRun.NONE;
    lastErrorMs = state.scan == null ? 0 : lastErrorMs;
  }

  /** Records that requeued jobs did not match. */
  void onUnmatched(List<DeliveryRange> jobs) {
    if (state.isLegacy) {
      unmatched.addAll(jobs.stream().map(range -> range.withDueMs(0)).toList());
    }
  }

  /** Records that a scan did not admit jobs that have a new due time. */
  void onRescheduledSkipped(DeliveryRange jobs) {
    if (state.isLegacy) {
      unmatched.remove(jobs.first(), jobs.end());
      unmatched.addAll(
          jobs.without(state.dead.within(jobs.first(), jobs.end(), Integer.MAX_VALUE)));
    }
  }

  void removeBelow(long offset) {
    unmatched.remove(0, offset);
    takenEarly.remove(0, offset);
    filters = filters.trimmedTo(offset);
  }

  /** Counts the errors from the queue's position up to an offset. */
  void countErrors(List<ErrorRun> errors, long endOffset, List<Match> admitted, long nowMs) {
    long lastMatch = -1;
    if (!admitted.isEmpty()) {
      lastMatch = admitted.getLast().offset();
      errorsSinceMatch = 0;
    }
    long fromOffset = state.cursor.nextOffset();
    for (ErrorRun found : errors) {
      ErrorRun run =
          found.withBounds(Math.max(found.first(), fromOffset), Math.min(found.end(), endOffset));
      if (run.count() > 0) {
        state.filterErrors += run.count();
        errorsSinceMatch += run.lastOffset() > lastMatch ? run.count() : 0;
        lastErrorMs = nowMs;
        lastErrors = lastErrors.precedes(run) ? lastErrors.plus(run) : run;
      }
    }
  }

  /** Counts the errors among the redriven events below an offset, and dead-letters those events. */
  void deadLetterRescanErrors(List<ErrorRun> errors, long endOffset, long nowMs) {
    for (ErrorRun run : errors) {
      if (run.end() <= endOffset && state.requeued.overlaps(run.first(), run.end())) {
        for (DeliveryRange events :
            state.requeued.within(run.first(), run.end(), Integer.MAX_VALUE)) {
          state.deadLetter(events, "the filter failed on it", nowMs);
        }
        long count = state.requeued.remove(run.first(), run.end());
        state.filtered += count;
        state.filterErrors += count;
        lastErrorMs = nowMs;
        lastErrors =
            new ErrorRun(
                lastErrors.first(),
                lastErrors.end(),
                lastErrors.count(),
                run.lastOffset(),
                run.cause());
      }
    }
  }

  boolean forgetEarlierFilters() {
    boolean hadSpans = !filters.spans().isEmpty();
    filters = filters.trimmedTo(filters.currentFrom());
    takenEarly.forEach(jobs -> filters = filters.trimmedTo(jobs.end()));
    return unmatched.remove(0, NEVER) + takenEarly.remove(0, NEVER) > 0 || hadSpans;
  }

  boolean dropOldestDeadLetters(long nowMs) {
    List<DeliveryRange> oldest = state.dead.removeLowestPage();
    if (!oldest.isEmpty()) {
      state.dropped += oldest.stream().mapToLong(DeliveryRange::count).sum();
      state.outcomes.forget(oldest);
      state.lastLossMs = nowMs;
    }
    return !oldest.isEmpty();
  }

  long heapBytes() {
    return filters.heapBytes() + unmatched.heapBytes() + takenEarly.heapBytes();
  }

  /** Writes the fields that belong to the checkpoint of a {@link QueueScan}. */
  void writeErrorsTo(BinaryWriter out) {
    out.putLong(errorsSinceMatch).putLong(lastErrorMs);
    ERRORS.write(lastErrors, out);
  }

  void readErrorsFrom(ByteBuffer in) throws IOException {
    errorsSinceMatch = in.getLong();
    lastErrorMs = in.getLong();
    lastErrors = ERRORS.read(in);
  }
}
