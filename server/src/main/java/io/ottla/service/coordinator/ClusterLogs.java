package io.ottla.service.coordinator;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicsSnapshot;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Erasure;
import java.util.UUID;

/** What this node knows of a cluster's deleted and erased events. Does no file I/O. Thread-safe. */
record ClusterLogs(ServingCluster cluster) implements FailureReports.Logs {
  @Override
  public boolean retains(TopicPartition partition, long offset) {
    return cluster.view().topic(partition.topicId()).isPresent()
        && TopicsSnapshot.dataGroup(cluster, partition)
            .flatMap(DataGroup::anyReader)
            .flatMap(reader -> reader.offsets(partition.topicId(), partition.partition()))
            .map(offsets -> offsets.logStartOffset() <= offset)
            .orElse(true);
  }

  @Override
  public long lastErasureMs(UUID topicId) {
    return cluster.view().erasures().all().stream()
        .filter(erasure -> erasure.topicId().equals(topicId) && !erasure.isRunning())
        .mapToLong(Erasure::changedAtMs)
        .max()
        .orElse(0);
  }
}
