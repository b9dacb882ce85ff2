package io.ottla.state.group;

import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.model.Group;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Rebalances groups and tracks the topic metadata version at which each was last rebalanced. Not
 * thread-safe; owned by one coordinator.
 */
final class RebalanceTracker {
  private final Map<String, Long> topicsVersionByGroup = new HashMap<>();

  /** Returns whether the group was last rebalanced at this version of the topic metadata. */
  boolean isUpToDate(String group, ExistingTopics topics) {
    return Long.valueOf(topics.version()).equals(topicsVersionByGroup.get(group));
  }

  /** Rebalances the draft's group and records the topic metadata version. */
  void rebalance(GroupDraft draft, ExistingTopics topics, long nowMs) {
    Rebalance.run(draft, topics, nowMs);
    if (draft.hasRejectedPartitions()) {
      invalidate(draft.group().name());
    } else {
      topicsVersionByGroup.put(draft.group().name(), topics.version());
    }
  }

  /** Forces a rebalance of the group on its next request or tick. */
  void invalidate(String group) {
    topicsVersionByGroup.remove(group);
  }

  /** Stops tracking all groups except the given ones. */
  void retainOnly(Collection<Group> groups) {
    topicsVersionByGroup
        .keySet()
        .retainAll(groups.stream().map(Group::name).collect(Collectors.toSet()));
  }

  void clear() {
    topicsVersionByGroup.clear();
  }
}
