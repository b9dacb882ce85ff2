package io.ottla.state.metadata;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.pcollections.TreePMap;

/**
 * The desired state of a cluster at one index of the metadata group's journal. Immutable.
 *
 * <p>It consists of persistent sorted maps, so a new version shares all but one path of the tree.
 * Registering the 100,001st consumer costs a few small objects and no copy. Readers may keep any
 * version as long as they like.
 */
public final class ClusterView {
  private static final ClusterView EMPTY =
      new ClusterView(
          0,
          Optional.empty(),
          new Counters(0, 0, 0),
          new TopicIndex(TreePMap.empty(), TreePMap.empty(), TreePMap.empty(), TreePMap.empty()),
          TreePMap.empty(),
          TreePMap.empty(),
          TreePMap.empty());

  private final long appliedIndex;
  private final Optional<ClusterIdentity> identity;
  private final Counters counters;
  private final TopicIndex topics;
  private final TreePMap<Long, Consumer> consumers;
  private final TreePMap<Long, Producer> producers;
  private final TreePMap<String, Queue> queues;

  private ClusterView(
      long appliedIndex,
      Optional<ClusterIdentity> identity,
      Counters counters,
      TopicIndex topics,
      TreePMap<Long, Consumer> consumers,
      TreePMap<Long, Producer> producers,
      TreePMap<String, Queue> queues) {
    this.appliedIndex = appliedIndex;
    this.identity = identity;
    this.counters = counters;
    this.topics = topics;
    this.consumers = consumers;
    this.producers = producers;
    this.queues = queues;
  }

  /** The numbers of registrations and placements so far; see {@link ClusterState}. */
  record Counters(long consumersRegistered, long producersRegistered, long partitionsPlaced) {
    Counters consumerRegistered() {
      return new Counters(consumersRegistered + 1, producersRegistered, partitionsPlaced);
    }

    Counters producerRegistered() {
      return new Counters(consumersRegistered, producersRegistered + 1, partitionsPlaced);
    }

    Counters atLeast(long consumers, long producers) {
      return new Counters(
          Math.max(consumersRegistered, consumers),
          Math.max(producersRegistered, producers),
          partitionsPlaced);
    }

    Counters placed(int partitions) {
      return new Counters(consumersRegistered, producersRegistered, partitionsPlaced + partitions);
    }
  }

  private record TopicIndex(
      TreePMap<String, Topic> byName,
      TreePMap<UUID, Topic> byId,
      TreePMap<UUID, Topic> restoring,
      TreePMap<String, DeletedTopic> deleted) {
    TopicIndex with(Topic topic) {
      return new TopicIndex(
          byName.plus(topic.name(), topic), byId.plus(topic.id(), topic), restoring, deleted);
    }

    TopicIndex without(Topic topic) {
      return new TopicIndex(byName.minus(topic.name()), byId.minus(topic.id()), restoring, deleted);
    }

    TopicIndex with(DeletedTopic topic) {
      TreePMap<String, DeletedTopic> more = deleted.plus(topic.name(), topic);
      if (more.size() > DeletedTopic.MOST) {
        more =
            more.minus(
                Collections.min(more.values(), Comparator.comparingLong(DeletedTopic::index))
                    .name());
      }
      return new TopicIndex(byName, byId, restoring, more);
    }
  }

  /** Returns the view before the first entry, which has no identity and no content. */
  public static ClusterView empty() {
    return EMPTY;
  }

  /** The index of the newest entry that this view includes; 0 before the first. */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** The cluster's identity; empty until the cluster is initialized. */
  public Optional<ClusterIdentity> identity() {
    return identity;
  }

  /** Returns the topic with this name, if there is one. */
  public Optional<Topic> topic(String name) {
    return Optional.ofNullable(topics.byName.get(name));
  }

  /** Returns the topic with this id, if there is one. */
  public Optional<Topic> topic(UUID id) {
    return Optional.ofNullable(topics.byId.get(id));
  }

  /**
   * Returns the data group in which a topic of this name must have its partition 0, or {@link
   * Topic#ANY_GROUP}. Each partition of a name stays in one group, also if the topic is created
   * again. So its leader epoch, which is the group's term, only grows. Clients ignore a leader
   * whose epoch is lower than one that they know.
   */
  public int firstGroupOf(String name) {
    return topic(name)
        .map(topic -> topic.groupOfPartition().getFirst())
        .or(() -> Optional.ofNullable(topics.deleted.get(name)).map(DeletedTopic::firstGroup))
        .orElse(Topic.ANY_GROUP);
  }

  /**
   * Returns whether a producer's id is old enough to have written to a deleted topic of this name.
   */
  public boolean mayKnowDeletedTopic(long producerId, String name) {
    DeletedTopic deleted = topics.deleted.get(name);
    return deleted != null
        && producerId <= identity.orElseThrow().idOf(deleted.producersRegistered());
  }

  /** All topics, including internal ones, ordered by name. */
  public Collection<Topic> topics() {
    return topics.byName.values();
  }

  /**
   * The topics of the restore that is open, ordered by id. No client sees them, but the data groups
   * keep their partitions and commits.
   */
  public Collection<Topic> restoring() {
    return topics.restoring.values();
  }

  /** Returns the topic with this id, if the open restore has it. */
  public Optional<Topic> restoring(UUID id) {
    return Optional.ofNullable(topics.restoring.get(id));
  }

  /** Returns the consumer with this id, if there is one. */
  public Optional<Consumer> consumer(long id) {
    return Optional.ofNullable(consumers.get(id));
  }

  /** All consumers, oldest first. */
  public Collection<Consumer> consumers() {
    return consumers.values();
  }

  /** Returns the producer with this id, if there is one. */
  public Optional<Producer> producer(long id) {
    return Optional.ofNullable(producers.get(id));
  }

  /**
   * Returns whether this id was ever given to a producer, even if that producer has since expired.
   */
  public boolean hasRegisteredProducer(long id) {
    return identity
        .filter(known -> id >= known.idOf(1) && id <= known.idOf(counters.producersRegistered))
        .isPresent();
  }

  /** The number of consumer ids that the cluster has given, or counts as given. */
  public long consumersRegistered() {
    return counters.consumersRegistered;
  }

  /** The number of producer ids that the cluster has given, or counts as given. */
  public long producersRegistered() {
    return counters.producersRegistered;
  }

  /** All producers, oldest first. */
  public Collection<Producer> producers() {
    return producers.values();
  }

  /** Returns the queue with this name, if there is one. */
  public Optional<Queue> queue(String name) {
    return Optional.ofNullable(queues.get(name));
  }

  /** All queues, ordered by name. */
  public Collection<Queue> queues() {
    return queues.values();
  }

  ClusterView withQueue(String name, Optional<Queue> queue) {
    var changed = queue.isPresent() ? queues.plus(name, queue.get()) : queues.minus(name);
    return new ClusterView(appliedIndex, identity, counters, topics, consumers, producers, changed);
  }

  Counters counters() {
    return counters;
  }

  ClusterView at(long index) {
    return new ClusterView(index, identity, counters, topics, consumers, producers, queues);
  }

  ClusterView with(ClusterIdentity newIdentity) {
    return new ClusterView(
        appliedIndex, Optional.of(newIdentity), counters, topics, consumers, producers, queues);
  }

  ClusterView with(Counters newCounters) {
    return new ClusterView(
        appliedIndex, identity, newCounters, topics, consumers, producers, queues);
  }

  ClusterView with(Topic topic) {
    return with(topics.with(topic));
  }

  ClusterView without(Topic topic) {
    var deleted =
        new DeletedTopic(
            topic.name(),
            topic.groupOfPartition().getFirst(),
            counters.producersRegistered,
            appliedIndex);
    return with(topics.without(topic).with(deleted));
  }

  private ClusterView with(TopicIndex newTopics) {
    return new ClusterView(
        appliedIndex, identity, counters, newTopics, consumers, producers, queues);
  }

  ClusterView withRestoring(List<Topic> restoring) {
    TreePMap<UUID, Topic> byId = TreePMap.empty();
    for (Topic topic : restoring) {
      byId = byId.plus(topic.id(), topic);
    }
    return with(new TopicIndex(topics.byName, topics.byId, byId, topics.deleted));
  }

  ClusterView with(Consumer consumer) {
    return new ClusterView(
        appliedIndex,
        identity,
        counters,
        topics,
        consumers.plus(consumer.id(), consumer),
        producers,
        queues);
  }

  ClusterView withoutConsumer(long id) {
    return new ClusterView(
        appliedIndex, identity, counters, topics, consumers.minus(id), producers, queues);
  }

  ClusterView with(Producer producer) {
    return new ClusterView(
        appliedIndex,
        identity,
        counters,
        topics,
        consumers,
        producers.plus(producer.id(), producer),
        queues);
  }

  ClusterView withoutProducers(Collection<Long> ids) {
    return new ClusterView(
        appliedIndex, identity, counters, topics, consumers, producers.minusAll(ids), queues);
  }

  /** Returns this view in the form that a checkpoint holds. */
  ClusterState toState() {
    return new ClusterState(
        appliedIndex,
        identity,
        counters.consumersRegistered,
        counters.producersRegistered,
        counters.partitionsPlaced,
        List.copyOf(topics()),
        List.copyOf(consumers()),
        List.copyOf(producers()),
        List.copyOf(restoring()),
        List.copyOf(topics.deleted.values()),
        List.copyOf(queues()));
  }

  static ClusterView of(ClusterState state) {
    ClusterView view =
        EMPTY
            .at(state.appliedIndex())
            .withRestoring(state.restoring())
            .with(
                new Counters(
                    state.consumersRegistered(),
                    state.producersRegistered(),
                    state.partitionsPlaced()));
    view = state.identity().map(view::with).orElse(view);
    for (Topic topic : state.topics()) {
      view = view.with(topic);
    }
    for (DeletedTopic deleted : state.deletedTopics()) {
      view = view.with(view.topics.with(deleted));
    }
    for (Queue queue : state.queues()) {
      view = view.withQueue(queue.name(), Optional.of(queue));
    }
    for (Consumer consumer : state.consumers()) {
      view = view.with(consumer);
    }
    for (Producer producer : state.producers()) {
      view = view.with(producer);
    }
    return view;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ClusterView that && toState().equals(that.toState());
  }

  @Override
  public int hashCode() {
    return Long.hashCode(appliedIndex);
  }

  @Override
  public String toString() {
    return "ClusterView[appliedIndex="
        + appliedIndex
        + ", topics="
        + topics.byName.size()
        + ", consumers="
        + consumers.size()
        + ", producers="
        + producers.size()
        + "]";
  }
}
