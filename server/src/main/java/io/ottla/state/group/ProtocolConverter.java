package io.ottla.state.group;

import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupOverlay;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Converts a group from another protocol to the HTTP protocol, which is allowed only while it has
 * no active members.
 *
 * @param usedByOtherProtocol tests whether a group has members under another protocol, including
 *     members not yet persisted
 */
record ProtocolConverter(GroupOverlay groups, Predicate<String> usedByOtherProtocol) {
  /** Starts a draft for the group, converting it to the HTTP protocol if it is not in use. */
  GroupDraft httpDraft(String name, long nowMs) {
    GroupDraft draft = groups.draft(name);
    if (GroupChecks.checkHttpProtocol(draft.group()).isPresent()
        && checkNotInUse(draft.group()).isEmpty()) {
      Memberships.switchProtocol(draft, GroupHeader.OTTLA, nowMs);
    }
    return draft;
  }

  /** Returns an error if the group has active members under any protocol. */
  Optional<GroupError> checkNotInUse(Group group) {
    if (usedByOtherProtocol.test(group.name())) {
      return Optional.of(new GroupError.GroupActive());
    }
    return GroupChecks.checkNoActiveMembers(group);
  }

  /** Returns the members of the group that use the HTTP protocol. */
  static List<MemberKey> httpMembers(Group group) {
    return group.members().values().stream()
        .filter(member -> member.protocol().equals(GroupHeader.OTTLA))
        .map(member -> new MemberKey(group.name(), member.id()))
        .toList();
  }
}
