package io.ottla.groups;

import io.ottla.groups.decision.Draft;
import io.ottla.groups.decision.Memberships;
import io.ottla.groups.state.CommittedOffset;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.GroupHeader;
import io.ottla.groups.state.GroupRecord;
import io.ottla.groups.state.Member;
import java.util.function.LongUnaryOperator;

/**
 * The rules by which silent members and unused groups are forgotten. Immutable, except for the
 * sessions that it reads.
 *
 * @param crowded whether there are so many consumers that unused ones are forgotten sooner
 * @param ageMs gives the age of a time in the log, as far as that time is trusted
 */
record Forgetting(Sessions sessions, boolean crowded, LongUnaryOperator ageMs) {
  boolean isDue(Group group, Member member) {
    return !member.active()
        && ageMs.applyAsLong(member.sinceMs()) > sessions.forgetAfterMs(group, member, crowded);
  }

  /**
   * Notes the time since which the group is empty. Removes the group if that time is long ago, or
   * if nobody can join the group.
   */
  void lookAtEmpty(Draft draft, long nowMs) {
    Group group = draft.group();
    if (group.isOfNobody()) {
      Memberships.removeAll(draft);
      return;
    }
    if (group.header().isEmpty() || !group.members().isEmpty()) {
      return;
    }
    GroupHeader header = group.header().get();
    long usedAtMs = header.emptySinceMs();
    for (CommittedOffset offset : group.offsets().values()) {
      usedAtMs = Math.max(usedAtMs, offset.committedAtMs());
    }
    if (header.emptySinceMs() == 0) {
      draft.add(new GroupRecord.GroupSet(group.name(), header.withEmptySince(nowMs)));
    } else if (ageMs.applyAsLong(usedAtMs) > GroupCoordinator.FORGET_AFTER_MS) {
      Memberships.removeAll(draft);
    }
  }
}
