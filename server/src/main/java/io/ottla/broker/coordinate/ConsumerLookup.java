package io.ottla.broker.coordinate;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.serve.Permit;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.store.LedReplica;
import io.ottla.metadata.Consumer;
import io.ottla.metadata.Topic;
import java.util.Optional;

/** Finds consumers and the topics that they name. Thread-safe. */
public final class ConsumerLookup {
  private final TopicDirectory directory;

  public ConsumerLookup(TopicDirectory directory) {
    this.directory = directory;
  }

  /**
   * A consumer and the cluster that it reads from.
   *
   * @param permit the rights of the caller that uses the consumer
   */
  public record FoundConsumer(ServingCluster cluster, Consumer consumer, Permit permit) {
    public String memberId() {
      return Long.toString(consumer.id());
    }

    /** Returns the topic of this name, if the caller may use it in the consumer's group. */
    public Answer<Topic> topic(String name) {
      Optional<Refusal> forbidden =
          permit.refusalOfTopic(cluster.name(), name, Optional.of(consumer.group()));
      return forbidden.isPresent()
          ? Answer.refused(forbidden.get())
          : ConsumerLookup.topic(cluster, name);
    }
  }

  /** Returns the consumer with this id, if the caller may use all its topics in its group. */
  public Answer<FoundConsumer> find(long consumerId) {
    Optional<ServingCluster> cluster = directory.clusterOfId(consumerId);
    if (cluster.isEmpty()) {
      boolean isCertain =
          directory.provesClusters(Optional.empty()) && directory.clusterOfId(consumerId).isEmpty();
      return Answer.refused(
          isCertain
              ? notFound(consumerId)
              : Refusal.of(RefusalCode.NOT_READY, "this node is still catching up"));
    }
    boolean certain = cluster.get().knows(view -> view.consumer(consumerId).isPresent());
    Optional<Consumer> consumer = cluster.get().view().consumer(consumerId);
    if (consumer.isPresent()) {
      FoundConsumer found = new FoundConsumer(cluster.get(), consumer.get(), directory.permit());
      return found.permit().isUnlimited()
          ? Answer.ok(found)
          : LeaderWait.in(found.cluster(), () -> permitted(found));
    }
    return Answer.refused(certain ? notFound(consumerId) : notReady(cluster.get()));
  }

  /** Only the group's coordinator knows the consumer's topics, so it has to have a leader. */
  private static Answer<FoundConsumer> permitted(FoundConsumer found) {
    ServingCluster cluster = found.cluster();
    String group = found.consumer().group();
    Optional<Refusal> forbidden = found.permit().refusalOfGroup(cluster.name(), group);
    if (forbidden.isPresent()) {
      return Answer.refused(forbidden.get());
    }
    Optional<LedReplica> led = GroupCoordinators.dataGroupOf(cluster, group).ledHere();
    if (led.isEmpty()) {
      return Answer.refused(GroupRefusals.noCoordinator(cluster, group));
    }
    return led.get()
        .groups()
        .group(group)
        .flatMap(recorded -> recorded.member(found.memberId()))
        .map(member -> member.subscription().topics())
        .flatMap(topics -> found.permit().refusalOfTopics(cluster.name(), topics, group))
        .<Answer<FoundConsumer>>map(Answer::refused)
        .orElseGet(() -> Answer.ok(found));
  }

  /** Returns the topic of this name from the cluster. */
  public static Answer<Topic> topic(ServingCluster cluster, String name) {
    boolean certain = cluster.knows(view -> view.topic(name).isPresent());
    Optional<Topic> topic = cluster.view().topic(name);
    if (topic.isPresent()) {
      return Answer.ok(topic.get());
    }
    return Answer.refused(
        certain
            ? Refusal.of(
                RefusalCode.TOPIC_NOT_FOUND,
                "there is no topic " + Refusal.repeated(name) + " in cluster " + cluster.name())
            : notReady(cluster));
  }

  /** Returns a refusal if the topic has no such partition. */
  public static Optional<Refusal> outOfRange(Topic topic, int partition) {
    return topic.hasPartition(partition)
        ? Optional.empty()
        : Optional.of(Refusal.partitionOutOfRange(topic, partition));
  }

  private static Refusal notFound(long consumerId) {
    return Refusal.of(RefusalCode.CONSUMER_NOT_FOUND, "there is no consumer " + consumerId);
  }

  private static Refusal notReady(ServingCluster cluster) {
    return Refusal.of(RefusalCode.NOT_READY, "cluster " + cluster.name() + " is still catching up")
        .retrySoon();
  }
}
