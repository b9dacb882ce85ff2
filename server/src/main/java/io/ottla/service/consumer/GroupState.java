package io.ottla.service.consumer;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** The state of a group's partition assignment. */
public enum GroupState {
  /** The group has no active member. */
  EMPTY,
  /** A partition is being revoked, or a subscribed partition is still unassigned. */
  BALANCING,
  /** Every subscribed partition is assigned, and none is being revoked. */
  STABLE;

  static GroupState of(Group group, ClusterView view) {
    if (!group.hasActiveMembers()) {
      return EMPTY;
    }
    Set<String> subscribed = new HashSet<>();
    Set<TopicPartition> owned = new HashSet<>();
    for (Member member : group.members().values()) {
      if (member.active()) {
        if (member.owned().values().stream().anyMatch(Ownership::revoking)) {
          return BALANCING;
        }
        subscribed.addAll(member.subscription().topics());
        owned.addAll(member.owned().keySet());
      }
    }
    return subscribed.stream().allMatch(name -> isFullyAssigned(view.topic(name), owned))
        ? STABLE
        : BALANCING;
  }

  private static boolean isFullyAssigned(Optional<Topic> topic, Set<TopicPartition> owned) {
    int partitions = topic.map(Topic::partitions).orElse(0);
    for (int i = 0; i < partitions; i++) {
      if (!owned.contains(new TopicPartition(topic.get().id(), i))) {
        return false;
      }
    }
    return true;
  }
}
