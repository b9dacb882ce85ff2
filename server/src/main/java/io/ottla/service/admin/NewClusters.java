package io.ottla.service.admin;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;

/**
 * Tells the clusters that have just been created from those that a node should already serve. A
 * cluster is new for {@link #TIME_TO_OPEN} from when it is first listed, unless the server had not
 * been ready yet. Thread-safe.
 */
final class NewClusters {
  /** The time after which a node that has not opened a cluster is assumed to be at fault. */
  static final Duration TIME_TO_OPEN = Duration.ofMinutes(1);

  private final LongSupplier nanoTime;
  private final Map<UUID, Long> deadlineNanos = new HashMap<>();
  private boolean hasBeenReady;

  NewClusters(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Records that the server has been found ready. */
  synchronized void onReady() {
    hasBeenReady = true;
  }

  synchronized boolean hasBeenReady() {
    return hasBeenReady;
  }

  /** Records the ids of all existing clusters, and returns those that are new. */
  synchronized List<UUID> update(List<UUID> clusters) {
    long nowNanos = nanoTime.getAsLong();
    long deadline = hasBeenReady ? nowNanos + TIME_TO_OPEN.toNanos() : nowNanos;
    deadlineNanos.keySet().retainAll(clusters);
    return clusters.stream()
        .filter(id -> deadlineNanos.computeIfAbsent(id, _ -> deadline) - nowNanos > 0)
        .toList();
  }
}
