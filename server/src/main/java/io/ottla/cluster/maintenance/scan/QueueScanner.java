package io.ottla.cluster.maintenance.scan;

import io.ottla.cluster.api.QueueSignals;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Starts and wakes the scanners of a cluster's data groups. Thread-safe.
 *
 * <p>The metadata only selects the signals that matter. If it is stale, a signal may be ignored,
 * but its next change makes every scanner check all partitions.
 */
public final class QueueScanner implements QueueSignals.Listener, AutoCloseable {
  private final ServingCluster cluster;

  private final Map<Integer, DataGroupScanner> scanners = new ConcurrentHashMap<>();
  private volatile boolean isClosed;

  public QueueScanner(ServingCluster cluster) {
    this.cluster = cluster;
  }

  /** Subscribes to the cluster's signals. */
  public void start() {
    cluster.queueSignals().add(this);
    onClusterChange();
  }

  @Override
  public void onQueueChange(QueueKey key) {
    onAppend(new PartitionId(key.topicId(), key.partition()));
  }

  @Override
  public void onAppend(PartitionId partition) {
    if (scanners.isEmpty()) {
      return;
    }
    ClusterView view = cluster.view();
    Topic topic = view.topic(partition.topicId()).orElse(null);
    if (topic != null
        && partition.partition() < topic.partitions()
        && view.scannedTopics().contains(topic.name())) {
      DataGroupScanner scanner = scanners.get(topic.groupOfPartition().get(partition.partition()));
      if (scanner != null) {
        scanner.check(partition);
      }
    }
  }

  @Override
  public void onClusterChange() {
    if (!cluster.view().scannedTopics().isEmpty()) {
      for (int group = 1; group <= cluster.dataGroups().size(); group++) {
        scanners.computeIfAbsent(
            group, number -> DataGroupScanner.start(cluster, number, () -> isClosed));
      }
    }
    scanners.values().forEach(DataGroupScanner::checkAll);
  }

  @Override
  public void close() {
    isClosed = true;
    cluster.queueSignals().remove(this);
    scanners.values().forEach(DataGroupScanner::checkAll);
  }
}
