package io.ottla.service.queue;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.content.filter.Filter;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.OperationType;
import io.ottla.state.queue.Backfill;
import io.ottla.state.queue.FilterHistory.Span;
import io.ottla.state.queue.Resend;
import io.ottla.storage.record.StoredRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Adds to a queue the events that match its filter, and that its earlier filters have skipped. Each
 * instance serves one request, and blocks. Not thread-safe.
 */
public final class BackfillEvents {
  private final LogSearch search = new LogSearch(0, Resend.MAX_OFFSETS);
  private final Map<String, Filter> compiled = new HashMap<>();
  private long count;

  /**
   * The result of one request.
   *
   * @param count the number of events that were added
   * @param complete if false, another request continues where this one has stopped
   */
  public record Backfilled(long count, boolean complete) {}

  private BackfillEvents() {}

  /** Backfills as far as one request may search. Safe to repeat. */
  public static Backfilled run(ServedQueue queue) {
    var audit = queue.beginAudit(OperationType.QUEUE_BACKFILL);
    return audit.call(() -> {
      Backfilled result = new BackfillEvents().backfillAll(queue.awaitReady());
      audit.with("count", result.count());
      return result;
    });
  }

  private Backfilled backfillAll(ServedQueue queue) {
    for (QueuePartition partition : queue.partitions()) {
      try {
        if (!backfill(partition)) {
          return new Backfilled(count, false);
        }
      } catch (ServiceException e) {
        if (count == 0) {
          throw e;
        }
        // An error would hide the count. If it persists, the next request gets it.
        return new Backfilled(count, false);
      }
    }
    return new Backfilled(count, true);
  }

  /** Returns whether the partition is complete. */
  private boolean backfill(QueuePartition partition) {
    Backfill.Plan plan = partition.queryOrError(new QueueQuery.PlanBackfill());
    long fromOffset = plan.history().backfillFrom(plan.filter());
    long endOffset = plan.history().currentFrom();
    if (fromOffset >= endOffset) {
      return plan.unmatchedJobs() == 0 || add(partition, plan, endOffset, List.of());
    }
    LogSearch.Matches matches =
        search.find(
            partition, fromOffset, endOffset, (record, test) -> wasSkipped(plan, record, test));
    return add(partition, plan, matches.nextOffset().orElse(endOffset), matches.offsets());
  }

  /** Adds the skipped events below an offset, and returns whether the partition is complete. */
  private boolean add(
      QueuePartition partition, Backfill.Plan plan, long endOffset, List<Long> offsets) {
    count +=
        partition.backfill(new Backfill(plan.filter(), endOffset, new Resend(offsets))).returned();
    return endOffset >= plan.history().currentFrom() && plan.unmatchedJobs() <= Resend.MAX_OFFSETS;
  }

  private boolean wasSkipped(Backfill.Plan plan, StoredRecord record, LogSearch.FilterTest test)
      throws LeaderCallException {
    if (!matches(plan.filter(), test)) {
      return false;
    }
    for (Span span : plan.history().spans()) {
      if (span.covers(record.offset()) && matches(span.filter(), test)) {
        return false;
      }
    }
    return true;
  }

  private boolean matches(String filter, LogSearch.FilterTest test) throws LeaderCallException {
    return filter.isEmpty() || test.matches(compiled.computeIfAbsent(filter, Filter::restore));
  }
}
