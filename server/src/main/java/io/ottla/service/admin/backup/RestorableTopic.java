package io.ottla.service.admin.backup;

import io.ottla.cluster.runtime.Cluster;
import io.ottla.state.metadata.ClusterView;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A topic that was deleted after the oldest restore point of its cluster, and whose name is unused.
 * Immutable.
 */
public record RestorableTopic(String cluster, String name, Instant deletedAt) {
  /** Returns the latest such topics of the clusters that a listing covers, newest first. */
  static List<RestorableTopic> list(BackupListing listing, List<Cluster> clusters) {
    return clusters.stream()
        .flatMap(
            cluster ->
                listing.clusters().stream()
                    .filter(entry -> entry.id().equals(cluster.identity().backupId()))
                    .flatMap(entry -> entry.oldestRestorePoint().stream())
                    .flatMap(oldest -> deletedAfter(oldest, cluster)))
        .sorted(Comparator.comparing(RestorableTopic::deletedAt).reversed())
        .toList();
  }

  private static Stream<RestorableTopic> deletedAfter(Instant time, Cluster cluster) {
    ClusterView view = cluster.view();
    return view.deletedTopics().stream()
        .filter(deleted -> view.topic(deleted.name()).isEmpty())
        .map(
            deleted ->
                new RestorableTopic(
                    cluster.name(), deleted.name(), Instant.ofEpochMilli(deleted.deletedAtMs())))
        .filter(topic -> topic.deletedAt().isAfter(time));
  }
}
