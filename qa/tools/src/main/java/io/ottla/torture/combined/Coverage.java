package io.ottla.torture.combined;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Counts how often each feature has taken effect. Thread-safe. */
final class Coverage {
  /** Something that must happen in every run. Otherwise, some check had nothing to verify. */
  enum Feature {
    PUBLISH_WITH_ID,
    REPEATED_ID,
    REPEATED_OLD_IDS,
    TRANSACTION_WITH_KEY,
    REPEATED_KEY,
    TRANSACTION_WITH_LEASE,
    TRANSACTION_WITH_CURSOR,
    REPEATED_TRANSACTION,
    LEASE_LOST,
    KAFKA_COMMIT,
    KAFKA_COMMIT_WITH_OFFSETS,
    KAFKA_ABORT,
    KAFKA_ABANDONED,
    DELAYED_DELIVERY,
    CHANGED_REMINDER,
    UNORDERED_RETRIES_EXHAUSTED,
    ORDERED_RETRIES_EXHAUSTED,
    WEBHOOK_RETRIES_EXHAUSTED,
    DEAD_ENDPOINT_CALLED
  }

  private final Map<Feature, Long> counts = new ConcurrentHashMap<>();

  void add(Feature feature) {
    counts.merge(feature, 1L, Long::sum);
  }

  Map<Feature, Long> snapshot() {
    return new TreeMap<>(counts);
  }

  /** Returns those of the features that have not taken effect since the snapshot was taken. */
  List<Feature> missingSince(Map<Feature, Long> snapshot, List<Feature> features) {
    return features.stream()
        .filter(feature -> Objects.equals(counts.get(feature), snapshot.get(feature)))
        .toList();
  }
}
