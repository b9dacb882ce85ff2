package io.ottla.state.group;

import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reference model of the positions at which each member's next read must start, derived only from
 * the coordinator's responses. A response is sent when its decision is applied; a rejected decision
 * has no effect.
 */
final class PositionModel {
  private final Map<String, Map<TopicPartition, Session.Position>> positionsByMember =
      new HashMap<>();
  private final Map<String, PollPlan> plans = new HashMap<>();
  private final List<PendingResponse> pending = new ArrayList<>();

  /**
   * A response whose decision is not applied yet.
   *
   * @param previousPositions the positions to restore if the decision is rejected
   */
  private record PendingResponse(
      long sequence,
      String memberKey,
      Map<TopicPartition, Session.Position> previousPositions,
      Optional<PollPlan> plan) {}

  /**
   * Returns a mutable copy of the member's positions and ownership epochs, including the effects of
   * pending decisions.
   */
  Map<TopicPartition, Session.Position> positionsOf(String memberKey) {
    return new HashMap<>(positionsByMember.getOrDefault(memberKey, Map.of()));
  }

  /**
   * Returns the latest plan that the member received, or empty if there is none or another response
   * for the same poll is pending.
   */
  Optional<PollPlan> plan(String memberKey) {
    return Optional.ofNullable(plans.get(memberKey))
        .filter(plan ->
            pending.stream()
                .flatMap(response -> response.plan().stream())
                .noneMatch(other -> other.pollId() == plan.pollId()));
  }

  /** Records a decision that sets the member's positions and optionally returns a plan. */
  void onDecision(
      String memberKey,
      Map<TopicPartition, Session.Position> positions,
      Decision<?> decision,
      Optional<PollPlan> plan) {
    if (decision.sequence() > 0) {
      pending.add(
          new PendingResponse(decision.sequence(), memberKey, positionsOf(memberKey), plan));
    } else {
      plan.ifPresent(newPlan -> plans.put(memberKey, newPlan));
    }
    positionsByMember.put(memberKey, positions);
  }

  /** Records a delivery of events, which takes effect immediately. */
  void onDelivered(String memberKey, Map<TopicPartition, Session.Position> positions) {
    positionsByMember.put(memberKey, positions);
  }

  void onApplied(long appliedSequence) {
    for (PendingResponse response : pending) {
      if (response.sequence() <= appliedSequence) {
        response.plan().ifPresent(plan -> plans.put(response.memberKey(), plan));
      }
    }
    pending.removeIf(response -> response.sequence() <= appliedSequence);
  }

  void onRejected() {
    pending
        .reversed()
        .forEach(
            response -> positionsByMember.put(response.memberKey(), response.previousPositions()));
    pending.clear();
  }

  /** Clears the model, because positions and plans do not survive a failover. */
  void onFailover() {
    positionsByMember.clear();
    plans.clear();
    pending.clear();
  }

  /**
   * Returns the cursor's positions for the partitions that the member still owns in the same epoch.
   */
  static Map<TopicPartition, Session.Position> toPositions(Cursor cursor, Optional<Member> member) {
    Map<TopicPartition, Session.Position> positions = new HashMap<>();
    cursor
        .positions()
        .forEach((p, position) -> {
          if (member.isPresent() && member.get().owns(p, position.epoch())) {
            positions.put(
                p, new Session.Position(position.epoch(), position.nextOffset(), -1, false));
          }
        });
    return positions;
  }

  /** Pairs the offsets of assigned partitions with their ownership epochs. */
  static Map<TopicPartition, Session.Position> toPositions(
      Membership membership, Map<TopicPartition, Long> offsets) {
    Map<TopicPartition, Session.Position> positions = new HashMap<>();
    offsets.forEach((p, offset) ->
        positions.put(
            p, new Session.Position(membership.assigned().get(p).epoch(), offset, -1, false)));
    return positions;
  }

  static Map<TopicPartition, Session.Position> positions(PollPlan plan) {
    return toPositions(plan.membership(), plan.positions());
  }
}
