package io.ottla.cluster.api;

import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A snapshot of a cluster's topics, used as input by group coordinators. Immutable. */
public final class TopicsSnapshot implements ExistingTopics {
  private final ClusterView view;
  private final boolean isCurrent;
  private final long version;

  private TopicsSnapshot(ClusterView view, boolean isCurrent, long version) {
    this.view = view;
    this.isCurrent = isCurrent;
    this.version = version;
  }

  /**
   * Returns a snapshot of the current topics.
   *
   * @param previous the previous snapshot, which is reused if nothing has changed, or null
   */
  public static TopicsSnapshot of(ServingCluster cluster, @Nullable TopicsSnapshot previous) {
    boolean isCurrent = cluster.isViewCurrent();
    ClusterView view = cluster.view();
    if (previous != null
        && previous.view.appliedIndex() == view.appliedIndex()
        && previous.isCurrent == isCurrent) {
      return previous;
    }
    return new TopicsSnapshot(view, isCurrent, digest(view, isCurrent));
  }

  private static long digest(ClusterView view, boolean isCurrent) {
    long digest = isCurrent ? 1 : 2;
    for (Topic topic : view.restoringTopics()) {
      digest = 31 * digest + topic.id().hashCode();
    }
    for (Topic topic : view.topics()) {
      UUID id = topic.id();
      digest = 31 * digest + id.getMostSignificantBits();
      digest = 31 * digest + id.getLeastSignificantBits();
      digest = 31 * digest + topic.partitions();
    }
    return digest;
  }

  @Override
  public Optional<TopicLayout> findByName(String name) {
    return view.topic(name).map(TopicsSnapshot::layout);
  }

  /**
   * Includes topics that are being restored, so that their restored committed offsets are retained.
   */
  @Override
  public Optional<TopicLayout> findById(UUID id) {
    return view.topic(id).or(() -> view.restoringTopic(id)).map(TopicsSnapshot::layout);
  }

  private static TopicLayout layout(Topic topic) {
    return new TopicLayout(topic.id(), topic.name(), topic.partitions());
  }

  @Override
  public long version() {
    return version;
  }

  @Override
  public boolean isAuthoritative() {
    return isCurrent;
  }

  /** Returns the data group that owns the partition, or empty if the partition does not exist. */
  public static Optional<DataGroup> dataGroup(ServingCluster cluster, TopicPartition partition) {
    return cluster
        .view()
        .topic(partition.topicId())
        .filter(topic -> partition.partition() < topic.partitions())
        .map(topic -> cluster.dataGroup(topic.groupOfPartition().get(partition.partition())));
  }
}
