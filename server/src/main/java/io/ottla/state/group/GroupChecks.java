package io.ottla.state.group;

import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.Optional;
import java.util.Set;

/** Checks of a request against the group's protocol, members, ownerships and size. Stateless. */
final class GroupChecks {
  private GroupChecks() {}

  static Optional<GroupError> pollRefusal(
      Group group, Optional<Member> known, GroupRequest.Poll request) {
    Optional<GroupError> refusal = otherProtocol(group);
    if (refusal.isEmpty() && known.isEmpty() && request.ifNew().isEmpty()) {
      refusal = Optional.of(new GroupError.UnknownMember(request.memberId()));
    }
    if (refusal.isEmpty() && request.cursor().isPresent()) {
      refusal = Polls.cursorRefusal(group, request.cursor().get(), request.memberId());
    }
    return refusal;
  }

  static GroupError ended(PollPlan plan, Optional<Member> member) {
    return member.isEmpty()
        ? new GroupError.MemberLeft(plan.memberId())
        : new GroupError.PollSuperseded();
  }

  /**
   * Returns a refusal if the draft would make the group too large. Only for changes that a client
   * requests.
   */
  static Optional<GroupError> tooLarge(Draft draft, GroupMemoryLimit room) {
    if (draft.isUnbalanced()) {
      return Optional.of(new GroupError.AssignmentTooLarge());
    }
    long growthBytes = draft.growthBytes();
    return growthBytes > 0 && !room.hasRoomFor(growthBytes)
        ? Optional.of(new GroupError.NoRoom())
        : Optional.empty();
  }

  static Optional<GroupError> otherProtocol(Group group) {
    return group
        .header()
        .map(GroupHeader::protocol)
        .filter(protocol -> !protocol.equals(GroupHeader.OTTLA))
        .map(GroupError.OtherProtocol::new);
  }

  static Optional<GroupError> notAMember(Group group, String memberId) {
    return otherProtocol(group)
        .or(
            () ->
                group.member(memberId).isEmpty()
                    ? Optional.of(new GroupError.UnknownMember(memberId))
                    : Optional.empty());
  }

  static Optional<GroupError> notOwned(
      Group group, String memberId, Set<TopicPartition> partitions) {
    Set<TopicPartition> owned = group.member(memberId).orElseThrow().owned().keySet();
    return partitions.stream()
        .filter(partition -> !owned.contains(partition))
        .findFirst()
        .map(GroupError.NotAssigned::new);
  }

  static Optional<GroupError> active(Group group) {
    return group.hasActiveMembers() ? Optional.of(new GroupError.GroupActive()) : Optional.empty();
  }
}
