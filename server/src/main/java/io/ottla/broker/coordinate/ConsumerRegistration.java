package io.ottla.broker.coordinate;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.ConsumerLookup.FoundConsumer;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.Permit;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.groups.state.Group;
import io.ottla.metadata.Consumer;
import io.ottla.metadata.MetadataCommand;
import io.ottla.metadata.MetadataResult;
import io.ottla.metadata.Names;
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
  public static Optional<Refusal> groupRefusal(Optional<String> group) {
    if (group.isPresent() && !Names.isLabel(group.get())) {
      return Optional.of(Refusal.invalid("group", "group must have 1 to 249 printable characters"));
    }
    return group.filter(Group::isOfOneAlone).isPresent()
        ? Optional.of(
            Refusal.invalid("group", "groups called consumer-<number> are of consumers alone"))
        : Optional.empty();
  }

  /** Returns a refusal if a queue has the name of this group. */
  public static Optional<Refusal> queueRefusal(ServingCluster cluster, String group) {
    return cluster
        .view()
        .queue(group)
        .map(_ -> Refusal.of(RefusalCode.GROUP_PROTOCOL, group + " is a queue").inField("group"));
  }

  /** Registers a consumer for a caller with these rights. */
  public static Answer<FoundConsumer> register(
      ServingCluster cluster, Optional<String> group, Permit permit) {
    Optional<Refusal> refusal = group.flatMap(name -> queueRefusal(cluster, name));
    if (refusal.isPresent()) {
      return Answer.refused(refusal.get());
    }
    return newConsumer(cluster, group)
        .then(
            consumer ->
                LeaderWait.in(
                    cluster, () -> coordinatedHere(new FoundConsumer(cluster, consumer, permit))));
  }

  private static Answer<Consumer> newConsumer(ServingCluster cluster, Optional<String> group) {
    Answer<Consumer> notReady = Answer.refused(RefusalCode.NOT_READY, "the cluster is not ready");
    if (REGISTERED.isBound()) {
      long id = REGISTERED.get();
      return cluster.knows(view -> view.consumer(id).isPresent())
          ? cluster.view().consumer(id).map(Answer::ok).orElse(notReady)
          : notReady;
    }
    if (group.isPresent() && GroupCoordinators.dataGroupOf(cluster, group.get()).isLedElsewhere()) {
      return Answer.refused(GroupRefusals.noCoordinator(cluster, group.get()));
    }
    return cluster
        .submit(new MetadataCommand.RegisterConsumer(group), TIMEOUT)
        .then(
            result ->
                result instanceof MetadataResult.ConsumerRegistered(Consumer consumer)
                    ? Answer.ok(consumer)
                    : notReady);
  }

  private static Answer<FoundConsumer> coordinatedHere(FoundConsumer made) {
    DataGroup coordinator = GroupCoordinators.dataGroupOf(made.cluster(), made.consumer().group());
    return !made.cluster().isSpread() || coordinator.ledHere().isPresent()
        ? Answer.ok(made)
        : Answer.refused(
            GroupRefusals.ofOtherNode(
                GroupRefusals.noLeader("the group's coordinator"),
                coordinator,
                OptionalLong.of(made.consumer().id())));
  }

  /** Removes the consumer from the metadata; after the answer, it can no longer be found. */
  public static Answer<MetadataResult> forget(ServingCluster cluster, long consumerId) {
    return cluster.submit(new MetadataCommand.ForgetConsumer(consumerId), TIMEOUT);
  }
}
