package io.ottla.state.group;

import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.model.Group;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Balances groups, and remembers for which version of the topics it did so. Has one owner at a
 * time, a coordinator.
 */
final class BalancedGroups {
  private final Map<String, Long> topicsVersions = new HashMap<>();

  /** Returns whether the group was balanced for these topics. */
  boolean contains(String group, ExistingTopics topics) {
    return Long.valueOf(topics.version()).equals(topicsVersions.get(group));
  }

  /** Shares out the partitions of the draft's group among its members. */
  void balance(Draft draft, ExistingTopics topics) {
    Rebalance.run(draft, topics);
    topicsVersions.put(draft.group().name(), topics.version());
  }

  /** Has the group balanced again by its next request or tick. */
  void forget(String group) {
    topicsVersions.remove(group);
  }

  /** Forgets all other groups. */
  void keepOnly(Collection<Group> groups) {
    topicsVersions.keySet().retainAll(groups.stream().map(Group::name).collect(Collectors.toSet()));
  }

  void clear() {
    topicsVersions.clear();
  }
}
