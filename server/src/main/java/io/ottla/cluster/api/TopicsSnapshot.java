package io.ottla.cluster.api;

import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The topics of a cluster, as decisions about groups see them. Immutable. */
public final class TopicsSnapshot implements ExistingTopics {
  private final ClusterView view;
  private final boolean certain;
  private final long version;

  private TopicsSnapshot(ClusterView view, boolean certain, long version) {
    this.view = view;
    this.certain = certain;
    this.version = version;
  }

  /**
   * Returns the current topics.
   *
   * @param before an earlier snapshot, which is reused if nothing has changed; null if there is
   *     none
   */
  public static TopicsSnapshot of(ServingCluster cluster, @Nullable TopicsSnapshot before) {
    boolean certain = cluster.viewIsCurrent();
    ClusterView view = cluster.view();
    if (before != null
        && before.view.appliedIndex() == view.appliedIndex()
        && before.certain == certain) {
      return before;
    }
    return new TopicsSnapshot(view, certain, digest(view, certain));
  }

  private static long digest(ClusterView view, boolean certain) {
    long digest = certain ? 1 : 2;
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

  /** Also finds a topic that is being restored, so that its restored commits stay. */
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
    return certain;
  }

  /** Returns the data group that holds the partition; empty if there is no such partition now. */
  public static Optional<DataGroup> dataGroup(ServingCluster cluster, TopicPartition partition) {
    return cluster
        .view()
        .topic(partition.topicId())
        .filter(topic -> partition.partition() < topic.partitions())
        .map(topic -> cluster.dataGroup(topic.groupOfPartition().get(partition.partition())));
  }
}
