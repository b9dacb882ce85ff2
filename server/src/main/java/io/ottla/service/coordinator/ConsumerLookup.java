package io.ottla.service.coordinator;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.Consumer;
import io.ottla.state.metadata.Topic;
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

    /** Looks up a topic, and checks that the principal may access it in the consumer's group. */
    public Topic topic(String name) {
      Optional<ServiceError> forbidden =
          ServiceResult.errorOf(
              () -> authorization.checkTopic(cluster.name(), name, Optional.of(consumer.group())));
      if (forbidden.isPresent()) {
        throw forbidden.get().exception();
      }
      return ConsumerLookup.topic(cluster, name);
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
      throw (resolver.clusterForClientId(consumerId).isEmpty()
              ? notFound(consumerId)
              : ServiceError.of(ErrorCode.NOT_READY, "this node is still catching up"))
          .exception();
    }
    boolean isViewCurrent = cluster.get().canResolve(view -> view.consumer(consumerId).isPresent());
    Optional<Consumer> consumer = cluster.get().view().consumer(consumerId);
    if (consumer.isPresent()) {
      ConsumerRef consumerRef =
          new ConsumerRef(cluster.get(), consumer.get(), resolver.authorization());
      if (!passesOwnerCheck(consumerRef)) {
        throw forbidden(consumerRef).exception();
      }
      return consumerRef.authorization().isUnlimited()
          ? consumerRef
          : LeaderRetry.call(consumerRef.cluster(), () -> authorize(consumerRef));
    }
    throw (isViewCurrent ? notFound(consumerId) : cluster.get().staleViewError()).exception();
  }

  /** Only its owner and operators may use a consumer. Describing it depends on its group alone. */
  private static boolean passesOwnerCheck(ConsumerRef consumerRef) {
    AuthorizationContext authorization = consumerRef.authorization();
    return authorization.action() == Action.DESCRIBE
        || authorization.allowsObjectOf(consumerRef.consumer().owner());
  }

  /** Consumer ids are easy to guess, so the error names neither the group nor the topics. */
  private static ServiceError forbidden(ConsumerRef consumerRef) {
    boolean isOwner = consumerRef.authorization().owner().equals(consumerRef.consumer().owner());
    String detail =
        isOwner
            ? "missing permission for the group or a topic of consumer %s"
            : "consumer %s belongs to another owner; create your own consumer";
    return ServiceError.of(ErrorCode.FORBIDDEN, detail.formatted(consumerRef.memberId()));
  }

  /**
   * Authorizes access to the consumer's group and topics. Requires a local leader of the group
   * coordinator, which stores the subscription.
   */
  private static ConsumerRef authorize(ConsumerRef consumerRef) {
    ServingCluster cluster = consumerRef.cluster();
    String group = consumerRef.consumer().group();
    if (!consumerRef.authorization().allowsGroup(cluster, group)) {
      throw forbidden(consumerRef).exception();
    }
    Optional<LeaderReplica> leader = GroupCoordinators.dataGroupOf(cluster, group).localLeader();
    if (leader.isEmpty()) {
      throw CoordinatorErrors.noCoordinator(cluster, group).exception();
    }
    return leader
        .get()
        .groups()
        .group(group)
        .flatMap(groupState -> groupState.member(consumerRef.memberId()))
        .map(member -> member.subscription().topics())
        .flatMap(
            topics ->
                ServiceResult.errorOf(
                    () -> consumerRef.authorization().checkTopics(cluster.name(), topics, group)))
        .map(_ -> ServiceResult.<ConsumerRef>rejected(forbidden(consumerRef)))
        .orElseGet(() -> ServiceResult.ok(consumerRef))
        .orThrow();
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
    throw (isViewCurrent
            ? ServiceError.of(
                ErrorCode.TOPIC_NOT_FOUND,
                "topic "
                    + ServiceError.abbreviate(name)
                    + " does not exist in cluster "
                    + cluster.name())
            : cluster.staleViewError())
        .exception();
  }

  /** Returns an error if the topic has no such partition. */
  public static void validatePartition(Topic topic, int partition) {
    if (!topic.hasPartition(partition)) {
      throw ServiceError.partitionOutOfRange(topic.name(), topic.partitions(), partition)
          .exception();
    }
  }

  private static ServiceError notFound(long consumerId) {
    return ServiceError.of(
        ErrorCode.CONSUMER_NOT_FOUND, "consumer " + consumerId + " does not exist");
  }
}
