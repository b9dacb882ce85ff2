package io.ottla.service.coordinator;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Consumer;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LeaderReplica;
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
  public record FoundConsumer(
      ServingCluster cluster, Consumer consumer, AuthorizationContext permit) {
    public String memberId() {
      return Long.toString(consumer.id());
    }

    /** Returns the topic of this name, if the caller may use it in the consumer's group. */
    public ServiceResult<Topic> topic(String name) {
      Optional<ServiceError> forbidden =
          permit.checkTopic(cluster.name(), name, Optional.of(consumer.group()));
      return forbidden.isPresent()
          ? ServiceResult.rejected(forbidden.get())
          : ConsumerLookup.topic(cluster, name);
    }
  }

  /** Returns the consumer with this id, if the caller may use all its topics in its group. */
  public ServiceResult<FoundConsumer> find(long consumerId) {
    Optional<ServingCluster> cluster = directory.clusterForClientId(consumerId);
    if (cluster.isEmpty()) {
      boolean isCertain =
          directory.confirmClusters(Optional.empty())
              && directory.clusterForClientId(consumerId).isEmpty();
      return ServiceResult.rejected(
          isCertain
              ? notFound(consumerId)
              : ServiceError.of(ErrorCode.NOT_READY, "this node is still catching up"));
    }
    boolean certain = cluster.get().canResolve(view -> view.consumer(consumerId).isPresent());
    Optional<Consumer> consumer = cluster.get().view().consumer(consumerId);
    if (consumer.isPresent()) {
      FoundConsumer found =
          new FoundConsumer(cluster.get(), consumer.get(), directory.authorization());
      return found.permit().isUnlimited()
          ? ServiceResult.ok(found)
          : LeaderRetry.call(found.cluster(), () -> permitted(found));
    }
    return ServiceResult.rejected(certain ? notFound(consumerId) : notReady(cluster.get()));
  }

  /** Only the group's coordinator knows the consumer's topics, so it has to have a leader. */
  private static ServiceResult<FoundConsumer> permitted(FoundConsumer found) {
    ServingCluster cluster = found.cluster();
    String group = found.consumer().group();
    Optional<ServiceError> forbidden = found.permit().checkGroup(cluster.name(), group);
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    Optional<LeaderReplica> led = GroupCoordinators.dataGroupOf(cluster, group).localLeader();
    if (led.isEmpty()) {
      return ServiceResult.rejected(CoordinatorErrors.noCoordinator(cluster, group));
    }
    return led.get()
        .groups()
        .group(group)
        .flatMap(recorded -> recorded.member(found.memberId()))
        .map(member -> member.subscription().topics())
        .flatMap(topics -> found.permit().checkTopics(cluster.name(), topics, group))
        .<ServiceResult<FoundConsumer>>map(ServiceResult::rejected)
        .orElseGet(() -> ServiceResult.ok(found));
  }

  /** Returns the topic of this name from the cluster. */
  public static ServiceResult<Topic> topic(ServingCluster cluster, String name) {
    boolean certain = cluster.canResolve(view -> view.topic(name).isPresent());
    Optional<Topic> topic = cluster.view().topic(name);
    if (topic.isPresent()) {
      return ServiceResult.ok(topic.get());
    }
    return ServiceResult.rejected(
        certain
            ? ServiceError.of(
                ErrorCode.TOPIC_NOT_FOUND,
                "there is no topic "
                    + ServiceError.abbreviate(name)
                    + " in cluster "
                    + cluster.name())
            : notReady(cluster));
  }

  /** Returns a refusal if the topic has no such partition. */
  public static Optional<ServiceError> outOfRange(Topic topic, int partition) {
    return topic.hasPartition(partition)
        ? Optional.empty()
        : Optional.of(
            ServiceError.partitionOutOfRange(topic.name(), topic.partitions(), partition));
  }

  private static ServiceError notFound(long consumerId) {
    return ServiceError.of(ErrorCode.CONSUMER_NOT_FOUND, "there is no consumer " + consumerId);
  }

  private static ServiceError notReady(ServingCluster cluster) {
    return ServiceError.of(
            ErrorCode.NOT_READY, "cluster " + cluster.name() + " is still catching up")
        .retrySoon();
  }
}
