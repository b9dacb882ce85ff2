package io.ottla.state.group;

import static io.ottla.state.group.HttpGroupTestContext.manualCommit;
import static io.ottla.state.group.HttpGroupTestContext.pollRequest;
import static io.ottla.state.group.HttpGroupTestContext.withCursor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Verifies that the session changes of a rejected decision are rolled back, so that the member
 * continues from exactly its previous position.
 */
class DecisionRollbackTest {
  private final HttpGroupTestContext context =
      new HttpGroupTestContext().withTopic("one", 1).withTopic("liked", 6);
  private final TopicPartition partition = context.partition("one", 0);

  @Test
  void rejectedLeaveKeepsPosition() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    PollPlan pendingPoll = context.beginPoll(manualCommit(context.nextPoll("g", "1")));
    context.propose(context.coordinator.leave(new GroupRequest.Leave("g", "1"), context));

    context.rejectPending();

    assertThat(context.position("g", partition)).hasValue(3);
    context.deliver(pendingPoll, 4);
    assertThat(context.position("g", partition)).hasValue(7);
  }

  @Test
  void rejectedLeaveAndRejoinKeepPosition() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    context.propose(context.coordinator.leave(new GroupRequest.Leave("g", "1"), context));
    context.propose(
        context.coordinator.poll(
            manualCommit(pollRequest("g", "1", "one")), context, context, context.nowMs));

    context.rejectPending();

    assertThat(context.position("g", partition)).hasValue(3);
  }

  @Test
  void rejectedRejoinDoesNotRestoreLostPosition() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    context.failOver();
    context.propose(context.coordinator.leave(new GroupRequest.Leave("g", "1"), context));
    context.propose(
        context.coordinator.join(
            new GroupRequest.Join(
                "g", "1", HttpGroupTestContext.subscription("one"), MemberClient.UNKNOWN),
            context,
            context.nowMs));

    context.rejectPending();

    assertThat(
            context.assertDenied(
                context.coordinator.commit(
                    new GroupRequest.CommitPosition("g", "1"), context, context, context.nowMs)))
        .isEqualTo(new GroupError.PositionLost());
  }

  @Test
  void rejectedPollDoesNotSupersedeOlderPoll() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    PollPlan olderPoll = context.beginPoll(manualCommit(context.nextPoll("g", "1")));
    context.propose(
        context.coordinator.poll(
            pollRequest("g", "1", "liked", "one"), context, context, context.nowMs));
    assertThat(context.coordinator.pollStatus(olderPoll)).isEqualTo(PollStatus.SUPERSEDED);

    context.rejectPending();

    assertThat(context.coordinator.pollStatus(olderPoll)).isEqualTo(PollStatus.CURRENT);
    context.deliver(olderPoll, 4);
    assertThat(context.position("g", partition)).hasValue(7);
  }

  @Test
  void nextPollRetriesRejectedAutoCommit() {
    context.poll(pollRequest("g", "1", "one"), 3);
    context.nowMs += 2_000;
    context.propose(
        context.coordinator.poll(context.nextPoll("g", "1"), context, context, context.nowMs));

    context.rejectPending();
    context.beginPoll(context.nextPoll("g", "1"));

    assertThat(context.committedOffset("g", partition)).isEqualTo(3);
  }

  @Test
  void rejectedPartitionReleaseKeepsPositions() {
    context.poll(manualCommit(pollRequest("g", "1", "liked")), 3);
    context.beginPoll(pollRequest("g", "2", "liked"));
    Delivered revocation = context.poll(manualCommit(context.nextPoll("g", "1")), 0);
    Set<TopicPartition> revoking = revocation.membership().revoking().keySet();
    assertThat(revoking).hasSize(3);
    context.propose(
        context.coordinator.poll(
            manualCommit(context.nextPoll("g", "1")), context, context, context.nowMs));

    context.rejectPending();

    assertThat(revoking)
        .isNotEmpty()
        .allSatisfy(p -> assertThat(context.position("g", p)).hasValue(3));
  }

  @Test
  void deliveryDuringRejectedReassignmentKeepsPosition() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    PollPlan pendingPoll = context.beginPoll(manualCommit(context.nextPoll("g", "1")));
    context.nowMs += 50_000;
    context.applyNow(context.tick());
    context.propose(
        context.coordinator.poll(pollRequest("g", "2", "one"), context, context, context.nowMs));
    var delivery =
        context.propose(
            context.coordinator.completePoll(
                pendingPoll, Map.of(partition, 9L), context, context.nowMs));
    assertThat(delivery.outcome()).isInstanceOf(Decision.Granted.class);

    context.rejectPending();

    assertThat(context.position("g", partition)).hasValue(3);
  }

  @Test
  void rollsBackPositionDerivedFromRejectedCommit() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    proposeCommit(13);
    context.apply();
    context.failOver();
    proposeCommit(44);
    context.propose(
        context.coordinator.poll(
            manualCommit(pollRequest("g", "1")), context, context, context.nowMs));

    context.rejectPending();

    assertThat(context.beginPoll(manualCommit(pollRequest("g", "1"))).positions())
        .containsEntry(partition, 13L);
  }

  @Test
  void rejectedSeekKeepsPosition() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    context.propose(
        context.coordinator.join(
            new GroupRequest.Join(
                "g", "2", HttpGroupTestContext.subscription("one"), MemberClient.UNKNOWN),
            context,
            context.nowMs));
    var seek = new GroupRequest.Seek("g", "1", new TreeMap<>(Map.of(partition, 500L)));
    assertThat(context.propose(context.coordinator.seek(seek, context, context.nowMs)).sequence())
        .isPositive();

    context.rejectPending();

    assertThat(context.position("g", partition)).hasValue(3);
    assertThat(context.beginPoll(pollRequest("g", "1")).positions()).isEmpty();
  }

  @Test
  void cursorOfRejectedPollDoesNotMovePosition() {
    Delivered first = context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    context.poll(manualCommit(context.nextPoll("g", "1")), 4);
    context.propose(
        context.coordinator.poll(
            withCursor(pollRequest("g", "1", "liked", "one"), first.cursor()),
            context,
            context,
            context.nowMs));

    context.rejectPending();

    assertThat(context.position("g", partition)).hasValue(7);
  }

  @Test
  void rejectedGroupDeletionKeepsPositions() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    context.nowMs += 50_000;
    context.applyNow(context.tick());
    context.propose(context.coordinator.delete(new GroupRequest.Delete("g")));

    context.rejectPending();

    assertThat(context.position("g", partition)).hasValue(3);
  }

  @Test
  void rejectedMemberExpirationKeepsPosition() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    context.nowMs += 50_000;
    context.applyNow(context.tick());
    context.nowMs += HttpGroupSweeper.RETENTION_MS + 1;
    var tickDecision = context.propose(context.tick());
    assertThat(
            ((Decision.Granted<GroupReply.RemovedMembers>) tickDecision.outcome())
                .value()
                .members())
        .hasSize(1);

    context.rejectPending();

    assertThat(context.position("g", partition)).hasValue(3);
  }

  @Test
  void rollbackKeepsPreviouslyAppliedDecisions() {
    context.poll(manualCommit(pollRequest("g", "1", "one")), 3);
    context.applyNow(context.coordinator.leave(new GroupRequest.Leave("g", "1"), context));
    context.poll(manualCommit(pollRequest("g", "1", "one")), 5);
    context.propose(context.coordinator.leave(new GroupRequest.Leave("g", "1"), context));

    context.rejectPending();

    assertThat(context.position("g", partition)).hasValue(5);
  }

  @Test
  void pollPlanCannotBeUsedBeforeItIsApplied() {
    var decision =
        context.propose(
            context.coordinator.poll(
                pollRequest("g", "1", "one"), context, context, context.nowMs));
    PollPlan plan = ((Decision.Granted<PollPlan>) decision.outcome()).value();

    assertThatThrownBy(() ->
            context.coordinator.initializePositions(
                plan, Map.of(partition, 0L), context, context.nowMs))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() ->
            context.coordinator.completePoll(plan, Map.of(partition, 9L), context, context.nowMs))
        .isInstanceOf(IllegalStateException.class);
    context.apply();
    context.deliver(plan, 9);
    assertThat(context.position("g", partition)).hasValue(9);
  }

  @Test
  void resolvingStartOffsetTwiceKeepsPosition() {
    PollPlan plan = context.beginPoll(manualCommit(pollRequest("g", "1", "one")));
    context.deliver(plan, 9);

    context.applyNow(
        context.coordinator.initializePositions(
            plan, Map.of(partition, 500L), context, context.nowMs));

    assertThat(context.position("g", partition)).hasValue(9);
  }

  @Test
  void concurrentCommitOverridesStartOffset() {
    var latest = new Subscription(List.of("one"), StartFrom.LATEST, 45_000, false);
    context.applyNow(
        context.coordinator.join(
            new GroupRequest.Join("g", "1", latest, MemberClient.UNKNOWN), context, context.nowMs));
    PollPlan plan = context.beginPoll(pollRequest("g", "1"));
    assertThat(plan.unresolvedStarts()).containsOnlyKeys(partition);
    proposeCommit(13);
    context.apply();

    PollPlan started =
        context.applyNow(
            context.coordinator.initializePositions(
                plan, Map.of(partition, 1_000L), context, context.nowMs));

    assertThat(started.positions()).containsEntry(partition, 13L);
    assertThat(context.committedOffset("g", partition)).isEqualTo(13);
  }

  private void proposeCommit(long offset) {
    var offsets =
        new TreeMap<>(Map.of(partition, new GroupRequest.OffsetToCommit("one", offset, "")));
    context.propose(
        context.coordinator.commit(
            new GroupRequest.CommitOffsets("g", "1", offsets), context, context.nowMs));
  }
}
