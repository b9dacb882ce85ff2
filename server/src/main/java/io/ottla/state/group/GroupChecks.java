package io.ottla.state.group;

import io.ottla.platform.memory.MemoryBudget;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.Optional;
import java.util.Set;

/**
 * Validates requests against a group's protocol, members, assignment and size. Each check returns
 * an error, or empty if it passes. Stateless.
 */
final class GroupChecks {
  private static final long MAX_SUBSCRIPTION_BYTES =
      MemoryBudget.ofThisProcess().groupSubscriptionBytes();

  private GroupChecks() {}

  static Optional<GroupError> validatePoll(
      Group group, Optional<Member> member, GroupRequest.Poll request) {
    Optional<GroupError> error = checkHttpProtocol(group);
    boolean canJoin =
        request.initialSubscription().filter(initial -> !initial.topics().isEmpty()).isPresent();
    if (error.isEmpty() && member.isEmpty() && !canJoin) {
      error = Optional.of(new GroupError.UnknownMember(request.memberId()));
    }
    if (error.isEmpty() && request.cursor().isPresent()) {
      error = Polls.validateCursor(group, request.cursor().get(), request.memberId());
    }
    return error.or(() -> checkPollFilter(group, member, request));
  }

  private static Optional<GroupError> checkPollFilter(
      Group group, Optional<Member> member, GroupRequest.Poll request) {
    Optional<String> requested = request.initialSubscription().flatMap(Member.Subscription::filter);
    if (member.isEmpty()) {
      return checkFilter(group, requested);
    }
    return requested.isPresent() && !requested.equals(member.get().subscription().filter())
        ? Optional.of(new GroupError.FilterDiffers(request.memberId()))
        : checkReactivation(group, member.get());
  }

  /**
   * Returns an error if the member is inactive, and members with another filter have since joined.
   */
  static Optional<GroupError> checkReactivation(Group group, Member member) {
    return member.active() ? Optional.empty() : checkFilter(group, member.subscription().filter());
  }

  /**
   * Returns an error if the active members have another filter, because each side would commit past
   * the other's events.
   */
  static Optional<GroupError> checkFilter(Group group, Optional<String> filter) {
    return group.members().values().stream()
        .filter(member -> member.active() && !member.subscription().filter().equals(filter))
        .findFirst()
        .map(member -> new GroupError.FilterDiffers(member.id()));
  }

  static GroupError stalePollError(PollPlan plan, Optional<Member> member) {
    return member.isEmpty()
        ? new GroupError.MemberLeft(plan.memberId())
        : new GroupError.PollSuperseded();
  }

  /**
   * Returns an error if the draft exceeds the limit on records, subscriptions or memory. Applies
   * only to changes that a client requests.
   */
  static Optional<GroupError> checkSize(GroupDraft draft) {
    if (draft.isRebalanceSkipped()) {
      return Optional.of(new GroupError.AssignmentTooLarge());
    }
    if (growsBeyondSubscriptionLimit(draft)) {
      return Optional.of(new GroupError.SubscriptionsTooLarge(MAX_SUBSCRIPTION_BYTES));
    }
    return draft.checkMemory().map(GroupError.MemoryLimitExceeded::new);
  }

  /** The memory limit counts a shared list of topics once, so it does not bound the repetitions. */
  private static boolean growsBeyondSubscriptionLimit(GroupDraft draft) {
    if (draft.records().stream().noneMatch(GroupRecord.MemberSet.class::isInstance)) {
      return false;
    }
    long bytes = GroupSize.subscriptionBytes(draft.group());
    return bytes > MAX_SUBSCRIPTION_BYTES && bytes > GroupSize.subscriptionBytes(draft.original());
  }

  static Optional<GroupError> checkHttpProtocol(Group group) {
    return group
        .header()
        .map(GroupHeader::protocol)
        .filter(protocol -> !protocol.equals(GroupHeader.OTTLA))
        .map(GroupError.ProtocolMismatch::new);
  }

  static Optional<GroupError> checkMember(Group group, String memberId) {
    return checkHttpProtocol(group)
        .or(() ->
            group.member(memberId).isEmpty()
                ? Optional.of(new GroupError.UnknownMember(memberId))
                : Optional.empty());
  }

  static Optional<GroupError> checkOwnership(
      Group group, String memberId, Set<TopicPartition> partitions) {
    Set<TopicPartition> owned = group.member(memberId).orElseThrow().owned().keySet();
    return partitions.stream()
        .filter(partition -> !owned.contains(partition))
        .findFirst()
        .map(GroupError.NotAssigned::new);
  }

  static Optional<GroupError> checkNoActiveMembers(Group group) {
    return group.hasActiveMembers() ? Optional.of(new GroupError.GroupActive()) : Optional.empty();
  }
}
