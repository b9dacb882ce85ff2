package io.ottla.service.coordinator;

import com.google.common.base.Suppliers;
import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.NameReservations;
import io.ottla.security.authorization.Owner;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.Member;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Consumer;
import io.ottla.state.metadata.Queue;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Authorizes one action of a principal in one consumer group or queue, for all protocols. A grant
 * with a group pattern depends only on the name. Any other applies if the principal has created the
 * group, or if the name is unused and not {@linkplain NameReservations reserved}. The implicit
 * group of a standalone consumer is not subject to patterns, and belongs to that consumer's owner.
 * Thread-safe.
 *
 * @param owner returns empty if the name is unused. It may block and throw a retriable error, so it
 *     is called only if the result depends on it
 */
public record GroupAuthorization(
    AuthorizationContext context,
    ServingCluster cluster,
    String name,
    Supplier<Optional<Owner>> owner) {
  /**
   * Authorizes in a consumer group by its name. If the owner is needed, asks the group's
   * coordinator, at most once.
   */
  public static GroupAuthorization of(
      AuthorizationContext context, ServingCluster cluster, String name) {
    return new GroupAuthorization(
        context,
        cluster,
        name,
        Suppliers.memoize(() -> LeaderRetry.call(cluster, () -> findOwner(cluster, name))));
  }

  /** Authorizes in a group whose state is at hand. Never blocks. */
  public static GroupAuthorization of(
      AuthorizationContext context, ServingCluster cluster, Group group) {
    return new GroupAuthorization(
        context,
        cluster,
        group.name(),
        () -> group.isEmpty() ? Optional.empty() : Optional.of(group.owner()));
  }

  /** Authorizes as if the principal owned the name, for a check before the lookup. Never blocks. */
  public static GroupAuthorization ifOwned(
      AuthorizationContext context, ServingCluster cluster, String name) {
    return new GroupAuthorization(context, cluster, name, () -> Optional.of(context.owner()));
  }

  /** Authorizes in a queue or webhook. Never blocks. */
  public static GroupAuthorization of(
      AuthorizationContext context, ServingCluster cluster, Queue queue) {
    return new GroupAuthorization(context, cluster, queue.name(), () -> Optional.of(queue.owner()));
  }

  private static Optional<Owner> findOwner(ServingCluster cluster, String name) {
    DataGroup coordinator = GroupCoordinators.dataGroupOf(cluster, name);
    return coordinator
        .localLeader()
        .map(leader -> leader.groups().group(name))
        .orElseGet(() -> coordinator.consumerGroup(name))
        .map(Group::owner);
  }

  /** Looks up a topic, and checks that the resolver's principal may use it in the group. */
  public static TopicRef resolveTopic(
      TopicResolver resolver, Optional<String> cluster, String topic, String group) {
    TopicRef found = resolver.topic(cluster, topic);
    of(resolver.authorization(), found.cluster(), group).checkTopics(List.of(topic));
    return found;
  }

  /** Treats a reserved name like any unused one, for a request that cannot take it. */
  public GroupAuthorization ignoringReservations() {
    return new GroupAuthorization(
        context, cluster, name, () -> Optional.of(owner.get().orElse(context.owner())));
  }

  /** Returns whether the action is allowed on at least one topic in the group. */
  public boolean isAllowed() {
    if (!Group.isImplicit(name)) {
      return allows(Optional.empty());
    }
    Owner consumerOwner =
        standaloneConsumer(cluster.view()).map(Consumer::owner).orElse(Owner.ANONYMOUS);
    return context.allowsCluster(cluster.name())
        && (context.permissions().actsFor(consumerOwner)
            || (context.action() == Action.DESCRIBE
                && context.permissions().allowsInAllGroups(Action.DESCRIBE)));
  }

  private Optional<Consumer> standaloneConsumer(ClusterView view) {
    OptionalLong id = Group.implicitConsumerId(name);
    return id.isPresent() ? view.consumer(id.getAsLong()) : Optional.empty();
  }

  /** Returns whether a single grant allows the action on the topic in the group. */
  public boolean allowsTopic(String topic) {
    return Group.isImplicit(name)
        ? context.allowsTopic(cluster.name(), topic)
        : allows(Optional.of(topic));
  }

  /** Returns whether {@link #allowsTopic} holds for each of the topics. */
  public boolean allowsTopics(List<String> topics) {
    return topics.stream().allMatch(this::allowsTopic);
  }

  private boolean allows(Optional<String> topic) {
    return context
        .permissions()
        .allowsInGroup(context.action(), cluster.name(), topic, name, this::ownerOfName);
  }

  private Optional<Owner> ownerOfName() {
    return owner
        .get()
        .or(() -> cluster.view().queue(name).map(Queue::owner).filter(context.owner()::equals))
        .or(() ->
            cluster.nameReservations().ownerOfGroup(cluster.name(), name, context.permissions()));
  }

  /** Returns a copy of the member without the topics on which the action is denied. */
  public Member withAuthorizedTopics(Member member) {
    return member.filterTopics(this::allowsTopic);
  }

  /**
   * Throws {@code FORBIDDEN} unless {@link #isAllowed} is true. Blocks on a read barrier if the
   * consumer of an implicit group is not cached, and throws {@code NOT_READY} if that fails.
   */
  public void check() {
    if (Group.isImplicit(name)
        && !isAllowed()
        && !cluster.canResolve(view -> standaloneConsumer(view).isPresent())) {
      throw cluster.staleViewError().exception();
    }
    if (!isAllowed()) {
      throw forbidden("", Optional.empty(), "group");
    }
  }

  /** Throws {@code FORBIDDEN} for the first topic on which the action is denied. */
  public void checkTopics(List<String> topics) {
    for (String topic : topics) {
      if (!allowsTopic(topic)) {
        String shown = ServiceError.abbreviate(topic);
        throw forbidden(
            "topic %s of cluster %s ".formatted(shown, cluster.name()),
            Optional.of(shown),
            "topic");
      }
    }
  }

  private ServiceException forbidden(String prefix, Optional<String> topic, String field) {
    String group = ServiceError.abbreviate(name);
    String remedy =
        Group.isImplicit(name) || context.action() == Action.OPERATE
            ? ""
            : "; add the grant " + context.permissions().grantFor(context.action(), topic, group);
    return context.forbidden(prefix + "in group " + group + remedy).inField(field).exception();
  }
}
