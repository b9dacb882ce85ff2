package io.ottla.cluster.maintenance.scan;

import io.ottla.cluster.maintenance.scan.QueueFilters.CompiledRules;
import io.ottla.content.filter.Filter;
import io.ottla.state.queue.ScanView;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the filters that fail because a partition's latest events lack a field, for the fields that
 * have too many queues to evaluate for each event. It evaluates each filter at most once a minute
 * for a field, and nothing is replicated. Not thread-safe.
 */
final class MissingFields {
  private static final long INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  /** How many filters are evaluated for an event even if the time of its pass is over. */
  private static final int MIN_EVALUATIONS = 50;

  private final Map<String, Field> fields = new HashMap<>();
  private long lastOffset = -1;
  private long eventCount;
  private long lastEvaluatedEvent = -1;

  private static final class Field {
    final Deque<Filter> pending = new ArrayDeque<>();
    final Set<String> failing = ConcurrentHashMap.newKeySet();

    /** The number of the last event without the field. */
    long lastEvent;

    /** How many consecutive events lacked the field, up to that one. */
    long missingCount;

    long nextCheckNanos;

    Field(long nowNanos) {
      nextCheckNanos = nowNanos;
    }

    void checkAgain(Collection<CompiledRules> queues, long nowNanos) {
      queues.forEach(queue -> pending.add(Objects.requireNonNull(queue.filter())));
      failing.retainAll(pending.stream().map(Filter::text).collect(Collectors.toSet()));
      nextCheckNanos = nowNanos + INTERVAL_NANOS;
    }
  }

  /** Begins the next event. Returns false if this one or a later one has been seen before. */
  boolean advanceTo(long offset) {
    if (offset <= lastOffset) {
      return false;
    }
    lastOffset = offset;
    eventCount++;
    return true;
  }

  /**
   * Records that the current event lacks a field.
   *
   * @param queues the queues that are indexed by the field
   * @param fails tests whether a filter fails on the current event
   */
  void onMissing(
      String name, Collection<CompiledRules> queues, Predicate<Filter> fails, PassQuota quota) {
    long nowNanos = quota.nowNanos();
    Field field = fields.computeIfAbsent(name, _ -> new Field(nowNanos));
    field.missingCount = field.lastEvent == eventCount - 1 ? field.missingCount + 1 : 1;
    field.lastEvent = eventCount;
    if (field.missingCount < ScanView.FAILING_EVENTS) {
      return;
    }
    if (field.pending.isEmpty() && nowNanos - field.nextCheckNanos >= 0) {
      field.checkAgain(queues, nowNanos);
    }
    int minEvaluations = MIN_EVALUATIONS;
    if (quota.eventHoldsMemory()) {
      // Others may wait for that memory, so all fields share one evaluation after the deadline.
      minEvaluations = lastEvaluatedEvent == eventCount ? 0 : 1;
    }
    for (int i = 0; !field.pending.isEmpty() && (i < minEvaluations || !quota.hasExpired()); i++) {
      lastEvaluatedEvent = eventCount;
      Filter filter = field.pending.removeFirst();
      if (fails.test(filter)) {
        field.failing.add(filter.text());
      } else {
        field.failing.remove(filter.text());
      }
    }
  }

  /** Forgets the fields that the latest event has, once they may be checked again. */
  void removeExpired(long nowNanos) {
    fields
        .values()
        .removeIf(field -> field.lastEvent < eventCount && nowNanos - field.nextCheckNanos >= 0);
  }

  /** Returns a thread-safe set of failing filters for each field that the latest events lack. */
  List<Set<String>> failingFilters() {
    return fields.values().stream()
        .filter(
            field -> field.lastEvent == eventCount && field.missingCount >= ScanView.FAILING_EVENTS)
        .map(field -> field.failing)
        .toList();
  }
}
