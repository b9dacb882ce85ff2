package io.ottla.service.monitoring.history;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * What was measured in one interval. Immutable.
 *
 * @param seconds how long the interval was, by the monotonic clock
 * @param clusters the activity of each cluster, by its id
 */
public record Interval(double seconds, Map<UUID, ClusterActivity> clusters) {
  public Interval {
    clusters = Map.copyOf(clusters);
  }

  /** Returns the activity of a cluster; empty if the cluster was not there. */
  public Optional<ClusterActivity> of(UUID cluster) {
    return Optional.ofNullable(clusters.get(cluster));
  }

  int detailBytes() {
    return clusters.values().stream().mapToInt(ClusterActivity::detailBytes).sum();
  }

  Interval withoutDetails() {
    return new Interval(
        seconds,
        clusters.entrySet().stream()
            .collect(
                Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().withoutDetails())));
  }
}
