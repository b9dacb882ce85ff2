package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.Member;
import java.util.List;
import java.util.Optional;

/**
 * The rights of one caller, for the action of one use case. Immutable.
 *
 * @param rights what the caller may do
 * @param action what the use case does with the topics and groups that it finds
 */
public record AuthorizationContext(Permissions rights, Action action) {
  /** The permit of the server itself, and of everybody while there is no authentication. */
  public static final AuthorizationContext UNLIMITED =
      new AuthorizationContext(Permissions.ALL, Action.ADMINISTER);

  /** Returns whether this permit covers everything. */
  public boolean isUnlimited() {
    return rights.allowsEverywhere(action);
  }

  /** Returns whether the action is allowed on anything in this cluster. */
  public boolean covers(String cluster) {
    return rights.allows(action, Optional.of(cluster), Optional.empty(), Optional.empty());
  }

  /** Returns whether the action is allowed on this topic, where no group is concerned. */
  public boolean coversTopic(String cluster, String topic) {
    return rights.allows(action, Optional.of(cluster), Optional.of(topic), Optional.empty());
  }

  /**
   * Returns whether the action is allowed on this group. The group of a consumer that named none is
   * free to all, as its topics are checked.
   */
  public boolean coversGroup(String cluster, String group) {
    return rights.allows(action, Optional.of(cluster), Optional.empty(), named(group));
  }

  /**
   * Returns whether the action is allowed on this topic in this group. One grant has to cover both:
   * {@link #coversTopic} and {@link #coversGroup} together do not say the same.
   */
  public boolean coversTopicIn(String cluster, String topic, String group) {
    return rights.allows(action, Optional.of(cluster), Optional.of(topic), named(group));
  }

  /** Returns a member of the group without the topics that this permit does not cover there. */
  public Member shown(String cluster, String group, Member member) {
    return member.filterTopics(topic -> coversTopicIn(cluster, topic, group));
  }

  /** Returns a refusal if the action is not allowed on anything in this cluster. */
  public Optional<ServiceError> refusal(String cluster) {
    return covers(cluster) ? Optional.empty() : Optional.of(forbidden("in cluster " + cluster));
  }

  /** Returns a refusal if the action is not allowed on this group. */
  public Optional<ServiceError> refusalOfGroup(String cluster, String group) {
    return coversGroup(cluster, group)
        ? Optional.empty()
        : Optional.of(forbidden("in group " + ServiceError.abbreviate(group)).inField("group"));
  }

  /**
   * Returns a refusal if the action is not allowed on this topic, or not in this group.
   *
   * @param group the group; empty if there is none, or if the consumer names none
   */
  public Optional<ServiceError> refusalOfTopic(
      String cluster, String topic, Optional<String> group) {
    Optional<String> named = group.flatMap(AuthorizationContext::named);
    if (rights.allows(action, Optional.of(cluster), Optional.of(topic), named)) {
      return Optional.empty();
    }
    String place =
        "topic "
            + ServiceError.abbreviate(topic)
            + " of cluster "
            + cluster
            + named.map(name -> " in group " + ServiceError.abbreviate(name)).orElse("");
    return Optional.of(forbidden(place).inField("topic"));
  }

  /** Returns a refusal if the action is not allowed on one of these topics in this group. */
  public Optional<ServiceError> refusalOfTopics(String cluster, List<String> topics, String group) {
    return topics.stream()
        .flatMap(topic -> refusalOfTopic(cluster, topic, Optional.of(group)).stream())
        .findFirst();
  }

  private static Optional<String> named(String group) {
    return Group.isImplicit(group) ? Optional.empty() : Optional.of(group);
  }

  private ServiceError forbidden(String place) {
    return ServiceError.of(
        ErrorCode.FORBIDDEN, "your rights do not include: " + action.text() + " " + place);
  }
}
