package io.ottla.service.admin.backup;

import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.state.metadata.ClusterView;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A topic that was deleted after the oldest restore point of its cluster, and has not been restored
 * completely under its name. Immutable.
 *
 * @param isRecreated whether another topic has its name now
 */
public record RestorableTopic(
    String cluster, String name, UUID id, Instant deletedAt, boolean isRecreated) {
  /** Returns the latest such topics of the clusters that a listing covers, newest first. */
  static List<RestorableTopic> list(BackupListing listing, List<Cluster> clusters) {
    return clusters.stream()
        .flatMap(cluster ->
            listing.clusters().stream()
                .filter(entry -> entry.id().equals(cluster.identity().backupId()))
                .flatMap(entry -> entry.oldestRestorePoint().stream())
                .flatMap(oldest -> deletedAfter(oldest, cluster)))
        .sorted(Comparator.comparing(RestorableTopic::deletedAt).reversed())
        .toList();
  }

  private static Stream<RestorableTopic> deletedAfter(Instant time, Cluster cluster) {
    ClusterView view = cluster.view();
    return view.topicDeletions().reversed().stream()
        .map(deletion ->
            new RestorableTopic(
                cluster.name(),
                deletion.name(),
                deletion.topicId(),
                Instant.ofEpochMilli(deletion.deletedAtMs()),
                view.topic(deletion.name()).isPresent()))
        .filter(topic -> topic.deletedAt().isAfter(time));
  }
}
