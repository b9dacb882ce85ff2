package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.Member;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Consumer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Authorizes one action of a principal on clusters, topics and consumer groups. Immutable.
 *
 * @param permissions the principal's permissions
 * @param action the action that the service performs on the resources it looks up
 */
public record AuthorizationContext(Permissions permissions, Action action) {
  /**
   * Allows everything. Used by the server itself, and for all clients if authentication is
   * disabled.
   */
  public static final AuthorizationContext UNLIMITED =
      new AuthorizationContext(Permissions.ALL, Action.ADMINISTER);

  /** Returns the owner of the objects that the principal creates. */
  public Owner owner() {
    return permissions.owner();
  }

  /** Returns whether the action is allowed on all resources, except possibly the internal topic. */
  public boolean isUnlimited() {
    return permissions.allowsEverywhere(action);
  }

  /** Returns whether the action is allowed on at least one resource of the cluster. */
  public boolean allowsCluster(String cluster) {
    return permissions.allows(action, Optional.of(cluster), Optional.empty(), Optional.empty());
  }

  /** Returns whether the action is allowed on the topic, for a request that involves no group. */
  public boolean allowsTopic(String cluster, String topic) {
    return permissions.allows(action, Optional.of(cluster), Optional.of(topic), Optional.empty());
  }

  /**
   * Returns whether the action is allowed on an object of the given owner. Besides the owner and
   * operators, a principal that may describe all resources may describe it.
   */
  public boolean allowsObjectOf(Owner objectOwner) {
    return permissions.actsFor(objectOwner) || (action == Action.DESCRIBE && isUnlimited());
  }

  /**
   * Returns whether the action is allowed on the group. The implicit group of a standalone consumer
   * is not subject to group patterns: it belongs to the consumer's owner, according to the cached
   * metadata.
   */
  public boolean allowsGroup(ServingCluster cluster, String group) {
    if (!Group.isImplicit(group)) {
      return permissions.allows(
          action, Optional.of(cluster.name()), Optional.empty(), Optional.of(group));
    }
    Owner groupOwner =
        standaloneConsumer(cluster.view(), group).map(Consumer::owner).orElse(Owner.ANONYMOUS);
    return allowsCluster(cluster.name()) && allowsObjectOf(groupOwner);
  }

  private static Optional<Consumer> standaloneConsumer(ClusterView view, String implicitGroup) {
    OptionalLong id = Group.implicitConsumerId(implicitGroup);
    return id.isPresent() ? view.consumer(id.getAsLong()) : Optional.empty();
  }

  /**
   * Returns whether the action is allowed on the topic within the group. A single grant must match
   * both, so this is stricter than {@link #allowsTopic} and {@link #allowsGroup} combined.
   */
  public boolean allowsTopicInGroup(String cluster, String topic, String group) {
    return permissions.allows(
        action, Optional.of(cluster), Optional.of(topic), explicitGroup(group));
  }

  /** Returns whether {@link #allowsTopicInGroup} holds for each of the topics. */
  public boolean allowsTopicsInGroup(String cluster, List<String> topics, String group) {
    return topics.stream().allMatch(topic -> allowsTopicInGroup(cluster, topic, group));
  }

  /** Returns a copy of the member without the topics on which the action is denied in the group. */
  public Member withAuthorizedTopics(String cluster, String group, Member member) {
    return member.filterTopics(topic -> allowsTopicInGroup(cluster, topic, group));
  }

  /** Throws {@code FORBIDDEN} if the action is denied on all resources of the cluster. */
  public void checkCluster(String cluster) {
    if (!allowsCluster(cluster)) {
      throw forbidden("in cluster " + cluster).exception();
    }
  }

  /**
   * Throws {@code FORBIDDEN} if the action is denied on the group. Blocks on a read barrier if the
   * owner of an implicit group is needed but not cached, and throws {@code NOT_READY} if that
   * fails.
   */
  public void checkGroup(ServingCluster cluster, String group) {
    if (Group.isImplicit(group)
        && !allowsGroup(cluster, group)
        && !cluster.canResolve(view -> standaloneConsumer(view, group).isPresent())) {
      throw cluster.staleViewError().exception();
    }
    if (!allowsGroup(cluster, group)) {
      throw forbidden("in group " + ServiceError.abbreviate(group)).inField("group").exception();
    }
  }

  /**
   * Throws {@code FORBIDDEN} unless the action is allowed on the topic within the group.
   *
   * @param group the consumer group, or empty if the request specifies none
   */
  public void checkTopic(String cluster, String topic, Optional<String> group) {
    Optional<String> groupName = group.flatMap(AuthorizationContext::explicitGroup);
    if (permissions.allows(action, Optional.of(cluster), Optional.of(topic), groupName)) {
      return;
    }
    String resource =
        "topic "
            + ServiceError.abbreviate(topic)
            + " of cluster "
            + cluster
            + groupName.map(name -> " in group " + ServiceError.abbreviate(name)).orElse("");
    throw forbidden(resource).inField("topic").exception();
  }

  /** Throws {@code FORBIDDEN} if the action is denied on the topic in every cluster. */
  void checkTopicInAnyCluster(String topic) {
    if (!permissions.allows(action, Optional.empty(), Optional.of(topic), Optional.empty())) {
      throw forbidden("topic " + ServiceError.abbreviate(topic)).inField("topic").exception();
    }
  }

  /** Throws {@code FORBIDDEN} for the first topic on which the action is denied in the group. */
  public void checkTopics(String cluster, List<String> topics, String group) {
    for (String topic : topics) {
      checkTopic(cluster, topic, Optional.of(group));
    }
  }

  private static Optional<String> explicitGroup(String group) {
    return Group.isImplicit(group) ? Optional.empty() : Optional.of(group);
  }

  private ServiceError forbidden(String resource) {
    return ServiceError.of(
        ErrorCode.FORBIDDEN, "missing permission: " + action.text() + " " + resource);
  }
}
