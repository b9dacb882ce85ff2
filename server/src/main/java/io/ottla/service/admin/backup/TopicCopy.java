package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.restore.ReplayedCluster;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.Topic;
import io.ottla.state.transaction.EventLoss;
import java.util.ArrayList;
import java.util.List;

/**
 * A topic in a backup, and the new topic that receives its events. Immutable.
 *
 * @param ranges the offsets of each partition in the backup
 */
record TopicCopy(Topic source, List<LogBounds.Bounds> ranges, Topic target) {
  /** Returns whether a cluster lacks the original topic. */
  boolean isSourceDeleted(Cluster cluster) {
    return cluster.view().topic(source.id()).isEmpty();
  }

  /** Returns which transactions of a data group may have had events that this copy lacks. */
  List<EventLoss> lossesOf(Cluster cluster, int coordinator, ReplayedCluster backup) {
    ClusterIdentity original = backup.view().identity().orElseThrow();
    // Only then are the commit numbers in the backup those of this cluster.
    boolean isOwnHistory =
        original.backupId().equals(cluster.identity().backupId())
            && cluster.identity().descendsFrom(original);
    String name = target.name();
    List<EventLoss> losses = new ArrayList<>();
    if (name.equals(source.name()) && isOwnHistory) {
      // A group that a later split has created continues the commit numbers of its parent.
      int group = ClusterIdentity.ancestorOf(coordinator, original.dataGroupCount());
      losses.addAll(backup.commitHistory(group).lossesAfterRestoreOf(name));
      if (backup.summary().lost().stream().anyMatch(range -> range.topic().equals(name))) {
        losses.add(EventLoss.possibleIn(name));
      }
      return losses;
    }
    if (cluster.view().deletedTopic(name).isPresent()) {
      losses.add(EventLoss.possibleIn(name));
    }
    if (isSourceDeleted(cluster) && cluster.view().deletedTopic(source.name()).isPresent()) {
      losses.add(EventLoss.possibleIn(source.name()));
    }
    return losses;
  }
}
