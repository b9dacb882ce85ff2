package io.ottla.cluster.maintenance.scan;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.FilterIndex;
import io.ottla.state.queue.ScanRules;
import io.ottla.state.queue.ScanTable.ScannedQueue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** The compiled and indexed rules of a partition's queues. Not thread-safe. */
final class QueueFilters {
  /** The filters in use, which all partitions share, even if the compiler's cache evicts them. */
  private static final Cache<String, Filter> COMPILED =
      Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

  /**
   * How many queues count an error if an event lacks the field by which they are indexed. Thousands
   * may share one, whereas a misspelled field has few. {@link MissingFields} covers the others.
   */
  private static final int MAX_QUEUES_PER_MISSING_FIELD = 50;

  private final Map<Long, CompiledRules> bySourceId = new HashMap<>();
  private final FilterIndex<CompiledRules> index = new FilterIndex<>();
  private final Set<CompiledRules> unfiltered = new HashSet<>();
  private final Map<Long, Integer> queueCountByOwner = new HashMap<>();
  private final MissingFields missingFields = new MissingFields();
  private int keyFilterCount;
  private int valueFilterCount;

  record CompiledRules(long sourceId, long owner, ScanRules rules, @Nullable Filter filter) {
    boolean usesKey() {
      return filter != null && filter.usesKey();
    }

    boolean usesUndecodablePart(@Nullable EventContent event) {
      return filter != null && event != null && filter.usesUndecodablePart(event);
    }

    boolean usesValue() {
      return filter != null && filter.usesValue();
    }
  }

  /** Adds a queue, or replaces its rules. */
  void put(ScannedQueue scanned) {
    long sourceId = scanned.sourceId();
    ScanRules rules = scanned.rules();
    CompiledRules previous = bySourceId.get(sourceId);
    if (previous != null && previous.owner() == scanned.owner() && previous.rules().equals(rules)) {
      return;
    }
    Filter filter = rules.filter().isEmpty() ? null : COMPILED.get(rules.filter(), Filter::restore);
    remove(sourceId);
    CompiledRules queue = new CompiledRules(sourceId, scanned.owner(), rules, filter);
    queueCountByOwner.merge(queue.owner(), 1, Integer::sum);
    bySourceId.put(sourceId, queue);
    keyFilterCount += queue.usesKey() ? 1 : 0;
    valueFilterCount += queue.usesValue() ? 1 : 0;
    if (filter == null) {
      unfiltered.add(queue);
    } else {
      index.putReportingErrors(queue, filter);
    }
  }

  private void remove(long sourceId) {
    CompiledRules queue = bySourceId.remove(sourceId);
    if (queue != null) {
      index.remove(queue);
      unfiltered.remove(queue);
      keyFilterCount -= queue.usesKey() ? 1 : 0;
      valueFilterCount -= queue.usesValue() ? 1 : 0;
      queueCountByOwner.computeIfPresent(
          queue.owner(), (_, count) -> count == 1 ? null : count - 1);
    }
  }

  void retainIf(LongPredicate isNeeded) {
    for (long sourceId : List.copyOf(bySourceId.keySet())) {
      if (!isNeeded.test(sourceId)) {
        remove(sourceId);
      }
    }
  }

  /** Returns whether any filter refers to the event's key. */
  boolean usesKey() {
    return keyFilterCount > 0;
  }

  /** Returns whether any filter refers to the event's value. */
  boolean usesValue() {
    return valueFilterCount > 0;
  }

  boolean hasSeveralOwners() {
    return queueCountByOwner.size() > 1;
  }

  MissingFields missingFields() {
    return missingFields;
  }

  int size() {
    return bySourceId.size();
  }

  /**
   * Returns the queues that the event may match or fail, or all queues if it could not be read.
   *
   * @param onExcess gets each missing field whose queues are not all included, with its queues
   */
  Collection<CompiledRules> candidates(
      @Nullable EventContent event, BiConsumer<String, Collection<CompiledRules>> onExcess) {
    if (event == null || index.isEmpty()) {
      return bySourceId.values();
    }
    List<CompiledRules> candidates =
        new ArrayList<>(index.candidates(event, MAX_QUEUES_PER_MISSING_FIELD, onExcess));
    candidates.addAll(unfiltered);
    return candidates;
  }
}
