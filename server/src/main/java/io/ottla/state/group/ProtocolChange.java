package io.ottla.state.group;

import io.ottla.state.group.GroupReply.MemberName;
import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.decision.Overlay;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The rule by which a group of another protocol becomes one of Ottla's own: nobody uses it.
 *
 * @param inOtherUse whether a group has members of another protocol, which may not be recorded yet
 */
record ProtocolChange(Overlay groups, Predicate<String> inOtherUse) {
  /** Begins a decision for which a group that nobody uses changes to Ottla's own protocol. */
  Draft draft(String name, long nowMs) {
    Draft draft = groups.draft(name);
    if (GroupChecks.otherProtocol(draft.group()).isPresent()
        && activeRefusal(draft.group()).isEmpty()) {
      Memberships.takeOver(draft, GroupHeader.OTTLA, nowMs);
    }
    return draft;
  }

  /**
   * Returns a refusal if the group has active members, whatever their protocol is. Nobody can tell
   * for a protocol of a newer version.
   */
  Optional<GroupError> activeRefusal(Group group) {
    if (inOtherUse.test(group.name())) {
      return Optional.of(new GroupError.GroupActive());
    }
    return group.header().filter(header -> !header.isKnown()).isPresent()
        ? GroupChecks.otherProtocol(group)
        : GroupChecks.active(group);
  }

  /** Returns the names of the group's members that follow Ottla's own protocol. */
  static List<MemberName> ownMembers(Group group) {
    return group.members().values().stream()
        .filter(member -> member.protocol().equals(GroupHeader.OTTLA))
        .map(member -> new MemberName(group.name(), member.id()))
        .toList();
  }
}
