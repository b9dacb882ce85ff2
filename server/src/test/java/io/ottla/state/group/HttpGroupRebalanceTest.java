package io.ottla.state.group;

import static io.ottla.state.group.HttpGroupTestContext.manualCommit;
import static io.ottla.state.group.HttpGroupTestContext.pollRequest;
import static io.ottla.state.group.HttpGroupTestContext.withCursor;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests how partitions move between the members of an HTTP consumer group. */
class HttpGroupRebalanceTest {
  private final HttpGroupTestContext context = new HttpGroupTestContext().withTopic("liked", 6);

  @Test
  void partitionMovesOnlyAfterOwnerIsNotifiedAndPollsAgain() {
    context.poll(manualCommit(pollRequest("g", "1", "liked")), 3);
    assertThat(context.beginPoll(pollRequest("g", "2", "liked")).membership().assigned()).isEmpty();

    Delivered revocation = context.poll(manualCommit(context.nextPoll("g", "1")), 3);
    assertThat(revocation.membership().assigned()).hasSize(3);
    assertThat(revocation.membership().revoking()).hasSize(3);
    assertThat(revocation.accepted()).isEqualTo(revocation.membership().assigned().keySet());
    assertThat(context.beginPoll(context.nextPoll("g", "2")).membership().assigned()).isEmpty();

    // The owner may still commit partitions that are being revoked.
    commitCursor("1", revocation.cursor());
    Set<TopicPartition> revoking = Set.copyOf(revocation.membership().revoking().keySet());
    context.poll(manualCommit(context.nextPoll("g", "1")), 3);
    PollPlan newOwnerPlan = context.beginPoll(context.nextPoll("g", "2"));

    assertThat(newOwnerPlan.membership().assigned().keySet()).isEqualTo(revoking);
    assertThat(newOwnerPlan.positions().values()).containsOnly(3L);
  }

  @Test
  void treatsNegativeOffsetFromKafkaClientAsUncommitted() {
    TopicPartition first = context.partition("liked", 0);
    var earliest = CommittedOffset.of("liked", -2, -1, "", context.nowMs);
    context.applyRecords(List.of(new GroupRecord.OffsetSet("g", first, earliest)));

    assertThat(context.beginPoll(pollRequest("g", "1", "liked")).unresolvedStarts())
        .containsKey(first);
  }

  @Test
  void revocationAutoCommitsDeliveredOffsets() {
    context.poll(pollRequest("g", "1", "liked"), 3);
    context.poll(pollRequest("g", "2", "liked"), 0);
    context.poll(context.nextPoll("g", "1"), 3);
    context.poll(context.nextPoll("g", "1"), 3);

    assertThat(context.beginPoll(context.nextPoll("g", "2")).positions())
        .hasSize(3)
        .containsValue(3L);
  }

  @Test
  void tickIsDueWhenFirstSessionExpires() {
    context.poll(pollRequest("g", "1", "liked"), 3);
    context.nowMs += 40_000;
    context.poll(pollRequest("g", "2", "liked"), 0);
    context.applyNow(context.tick());

    context.nowMs = context.coordinator.nextTickMs();
    assertThat(context.propose(context.tick()).records()).isEmpty();
    context.nowMs++;
    assertThat(context.propose(context.tick()).records()).isNotEmpty();
  }

  @Test
  void expiredMemberLosesPartitionsAndCannotCommit() {
    Delivered beforeExpiry = context.poll(manualCommit(pollRequest("g", "1", "liked")), 3);
    context.nowMs += 40_000;
    context.poll(pollRequest("g", "2", "liked"), 0);
    context.nowMs += 10_000;
    context.applyNow(context.tick());

    assertThat(context.beginPoll(pollRequest("g", "2")).membership().assigned()).hasSize(6);
    assertThat(
            context.assertDenied(
                context.coordinator.commit(
                    new GroupRequest.CommitPosition("g", "1"), context, context, context.nowMs)))
        .isInstanceOf(GroupError.NotAssigned.class);
    assertThat(
            context.assertDenied(
                context.coordinator.commit(
                    new GroupRequest.CommitCursor("g", "1", beforeExpiry.cursor()),
                    context,
                    context,
                    context.nowMs)))
        .isInstanceOf(GroupError.NotAssigned.class);
  }

  @Test
  void staleCursorDoesNotRewindProgressOfAnotherMember() {
    Delivered staleResponse = context.poll(manualCommit(pollRequest("g", "1", "liked")), 3);
    context.nowMs += 50_000;
    context.applyNow(context.tick());
    context.poll(pollRequest("g", "2", "liked"), 10);
    context.nowMs += 1_000;
    context.poll(context.nextPoll("g", "2"), 0);
    context.applyNow(context.coordinator.leave(new GroupRequest.Leave("g", "2"), context));

    PollPlan rejoined =
        context.beginPoll(withCursor(pollRequest("g", "1"), staleResponse.cursor()));

    assertThat(rejoined.positions().values()).hasSize(6).containsOnly(10L);
  }

  @Test
  void responseDoesNotExposeUncommittedMembershipChange() {
    context.poll(pollRequest("g", "1", "liked"), 3);
    PollPlan pendingPoll = context.beginPoll(pollRequest("g", "1"));
    context.propose(
        context.coordinator.poll(pollRequest("g", "2", "liked"), context, context, context.nowMs));

    var decision = context.coordinator.completePoll(pendingPoll, Map.of(), context, context.nowMs);

    Delivered response = ((Decision.Granted<Delivered>) decision.outcome()).value();
    assertThat(response.membership()).isEqualTo(pendingPoll.membership());
    // Partitions with a pending revocation are no longer delivered.
    assertThat(response.accepted()).hasSize(3);
    context.rejectPending();
    assertThat(context.beginPoll(pollRequest("g", "1")).membership())
        .isEqualTo(pendingPoll.membership());
  }

  @Test
  void revocationIsCancelledWhenNewMemberLeaves() {
    context.poll(pollRequest("g", "1", "liked"), 3);
    context.poll(pollRequest("g", "2", "liked"), 0);
    context.poll(context.nextPoll("g", "1"), 3);
    context.applyNow(context.coordinator.leave(new GroupRequest.Leave("g", "2"), context));

    PollPlan plan = context.beginPoll(context.nextPoll("g", "1"));

    assertThat(plan.membership().assigned()).hasSize(6);
    assertThat(plan.membership().revoking()).isEmpty();
    assertThat(plan.positions()).hasSize(6);
  }

  @Test
  void rebalanceEndsPendingPoll() {
    context.poll(pollRequest("g", "1", "liked"), 3);
    PollPlan pendingPoll = context.beginPoll(context.nextPoll("g", "1"));
    context.poll(pollRequest("g", "2", "liked"), 0);

    assertThat(context.coordinator.pollStatus(pendingPoll)).isEqualTo(PollStatus.REASSIGNED);
    Delivered response = context.deliver(pendingPoll, 5);

    assertThat(response.accepted()).hasSize(3);
    assertThat(response.membership().revoking()).hasSize(3);
    for (TopicPartition revoked : response.membership().revoking().keySet()) {
      assertThat(context.position("g", revoked)).hasValue(3);
    }
  }

  @Test
  void assignsNewPartitionsAutomatically() {
    context.poll(pollRequest("g", "1", "liked"), 3);
    context.withTopic("liked", 8);

    context.applyNow(context.tick());

    assertThat(context.beginPoll(pollRequest("g", "1")).membership().assigned()).hasSize(8);
  }

  @Test
  void coordinatorContinuesAfterRejectedProposal() {
    context.poll(pollRequest("g", "1", "liked"), 3);
    context.propose(
        context.coordinator.poll(pollRequest("g", "2", "liked"), context, context, context.nowMs));

    context.rejectPending();

    assertThat(context.table.group("g").orElseThrow().members()).containsOnlyKeys("1");
    assertThat(context.beginPoll(context.nextPoll("g", "1")).membership().revoking()).isEmpty();
    assertThat(context.beginPoll(context.nextPoll("g", "1")).positions().values()).containsOnly(3L);
  }

  @Test
  void rejectedReassignmentLeavesNewOwnerWithoutPosition() {
    context.withTopic("one", 1);
    TopicPartition partition = context.partition("one", 0);
    context.poll(pollRequest("g", "2", "one"), 3);
    context.applyNow(context.coordinator.join(joinRequest("1"), context, context.nowMs));
    context.poll(manualCommit(pollRequest("g", "1")), 0);
    context.propose(context.coordinator.leave(new GroupRequest.Leave("g", "2"), context));
    context.propose(
        context.coordinator.commit(
            new GroupRequest.CommitOffsets("g", "1", offsets(partition, 20)),
            context,
            context.nowMs));
    context.propose(
        context.coordinator.poll(pollRequest("g", "1"), context, context, context.nowMs));

    context.rejectPending();
    context.applyNow(context.coordinator.leave(new GroupRequest.Leave("g", "2"), context));

    PollPlan plan = context.beginPoll(pollRequest("g", "1"));
    assertThat(plan.positions()).isEmpty();
    assertThat(plan.unresolvedStarts()).containsOnlyKeys(partition);
  }

  @Test
  void nextPollCommitsLatestStartOffsetAfterRejectedProposal() {
    var latest = new Subscription(List.of("liked"), StartFrom.LATEST, 45_000, true);
    context.applyNow(
        context.coordinator.join(
            new GroupRequest.Join("g", "1", latest, MemberClient.UNKNOWN), context, context.nowMs));
    PollPlan plan = context.beginPoll(pollRequest("g", "1"));
    Map<TopicPartition, Long> endOffsets = new HashMap<>();
    plan.unresolvedStarts().keySet().forEach(p -> endOffsets.put(p, 1_000L));
    context.propose(
        context.coordinator.initializePositions(plan, endOffsets, context, context.nowMs));

    context.rejectPending();
    context.poll(pollRequest("g", "1"), 0);

    assertThat(context.committedOffset("g", context.partition("liked", 5))).isEqualTo(1_000);
  }

  @Test
  void heartbeatDoesNotShortenSessionDuringLongPoll() {
    var pendingPoll =
        new GroupRequest.Poll(
            "g",
            "1",
            List.of(),
            Optional.of(HttpGroupTestContext.subscription("liked")),
            Optional.empty(),
            1_000,
            Optional.empty(),
            60_000,
            MemberClient.UNKNOWN);
    context.beginPoll(pendingPoll);
    context.applyNow(
        context.coordinator.heartbeat(
            new GroupRequest.Heartbeat("g", "1"), context, context.nowMs));
    context.nowMs += 50_000;

    context.applyNow(context.tick());

    assertThat(context.table.group("g").orElseThrow().hasActiveMembers()).isTrue();
  }

  @Test
  void pollOfDepartedMemberStaysInvalidAfterRejoin() {
    PollPlan stalePlan = context.beginPoll(pollRequest("g", "1", "liked"));
    context.applyNow(context.coordinator.leave(new GroupRequest.Leave("g", "1"), context));

    assertThat(context.coordinator.pollStatus(stalePlan)).isEqualTo(PollStatus.MEMBER_LEFT);
    assertThat(
            context.assertDenied(
                context.coordinator.completePoll(stalePlan, Map.of(), context, context.nowMs)))
        .isEqualTo(new GroupError.MemberLeft("1"));
    context.beginPoll(pollRequest("g", "1", "liked"));
    assertThat(
            context.assertDenied(
                context.coordinator.completePoll(stalePlan, Map.of(), context, context.nowMs)))
        .isEqualTo(new GroupError.PollSuperseded());
  }

  @Test
  void commitsPositionsOfAllPartitionsOrNone() {
    context.poll(manualCommit(pollRequest("g", "1", "liked")), 3);
    context.nowMs += 50_000;
    context.applyNow(context.tick());
    context.poll(pollRequest("g", "2", "liked"), 0);
    context.applyNow(
        context.coordinator.heartbeat(
            new GroupRequest.Heartbeat("g", "1"), context, context.nowMs));
    context.poll(manualCommit(pollRequest("g", "2")), 0);
    context.poll(manualCommit(pollRequest("g", "2")), 0);
    assertThat(context.table.group("g").orElseThrow().members().get("1").owned()).hasSize(3);

    assertThat(
            context.assertDenied(
                context.coordinator.commit(
                    new GroupRequest.CommitPosition("g", "1"), context, context, context.nowMs)))
        .isInstanceOf(GroupError.NotAssigned.class);
    assertThat(context.table.group("g").orElseThrow().offsets()).isEmpty();
  }

  @Test
  void deletesGroupOnlyAfterSessionsExpire() {
    context.poll(pollRequest("g", "1", "liked"), 3);
    assertThat(context.assertDenied(context.coordinator.delete(new GroupRequest.Delete("g"))))
        .isEqualTo(new GroupError.GroupActive());
    context.nowMs += 50_000;
    context.applyNow(context.tick());

    var removed = context.applyNow(context.coordinator.delete(new GroupRequest.Delete("g")));

    assertThat(removed.members()).containsExactly(new GroupReply.MemberKey("g", "1"));
    assertThat(context.table.groups()).isEmpty();
    assertThat(context.assertDenied(context.coordinator.delete(new GroupRequest.Delete("g"))))
        .isEqualTo(new GroupError.UnknownGroup("g"));
  }

  @Test
  void responseWaitsForPendingRecordsItDependsOn() {
    var firstPoll =
        context.coordinator.poll(pollRequest("g", "1", "liked"), context, context, context.nowMs);
    var secondPoll =
        context.coordinator.poll(pollRequest("g", "1"), context, context, context.nowMs);

    assertThat(secondPoll.records()).isEmpty();
    assertThat(secondPoll.sequence()).isEqualTo(firstPoll.sequence()).isPositive();
    context.propose(firstPoll);
    context.apply();
    assertThat(
            context
                .coordinator
                .poll(pollRequest("g", "1"), context, context, context.nowMs)
                .sequence())
        .isZero();
  }

  private static GroupRequest.Join joinRequest(String member) {
    return new GroupRequest.Join(
        "g", member, HttpGroupTestContext.subscription("one"), MemberClient.UNKNOWN);
  }

  private static SortedMap<TopicPartition, GroupRequest.OffsetToCommit> offsets(
      TopicPartition partition, long offset) {
    return new TreeMap<>(Map.of(partition, new GroupRequest.OffsetToCommit("one", offset, "")));
  }

  private void commitCursor(String member, Cursor cursor) {
    context.applyNow(
        context.coordinator.commit(
            new GroupRequest.CommitCursor("g", member, cursor), context, context, context.nowMs));
  }
}
