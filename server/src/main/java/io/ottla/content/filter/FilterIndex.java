package io.ottla.content.filter;

import io.ottla.content.filter.RequiredEqualities.Equality;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Finds the filters that may match an event, without evaluating them. A lookup costs one hash
 * lookup per distinct field that the filters compare, however many filters there are. Not
 * thread-safe.
 *
 * <p>Invariant: the candidates of an event include every subscriber whose filter matches it.
 *
 * @param <T> the subscribers, such as queues or streams, which each have one filter
 */
public final class FilterIndex<T> {
  private final Map<FieldPath, Map<Object, Set<T>>> subscribersByField = new HashMap<>();

  /** The equalities under which each subscriber is indexed. */
  private final Map<T, Set<Equality>> indexed = new HashMap<>();

  /** The subscribers of each field that were added by {@link #putReportingErrors}. */
  private final Map<FieldPath, SequencedSet<T>> reportersByField = new HashMap<>();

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

  /**
   * Like {@link #put}, for a subscriber that {@link #candidates(EventContent, int, BiConsumer)} may
   * return if its indexed field is missing. Newer ones take precedence, unless they test for that
   * field.
   */
  public void putReportingErrors(T subscriber, Filter filter) {
    put(subscriber, filter);
    indexed.getOrDefault(subscriber, Set.of()).stream()
        .map(Equality::path)
        .distinct()
        .forEach(path -> {
          var reporters = reportersByField.computeIfAbsent(path, _ -> new LinkedHashSet<>());
          if (filter.testsPresenceOf(path)) {
            reporters.addLast(subscriber);
          } else {
            reporters.addFirst(subscriber);
          }
        });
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
      reportersByField.computeIfPresent(
          equality.path(),
          (_, reporters) -> {
            reporters.remove(subscriber);
            return reporters.isEmpty() ? null : reporters;
          });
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
    return candidates(event, 0, (_, _) -> {});
  }

  /**
   * Like {@link #candidates(EventContent)}, but also with subscribers whose filters cannot match,
   * and probably fail, because the event lacks their indexed field.
   *
   * @param maxPerMissingField how many of them to add for each such field
   * @param onExcess gets each such field that has more of them, with all its subscribers. It must
   *     neither modify nor retain that collection
   */
  public Set<T> candidates(
      EventContent event, int maxPerMissingField, BiConsumer<String, Collection<T>> onExcess) {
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
      Optional<Object> field = path.select(variable.get());
      Set<T> reporters = field.isEmpty() ? reportersByField.get(path) : null;
      if (reporters != null) {
        reporters.stream().limit(maxPerMissingField).forEach(candidates::add);
        if (reporters.size() > maxPerMissingField) {
          onExcess.accept(path.text(), reporters);
        }
      }
      field.flatMap(RequiredEqualities::normalize).map(byValue::get).ifPresent(candidates::addAll);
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
