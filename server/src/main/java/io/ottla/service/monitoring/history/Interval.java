package io.ottla.service.monitoring.history;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The measurements of one sampling interval. Immutable.
 *
 * @param seconds the actual duration of the interval, on the monotonic clock
 * @param clusters the activity by cluster id
 */
public record Interval(double seconds, Map<UUID, ClusterActivity> clusters) {
  public Interval {
    clusters = Map.copyOf(clusters);
  }

  /** Returns the activity of a cluster, or empty if it was not online during the interval. */
  public Optional<ClusterActivity> activityOf(UUID clusterId) {
    return Optional.ofNullable(clusters.get(clusterId));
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
