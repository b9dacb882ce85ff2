package io.ottla.state.group.decision;

import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * The rules by which groups of Kafka's protocols go when they have no members, and commits when
 * they have no topic. Stateless.
 */
public final class UnusedGroups {
  /** The time after which a group without members and commits is forgotten. */
  private static final long FORGET_UNUSED_AFTER_MS = 10 * 60_000;

  /** The time after which a group without members is forgotten with its commits. */
  private static final long FORGET_AFTER_MS = 7L * 24 * 3600 * 1000;

  private UnusedGroups() {}

  /**
   * Removes the commits in deleted topics. Removes the group if it has had no members and no commit
   * for long enough.
   *
   * @param isUnused whether the group has no members now
   * @param ageMs gives the age of a time in the log, as far as that time is trusted
   */
  public static void forget(
      Draft draft, boolean isUnused, ExistingTopics topics, long nowMs, LongUnaryOperator ageMs) {
    Group group = draft.group();
    if (topics.certain()) {
      List<GroupRecord> gone = new ArrayList<>();
      group
          .offsets()
          .forEach(
              (partition, offset) -> {
                if (topics.withId(partition.topicId()).isEmpty()) {
                  gone.add(new GroupRecord.OffsetRemoved(group.name(), partition, offset.topic()));
                }
              });
      draft.addAll(gone);
    }
    if (!isUnused || group.header().isEmpty()) {
      return;
    }
    GroupHeader header = group.header().get();
    if (header.emptySinceMs() == 0) {
      draft.add(new GroupRecord.GroupSet(group.name(), header.withEmptySince(nowMs)));
      return;
    }
    long usedAtMs = header.emptySinceMs();
    for (CommittedOffset offset : group.offsets().values()) {
      usedAtMs = Math.max(usedAtMs, offset.committedAtMs());
    }
    long lifeMs = draft.group().offsets().isEmpty() ? FORGET_UNUSED_AFTER_MS : FORGET_AFTER_MS;
    if (ageMs.applyAsLong(usedAtMs) > lifeMs) {
      Memberships.removeAll(draft);
    }
  }
}
