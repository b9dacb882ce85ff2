package io.ottla.cluster.maintenance.scan;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.FilterIndex;
import io.ottla.state.queue.Scan;
import io.ottla.state.queue.ScanRules;
import io.ottla.state.queue.ScanTable.ScannedQueue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The compiled and indexed rules of a partition's queues. Not thread-safe. */
final class QueueFilters {
  /** The filters in use, which all partitions share, even if the compiler's cache evicts them. */
  private static final Cache<FilterKey, Filter> COMPILED =
      Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

  private final Map<Long, CompiledRules> bySourceId = new HashMap<>();
  private final FilterIndex<CompiledRules> index = new FilterIndex<>();
  private final Set<CompiledRules> unfiltered = new HashSet<>();
  private final Map<Long, Integer> queueCountByOwner = new HashMap<>();
  private final Predicate<ScannedQueue> isStrict;
  private final IntSupplier featureLevel;
  private int keyFilterCount;
  private int valueFilterCount;

  private record FilterKey(String text, boolean isStrict) {
    Filter restore() {
      return Filter.restore(text).withStrictness(isStrict);
    }
  }

  record CompiledRules(long sourceId, long owner, ScanRules rules, @Nullable Filter filter) {
    boolean usesKey() {
      return filter != null && filter.usesKey();
    }

    boolean usesValue() {
      return filter != null && filter.usesValue();
    }
  }

  /**
   * Creates an empty set.
   *
   * @param isStrict tests whether a queue's filter has the strict meaning. May block or throw
   */
  QueueFilters(Predicate<ScannedQueue> isStrict, IntSupplier featureLevel) {
    this.isStrict = isStrict;
    this.featureLevel = featureLevel;
  }

  /** Adds a queue, or replaces its rules. */
  void put(ScannedQueue scanned) {
    long sourceId = scanned.sourceId();
    ScanRules rules = scanned.rules();
    CompiledRules previous = bySourceId.get(sourceId);
    if (previous != null && previous.owner() == scanned.owner() && previous.rules().equals(rules)) {
      return;
    }
    Filter filter =
        rules.filter().isEmpty()
            ? null
            : COMPILED.get(
                new FilterKey(rules.filter(), isStrict.test(scanned)), FilterKey::restore);
    remove(sourceId);
    CompiledRules queue = new CompiledRules(sourceId, scanned.owner(), rules, filter);
    queueCountByOwner.merge(queue.owner(), 1, Integer::sum);
    bySourceId.put(sourceId, queue);
    keyFilterCount += queue.usesKey() ? 1 : 0;
    valueFilterCount += queue.usesValue() ? 1 : 0;
    if (filter == null) {
      unfiltered.add(queue);
    } else {
      index.put(queue, filter);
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

  /** Returns the due time that makes a dead letter of an event on which a filter has failed. */
  long failureOf(Filter filter, EventContent event) {
    // Below level 2, a replica may know no other reason.
    if (filter.usesUndecodablePart(event) || featureLevel.getAsInt() < FeatureLevel.V2_0) {
      return Scan.UNDECODABLE;
    }
    return filter.isTooLarge(event) ? Scan.TOO_LARGE : Scan.FILTER_ERROR;
  }

  int size() {
    return bySourceId.size();
  }

  /** Returns the queues that the event may match or fail, or all queues if it could not be read. */
  Collection<CompiledRules> candidates(@Nullable EventContent event) {
    if (event == null || index.isEmpty()) {
      return bySourceId.values();
    }
    List<CompiledRules> candidates = new ArrayList<>(index.candidates(event));
    candidates.addAll(unfiltered);
    return candidates;
  }
}
