package io.ottla.http.handler.metrics;

import io.ottla.state.queue.QueueCounts;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Sums the increases of the outcome counters of a changing set of queues between scrapes.
 * Thread-safe; all fields are guarded by {@code this}.
 *
 * <p>A sum of the counters themselves would change whenever a queue joins the set, leaves it or is
 * unavailable. Prometheus would then report old losses as new ones.
 */
final class QueueOutcomeTotals {
  private final Map<UUID, QueueCounts> previousById = new HashMap<>();
  private final Map<String, Long> totals = new HashMap<>();
  private long version;

  /** Returns a queue's counters by the value of their {@code outcome} label. */
  static Map<String, Long> outcomesOf(QueueCounts counts) {
    Map<String, Long> outcomes = new HashMap<>();
    outcomes.put("accepted", counts.accepted());
    outcomes.put("failed", counts.failed());
    outcomes.put("cancelled", counts.cancelled());
    outcomes.put("discarded", counts.discarded());
    outcomes.put("expired", counts.expired());
    outcomes.put("aborted", counts.aborted());
    outcomes.put("dropped", counts.dropped());
    counts.scan().ifPresent(scan -> outcomes.put("filtered", scan.filtered()));
    counts.scan().ifPresent(scan -> outcomes.put("filter_error", scan.filterErrors()));
    return outcomes;
  }

  synchronized long version() {
    return version;
  }

  /**
   * Adds the increases since the previous update, and returns the totals by outcome.
   *
   * @param expectedVersion the {@link #version} before the counts were read. After a concurrent
   *     update they are ignored, because they may be older than its counts
   * @param countsById all queues of the set; empty for one that is unavailable
   */
  synchronized Map<String, Long> update(
      long expectedVersion, Map<UUID, Optional<QueueCounts>> countsById) {
    if (version == expectedVersion) {
      version++;
      previousById.keySet().retainAll(countsById.keySet());
      countsById.forEach((id, counts) -> counts.ifPresent(current -> addIncrease(id, current)));
    }
    return Map.copyOf(totals);
  }

  private void addIncrease(UUID id, QueueCounts current) {
    Map<String, Long> previous = outcomesOf(previousById.getOrDefault(id, current));
    for (Map.Entry<String, Long> outcome : outcomesOf(current).entrySet()) {
      long increase = outcome.getValue() - previous.getOrDefault(outcome.getKey(), 0L);
      totals.merge(outcome.getKey(), Math.max(0, increase), Long::sum);
    }
    previousById.put(id, current);
  }
}
