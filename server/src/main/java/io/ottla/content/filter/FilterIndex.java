package io.ottla.content.filter;

import io.ottla.content.filter.RequiredEqualities.Equality;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the filters that may match an event, without evaluating them. A lookup costs one hash
 * lookup per distinct field that the filters compare, however many filters there are. Not
 * thread-safe.
 *
 * <p>Invariant: the candidates of an event include every subscriber whose filter matches it or
 * fails on it, unless a part of the event is undecodable.
 *
 * @param <T> the subscribers, such as queues or streams, which each have one filter
 */
public final class FilterIndex<T> {
  private final Map<FieldPath, Map<Object, Set<T>>> subscribersByField = new HashMap<>();

  /** The equalities under which each subscriber is indexed. */
  private final Map<T, Set<Equality>> indexed = new HashMap<>();

  /** The subscribers whose filters require no equality. They are candidates for every event. */
  private final Set<T> unindexed = new LinkedHashSet<>();

  /**
   * Adds a subscriber, or replaces its filter. Of several required equalities, the one that the
   * fewest others share is indexed. Filters that compare both an event type and a customer are thus
   * indexed by customer.
   */
  public void put(T subscriber, EventPredicate filter) {
    remove(subscriber);
    Optional<Set<Equality>> clause =
        filter.requiredEqualities().clauses().stream()
            .min(Comparator.comparingLong(this::sizeAfterAdding));
    if (clause.isEmpty()) {
      unindexed.add(subscriber);
      return;
    }
    indexed.put(subscriber, clause.get());
    for (Equality equality : clause.get()) {
      subscribersByField
          .computeIfAbsent(equality.path(), _ -> new HashMap<>())
          .computeIfAbsent(equality.scalar(), _ -> new LinkedHashSet<>())
          .add(subscriber);
    }
  }

  private long sizeAfterAdding(Set<Equality> clause) {
    long size = 0;
    for (Equality equality : clause) {
      Map<Object, Set<T>> byValue = subscribersByField.getOrDefault(equality.path(), Map.of());
      size += byValue.getOrDefault(equality.scalar(), Set.of()).size() + 1;
    }
    return size;
  }

  /** Removes a subscriber. Does nothing if it is absent. */
  public void remove(T subscriber) {
    unindexed.remove(subscriber);
    Set<Equality> clause = indexed.remove(subscriber);
    if (clause == null) {
      return;
    }
    for (Equality equality : clause) {
      Map<Object, Set<T>> byValue = subscribersByField.get(equality.path());
      Set<T> subscribers = byValue.get(equality.scalar());
      subscribers.remove(subscriber);
      if (subscribers.isEmpty()) {
        byValue.remove(equality.scalar());
      }
      if (byValue.isEmpty()) {
        subscribersByField.remove(equality.path());
      }
    }
  }

  /** Returns whether there are no subscribers. */
  public boolean isEmpty() {
    return indexed.isEmpty() && unindexed.isEmpty();
  }

  /** Returns a new set with the subscribers whose filters still have to be evaluated. */
  public Set<T> candidates(EventContent event) {
    Set<T> candidates = new LinkedHashSet<>(unindexed);
    Optional<Object> value = indexedValue(event);
    subscribersByField.forEach((path, byValue) -> {
      Optional<Object> variable = path.isInValue() ? value : event.attribute(path.variable());
      if (variable.isEmpty()) {
        // The indexed fields are too large together, but those of one filter may not be.
        byValue.values().forEach(candidates::addAll);
        return;
      }
      if (path.variable().equals(FieldPath.KEY)) {
        event.undecodedKeyText().map(byValue::get).ifPresent(candidates::addAll);
      }
      path.select(variable.get())
          .flatMap(RequiredEqualities::normalize)
          .map(byValue::get)
          .ifPresent(candidates::addAll);
    });
    return candidates;
  }

  /**
   * Returns a value with at least the indexed fields, or empty if there are none or they are too
   * large.
   */
  private Optional<Object> indexedValue(EventContent event) {
    if (subscribersByField.keySet().stream().noneMatch(FieldPath::isInValue)) {
      return Optional.empty();
    }
    return event.entireValue().or(() -> event.value(indexedProjection())).map(SizedValue::value);
  }

  private Projection indexedProjection() {
    return Projection.ofScalars(
        subscribersByField.keySet().stream()
            .filter(FieldPath::isInValue)
            .map(FieldPath::fields)
            .toList());
  }
}
