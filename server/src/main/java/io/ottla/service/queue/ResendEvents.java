package io.ottla.service.queue;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.content.filter.Filter;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.state.metadata.Queue;
import io.ottla.state.queue.QueueResult.ResendResult;
import io.ottla.state.queue.Resend;
import io.ottla.storage.record.StoredRecord;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Returns events to a queue or webhook, which delivers and retries them like new ones. Each
 * instance serves one request, and blocks. Not thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Only events that match the queue's filter are resent, so that an endpoint cannot receive
 *       another customer's event.
 *   <li>A finished job may be repeated, and an unfinished one is never doubled.
 *   <li>From feature level 2 on, a range leaves out the cancelled jobs. Below it, a leader cannot
 *       be asked for a {@link Resend.Plan}.
 * </ul>
 */
public final class ResendEvents {
  private final Optional<Filter> queueFilter;
  private final Range range;
  private final Resend.Scope scope;
  private final boolean isDryRun;
  private final boolean canPlan;
  private final LogSearch search;
  private long count;
  private long beforeStart;
  private long pending;
  private long cancelled;
  private long maybeCancelled;

  /**
   * Selects the events with timestamps in {@code [sinceMs, untilMs)}. An error in one of the
   * filters counts as no match.
   *
   * @param exceptFilter an earlier filter of the queue. Its matches are left out, and so are the
   *     events that only the current filter has judged
   * @param isForced whether to include the events whose cancellation may have been forgotten
   */
  public record Range(
      long sinceMs,
      long untilMs,
      Optional<Filter> filter,
      Optional<Filter> exceptFilter,
      boolean isForced) {
    public static final Range ALL =
        new Range(Long.MIN_VALUE, Long.MAX_VALUE, Optional.empty(), Optional.empty(), false);
  }

  /**
   * The result of one request.
   *
   * @param count the number of events that were returned to the queue, or would be in a dry run
   * @param beforeStart how many of those precede the queue's start in their partition
   * @param next present if the range must be continued with another request
   * @see Resend.Plan
   */
  public record Resent(
      long count,
      long beforeStart,
      long pending,
      long cancelled,
      long maybeCancelled,
      Optional<QueuePosition> next) {}

  private ResendEvents(
      ServedQueue queue, Range range, Resend.Scope scope, int limit, boolean isDryRun) {
    this.queueFilter = ScannedQueues.filterOf(queue.queue());
    this.range = range;
    this.scope = scope;
    this.isDryRun = isDryRun;
    this.canPlan = queue.cluster().featureLevel() >= FeatureLevel.V2_0;
    this.search = new LogSearch(range.sinceMs(), limit);
  }

  /**
   * Resends one event, even if it was cancelled. Fails if it does not exist, or does not match the
   * queue's filter.
   */
  public static Resent one(
      ServedQueue queue, QueuePartition partition, long offset, boolean isDryRun) {
    var request = new ResendEvents(queue, Range.ALL, Resend.Scope.ALL, 1, isDryRun);
    var audit = partition.beginAudit(operationOf(queue.queue())).with("offset", offset);
    return request.run(
        audit,
        () -> {
          Resent result = request.resend(partition, offset, offset + 1);
          if (result.count() + result.pending() <= 0) {
            throw ServiceException.invalid(
                "offset", "there is no event at this offset that matches the filter");
          }
          return result;
        });
  }

  /**
   * Resends a range, as far as one request may scan. Timestamps need not increase, so each
   * partition is read to its end.
   *
   * @param from {@link QueuePosition#START}, or the {@link Resent#next} of the previous request
   * @param limit the maximum number of matching events
   */
  public static Resent range(
      ServedQueue queue, Range range, QueuePosition from, int limit, boolean isDryRun) {
    var scope = range.isForced() ? Resend.Scope.UNLESS_CANCELLED : Resend.Scope.NOT_CANCELLED;
    var request = new ResendEvents(queue, range, scope, limit, isDryRun);
    var audit =
        queue
            .beginAudit(operationOf(queue.queue()))
            .with("since", range.sinceMs())
            .with("until", range.untilMs());
    // A filter can quote an event, so its text is not logged.
    range.filter().ifPresent(_ -> audit.with("filter", true));
    range.exceptFilter().ifPresent(_ -> audit.with("except_filter", true));
    if (range.isForced()) {
      audit.with("force", true);
    }
    return request.run(
        audit,
        () -> {
          // Programs for version 1.0 rely on the ranges of webhooks, also during an upgrade.
          if (queue.queue().webhook().isEmpty() || range.exceptFilter().isPresent()) {
            request.requirePlans();
          }
          Resent result = request.resendAll(queue, from);
          audit.with("count", result.count());
          return result;
        });
  }

  private static OperationType operationOf(Queue queue) {
    return queue.webhook().isPresent() ? OperationType.WEBHOOK_RESEND : OperationType.QUEUE_RESEND;
  }

  private Resent run(AuditedOperation audit, Supplier<Resent> operation) {
    if (isDryRun) {
      requirePlans();
      return operation.get();
    }
    return audit.call(operation::get);
  }

  private void requirePlans() {
    if (!canPlan) {
      throw new ServiceException(
          ErrorCode.INVALID_FEATURE_LEVEL,
          "this resend requires feature level 2: upgrade all nodes, and run ottla feature upgrade");
    }
  }

  private Resent progress(Optional<QueuePosition> next) {
    return new Resent(count, beforeStart, pending, cancelled, maybeCancelled, next);
  }

  private Resent resendAll(ServedQueue queue, QueuePosition from) {
    for (QueuePartition partition : from.remainingPartitions(queue)) {
      long fromOffset = from.firstOffsetIn(partition);
      try {
        long endOffset =
            range.exceptFilter().isEmpty()
                ? Long.MAX_VALUE
                : plan(partition, List.of()).filterFrom();
        Resent resent = resend(partition, fromOffset, endOffset);
        if (resent.next().isPresent()) {
          return resent;
        }
      } catch (ServiceException e) {
        if (count == 0) {
          throw e;
        }
        // After an error, the client would repeat the partitions that have been resent.
        return progress(Optional.of(QueuePosition.of(partition, fromOffset)));
      }
    }
    return progress(Optional.empty());
  }

  /** Resends the matches in {@code [fromOffset, endOffset)}. A failure changes no count. */
  private Resent resend(QueuePartition partition, long fromOffset, long endOffset) {
    LogSearch.Matches matches = search.find(partition, fromOffset, endOffset, this::selects);
    if (!matches.offsets().isEmpty()) {
      resend(partition, matches.offsets());
    }
    return progress(matches.nextOffset().map(offset -> QueuePosition.of(partition, offset)));
  }

  private void resend(QueuePartition partition, List<Long> offsets) {
    if (!canPlan) {
      ResendResult result = partition.resend(new Resend(offsets));
      count += result.returned();
      pending += result.unfinished();
      return;
    }
    Resend.Plan plan =
        isDryRun ? plan(partition, offsets) : partition.resend(new Resend.InScope(offsets, scope));
    long start =
        partition
            .queue()
            .source(partition.topic().name())
            .orElseThrow()
            .startOffset(partition.topic(), partition.key().partition());
    count += plan.offsets().size();
    beforeStart += plan.offsets().stream().filter(offset -> offset < start).count();
    pending += plan.pending();
    cancelled += plan.cancelled();
    maybeCancelled += plan.maybeCancelled();
  }

  private Resend.Plan plan(QueuePartition partition, List<Long> offsets) {
    var query = new QueueQuery.PlanResend(offsets, scope);
    return LeaderRetry.call(partition.cluster(), () -> partition.queryOrError(query));
  }

  private boolean selects(StoredRecord record, LogSearch.FilterTest test)
      throws LeaderCallException {
    return record.timestampMs() >= range.sinceMs()
        && record.timestampMs() < range.untilMs()
        && (queueFilter.isEmpty() || test.matches(queueFilter.get()))
        && (range.filter().isEmpty() || test.matches(range.filter().get()))
        && (range.exceptFilter().isEmpty() || !test.matches(range.exceptFilter().get()));
  }
}
