package io.ottla.service.coordinator;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.Consumer;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Names;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Registers consumers in the metadata and removes them. Stateless. */
public final class ConsumerRegistration {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /**
   * The consumer that another node has registered for the request of this thread. A consumer
   * without a group has its coordinator by its id. So the first node knows only afterwards where
   * the request belongs.
   */
  public static final ScopedValue<Long> REGISTERED = ScopedValue.newInstance();

  private ConsumerRegistration() {}

  /** Returns a refusal if no consumer may be created in this group. */
  public static Optional<ServiceError> groupRefusal(Optional<String> group) {
    if (group.isPresent() && !Names.isLabel(group.get())) {
      return Optional.of(
          ServiceError.invalid("group", "group must have 1 to 249 printable characters"));
    }
    return group.filter(Group::isImplicit).isPresent()
        ? Optional.of(
            ServiceError.invalid("group", "groups called consumer-<number> are of consumers alone"))
        : Optional.empty();
  }

  /** Returns a refusal if a queue has the name of this group. */
  public static Optional<ServiceError> queueRefusal(ServingCluster cluster, String group) {
    return cluster
        .view()
        .queue(group)
        .map(
            _ -> ServiceError.of(ErrorCode.GROUP_PROTOCOL, group + " is a queue").inField("group"));
  }

  /** Registers a consumer for a caller with these rights. */
  public static ServiceResult<FoundConsumer> register(
      ServingCluster cluster, Optional<String> group, AuthorizationContext permit) {
    Optional<ServiceError> refusal = group.flatMap(name -> queueRefusal(cluster, name));
    if (refusal.isPresent()) {
      return ServiceResult.rejected(refusal.get());
    }
    return newConsumer(cluster, group)
        .then(
            consumer ->
                LeaderRetry.call(
                    cluster, () -> coordinatedHere(new FoundConsumer(cluster, consumer, permit))));
  }

  private static ServiceResult<Consumer> newConsumer(
      ServingCluster cluster, Optional<String> group) {
    ServiceResult<Consumer> notReady =
        ServiceResult.rejected(ErrorCode.NOT_READY, "the cluster is not ready");
    if (REGISTERED.isBound()) {
      long id = REGISTERED.get();
      return cluster.canResolve(view -> view.consumer(id).isPresent())
          ? cluster.view().consumer(id).map(ServiceResult::ok).orElse(notReady)
          : notReady;
    }
    if (group.isPresent()
        && GroupCoordinators.dataGroupOf(cluster, group.get()).hasRemoteLeader()) {
      return ServiceResult.rejected(CoordinatorErrors.noCoordinator(cluster, group.get()));
    }
    return cluster
        .submit(new MetadataCommand.RegisterConsumer(group), TIMEOUT)
        .then(
            result ->
                result instanceof MetadataResult.ConsumerRegistered(Consumer consumer)
                    ? ServiceResult.ok(consumer)
                    : notReady);
  }

  private static ServiceResult<FoundConsumer> coordinatedHere(FoundConsumer made) {
    DataGroup coordinator = GroupCoordinators.dataGroupOf(made.cluster(), made.consumer().group());
    return !made.cluster().isMultiNode() || coordinator.localLeader().isPresent()
        ? ServiceResult.ok(made)
        : ServiceResult.rejected(
            CoordinatorErrors.ofOtherNode(
                CoordinatorErrors.noLeader("the group's coordinator"),
                coordinator,
                OptionalLong.of(made.consumer().id())));
  }

  /** Removes the consumer from the metadata; after the answer, it can no longer be found. */
  public static ServiceResult<MetadataResult> forget(ServingCluster cluster, long consumerId) {
    return cluster.submit(new MetadataCommand.UnregisterConsumer(consumerId), TIMEOUT);
  }
}
