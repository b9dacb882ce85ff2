package io.ottla.service.coordinator;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.metadata.Consumer;
import io.ottla.state.metadata.Topic;
import java.util.List;
import java.util.Optional;

/** Looks up consumers and topics in the cluster metadata. Thread-safe. */
public final class ConsumerLookup {
  private final TopicResolver resolver;

  public ConsumerLookup(TopicResolver resolver) {
    this.resolver = resolver;
  }

  /**
   * A consumer and the cluster that it reads from.
   *
   * @param authorization the permissions of the principal that is using the consumer
   */
  public record ConsumerRef(
      ServingCluster cluster, Consumer consumer, AuthorizationContext authorization) {
    public String memberId() {
      return Long.toString(consumer.id());
    }

    /** Returns the topics of the consumer's subscription; none if it is not in its group. */
    public List<String> subscribedTopics(GroupView groups) {
      return groups
          .group(consumer.group())
          .flatMap(group -> group.member(memberId()))
          .map(member -> member.subscription().topics())
          .orElse(List.of());
    }

    /** Looks up a topic, and checks that the principal may access it in the consumer's group. */
    public Topic topic(String name) {
      inGroup().checkTopics(List.of(name));
      return ConsumerLookup.topic(cluster, name);
    }

    /** Returns the principal's permissions in the consumer's group. */
    public GroupAuthorization inGroup() {
      return GroupAuthorization.of(authorization, cluster, consumer.group());
    }
  }

  /**
   * Looks up a consumer, and checks that the principal may access it, its group and all its
   * subscribed topics. A miss fails with {@code NOT_READY} instead of {@code CONSUMER_NOT_FOUND} if
   * the local metadata may be stale.
   */
  public ConsumerRef find(long consumerId) {
    Optional<ServingCluster> cluster = resolver.clusterForClientId(consumerId);
    if (cluster.isEmpty()) {
      resolver.confirmClusters(Optional.empty());
      throw resolver.clusterForClientId(consumerId).isEmpty()
          ? notFound(consumerId)
          : new ServiceException(ErrorCode.NOT_READY, "this node is still catching up");
    }
    boolean isViewCurrent = cluster.get().canResolve(view -> view.consumer(consumerId).isPresent());
    Optional<Consumer> consumer = cluster.get().view().consumer(consumerId);
    if (consumer.isEmpty()) {
      throw isViewCurrent ? notFound(consumerId) : cluster.get().staleViewError().exception();
    }
    AuthorizationContext authorization = resolver.authorization();
    var consumerRef = new ConsumerRef(cluster.get(), consumer.get(), authorization);
    // Only its owner and operators may use a consumer. Describing it depends on its group alone.
    if (authorization.action() != Action.DESCRIBE
        && !authorization.allowsObjectOf(consumer.get().owner())) {
      throw forbidden(consumerRef);
    }
    if (!authorization.permissions().allowsInAllGroups(authorization.action())) {
      LeaderRetry.run(cluster.get(), () -> authorize(consumerRef));
    }
    return consumerRef;
  }

  /** Consumer ids are easy to guess, so the error names neither the group nor the topics. */
  private static ServiceException forbidden(ConsumerRef consumerRef) {
    return new ServiceException(
        ErrorCode.FORBIDDEN,
        "consumer %s belongs to another owner; create your own consumer"
            .formatted(consumerRef.memberId()));
  }

  /**
   * Authorizes access to the consumer's group and topics. Requires a local leader of the group
   * coordinator, which stores the subscription.
   */
  private static void authorize(ConsumerRef consumerRef) {
    ServingCluster cluster = consumerRef.cluster();
    String group = consumerRef.consumer().group();
    Optional<LeaderReplica> leader = GroupCoordinators.dataGroupOf(cluster, group).localLeader();
    if (leader.isEmpty()) {
      throw CoordinatorErrors.noCoordinator(cluster, group).exception();
    }
    List<String> topics = consumerRef.subscribedTopics(leader.get().groups());
    GroupAuthorization inGroup = consumerRef.inGroup();
    if (consumerRef.authorization().owner().equals(consumerRef.consumer().owner())) {
      inGroup.check();
      inGroup.checkTopics(topics);
    } else if (!inGroup.isAllowed() || !inGroup.allowsTopics(topics)) {
      throw forbidden(consumerRef);
    }
  }

  /**
   * Looks up a topic without authorization. A miss fails with {@code NOT_READY} instead of {@code
   * TOPIC_NOT_FOUND} if the local metadata may be stale.
   */
  public static Topic topic(ServingCluster cluster, String name) {
    boolean isViewCurrent = cluster.canResolve(view -> view.topic(name).isPresent());
    Optional<Topic> topic = cluster.view().topic(name);
    if (topic.isPresent()) {
      return topic.get();
    }
    if (!isViewCurrent) {
      throw cluster.staleViewError().exception();
    }
    throw new ServiceException(
        ErrorCode.TOPIC_NOT_FOUND,
        "topic " + ServiceError.abbreviate(name) + " does not exist in cluster " + cluster.name());
  }

  /** Throws {@code PARTITION_OUT_OF_RANGE} if the topic has no such partition. */
  public static void validatePartition(Topic topic, int partition) {
    if (!topic.hasPartition(partition)) {
      throw ServiceError.partitionOutOfRange(topic.name(), topic.partitions(), partition)
          .exception();
    }
  }

  private static ServiceException notFound(long consumerId) {
    return new ServiceException(
        ErrorCode.CONSUMER_NOT_FOUND, "consumer " + consumerId + " does not exist");
  }
}
