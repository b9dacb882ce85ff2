package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import java.util.Optional;

/**
 * Authorizes one action of a principal on clusters and topics. Immutable.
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

  /** See {@link Permissions#allowsEverywhere}. */
  public boolean isUnlimited() {
    return permissions.allowsEverywhere(action);
  }

  /** Returns whether the action is allowed on at least one resource of the cluster. */
  public boolean allowsCluster(String cluster) {
    return permissions.allows(action, Optional.of(cluster), Optional.empty());
  }

  /** Returns whether the action is allowed on the topic, for a request that involves no group. */
  public boolean allowsTopic(String cluster, String topic) {
    return permissions.allows(action, Optional.of(cluster), Optional.of(topic));
  }

  /**
   * Returns whether the action is allowed on an object of the given owner. Besides the owner and
   * operators, a principal that may describe all resources may describe it.
   */
  public boolean allowsObjectOf(Owner objectOwner) {
    return permissions.actsFor(objectOwner) || (action == Action.DESCRIBE && isUnlimited());
  }

  /** Throws {@code FORBIDDEN} if the action is denied on all resources of the cluster. */
  public void checkCluster(String cluster) {
    if (!allowsCluster(cluster)) {
      throw forbidden("in cluster " + cluster).exception();
    }
  }

  /** Throws {@code FORBIDDEN} unless {@link #allowsTopic} is true. */
  public void checkTopic(String cluster, String topic) {
    if (!allowsTopic(cluster, topic)) {
      String resource = "topic " + ServiceError.abbreviate(topic) + " of cluster " + cluster;
      throw forbidden(resource).inField("topic").exception();
    }
  }

  /** Throws {@code FORBIDDEN} if the action is denied on the topic in every cluster. */
  void checkTopicInAnyCluster(String topic) {
    if (!permissions.allows(action, Optional.empty(), Optional.of(topic))) {
      throw forbidden("topic " + ServiceError.abbreviate(topic)).inField("topic").exception();
    }
  }

  /** Returns the error for a resource on which the action is denied. */
  public ServiceError forbidden(String resource) {
    return ServiceError.of(
        ErrorCode.FORBIDDEN, "missing permission: " + action.text() + " " + resource);
  }
}
