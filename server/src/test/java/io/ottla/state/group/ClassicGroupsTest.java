package io.ottla.state.group;

import static io.ottla.state.group.KafkaGroupTestContext.GROUP;
import static io.ottla.state.group.KafkaGroupTestContext.commitRequest;
import static io.ottla.state.group.KafkaGroupTestContext.dynamicMember;
import static io.ottla.state.group.KafkaGroupTestContext.syncRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.Heartbeat;
import io.ottla.state.group.classic.ClassicRequest.Join;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Leave;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.LeaveResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.classic.KafkaGroupReply.Rejected;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the individual rules of the classic Kafka group protocol. */
class ClassicGroupsTest {
  private static final Optional<String> NO_INSTANCE_ID = Optional.empty();

  private final KafkaGroupTestContext context = new KafkaGroupTestContext();

  @Test
  @Tag("merge")
  void pendingMemberCanTakeLastSlot() {
    for (int i = 0; i < 999; i++) {
      assertWaiting(join("", Optional.of("a" + i)));
    }
    Join request = context.joinRequest("", NO_INSTANCE_ID, "range");
    assertThat(assertError(context.applyNow(classic().join(request, context, context.nowMs))))
        .isEqualTo(KafkaGroupError.MEMBER_ID_REQUIRED);

    assertWaiting(join(request.newMemberId(), NO_INSTANCE_ID));
    assertThat(assertError(join("", NO_INSTANCE_ID))).isEqualTo(KafkaGroupError.TOO_MANY_MEMBERS);
  }

  @Test
  void assignmentOverMemoryLimitIsRejectedAndGroupCanFormAgain() {
    limitMemory(10_000);
    var sync = KafkaGroupTestContext.syncRequest(joinAlone(), Optional.of("a"));
    var assignment = new ClassicRequest.Assignment(ByteBuffer.allocate(20_000), List.of());
    var oversized =
        new ClassicRequest.Sync(
            sync.group(),
            sync.member(),
            sync.generation(),
            sync.protocolType(),
            sync.protocolName(),
            Map.of(sync.member().memberId(), assignment));

    assertThat(assertError(context.applyNow(classic().sync(oversized, context, context.nowMs))))
        .isEqualTo(KafkaGroupError.GROUP_FULL);

    assertThat(context.table.usage().used()).isLessThan(10_000);
    var retry = KafkaGroupTestContext.syncRequest(joinAlone(), Optional.of("a"));
    assertReady(context.applyNow(classic().sync(retry, context, context.nowMs)));
  }

  @Test
  void transactionalCommitAtMemoryLimitMayOnlyReplaceOffsets() {
    var nobody = KafkaGroupTestContext.dynamicMember("");
    var replacing = KafkaGroupTestContext.commitRequest(nobody, -1, 0, 5);
    var adding = KafkaGroupTestContext.commitRequest(nobody, -1, 1, 5);
    context.applyNow(context.coordinators.commit(replacing, context, context.nowMs));
    limitMemory(0);

    assertReady(
        context.applyNow(context.coordinators.validateCommit(replacing, context, context.nowMs)));
    assertThat(
            assertError(
                context.applyNow(
                    context.coordinators.validateCommit(adding, context, context.nowMs))))
        .isEqualTo(KafkaGroupError.GROUP_FULL);
  }

  @Test
  void onlyATransactionMayCommitBeforeTheLeaderHasAssignedThePartitions() {
    JoinResult joined = joinAlone();
    var member = new RequestingMember(joined.memberId(), Optional.of("a"));
    var commit = KafkaGroupTestContext.commitRequest(member, joined.generation(), 0, 5);

    assertReady(
        context.applyNow(context.coordinators.validateCommit(commit, context, context.nowMs)));
    assertThat(
            assertError(
                context.applyNow(context.coordinators.commit(commit, context, context.nowMs))))
        .isEqualTo(KafkaGroupError.REBALANCING);
  }

  private void limitMemory(long bytes) {
    StateLimits limits = StateLimits.UNLIMITED.with(StateKind.CONSUMER_GROUPS, bytes);
    context.coordinators =
        new Coordinators(
            context.table,
            new GroupMemoryLimit(context.table.usage(), () -> limits),
            UnstableOffsets.NONE);
  }

  private JoinResult joinAlone() {
    Ticket ticket = assertWaiting(join("", Optional.of("a")));
    context.nowMs += 500;
    return assertReady(pollJoin(ticket));
  }

  @Test
  @Tag("merge")
  void staticMemberCanRestartInFullGroup() {
    for (int i = 0; i < 1_000; i++) {
      assertWaiting(join("", Optional.of("a" + i)));
    }

    assertWaiting(join("", Optional.of("a7")));
  }

  @Test
  void initialRebalanceDelayLetsMembersJoinSameGeneration() {
    Ticket first = assertWaiting(join("", Optional.of("a")));
    context.nowMs += 400;
    Ticket second = assertWaiting(join("", Optional.of("b")));

    context.nowMs += 499;
    assertThat(pollJoin(first)).isInstanceOf(Waiting.class);
    context.nowMs += 1;
    JoinResult leader = assertReady(pollJoin(first));
    JoinResult follower = assertReady(pollJoin(second));

    assertThat(leader.members()).hasSize(2);
    assertThat(follower.members()).isEmpty();
    assertThat(follower.leaderId()).isEqualTo(leader.memberId());
    assertThat(leader.generation()).isEqualTo(1).isEqualTo(follower.generation());
  }

  @Test
  void firstJoinOfDynamicMemberReturnsMemberIdRequired() {
    Join request = context.joinRequest("", NO_INSTANCE_ID, "range");

    assertThat(assertError(context.applyNow(classic().join(request, context, context.nowMs))))
        .isEqualTo(KafkaGroupError.MEMBER_ID_REQUIRED);
    assertThat(join(request.newMemberId(), NO_INSTANCE_ID)).isInstanceOf(Waiting.class);
    assertThat(assertError(join("somebody", NO_INSTANCE_ID)))
        .isEqualTo(KafkaGroupError.UNKNOWN_MEMBER);
  }

  @Test
  void followersWaitForLeaderAssignment() {
    JoinResult a = joinAsOnlyMember("a");
    Ticket ticketB = assertWaiting(join("", Optional.of("b")));
    assertThat(heartbeat(a, "a")).isEqualTo(Optional.of(KafkaGroupError.REBALANCING));
    JoinResult leader = assertReady(join(a.memberId(), Optional.of("a")));
    JoinResult b = assertReady(pollJoin(ticketB));

    Ticket syncTicket = assertWaiting(sync(b, "b"));
    assertThat(heartbeat(b, "b")).isEmpty();
    SyncResult leaderSync = assertReady(sync(leader, "a"));

    SyncResult followerSync =
        assertReady(context.applyNow(classic().pollSync(syncTicket, context, context.nowMs)));
    assertThat(KafkaGroupTestContext.decodeAssignment(leaderSync.assignment())).hasSize(2);
    assertThat(KafkaGroupTestContext.decodeAssignment(followerSync.assignment())).hasSize(2);
  }

  @Test
  void staticMemberRejoinsWithoutRebalanceAndFencesOldMemberId() {
    JoinResult before = joinAsOnlyMember("a");

    JoinResult after = assertReady(join("", Optional.of("a")));

    assertThat(after.generation()).isEqualTo(before.generation());
    assertThat(after.skipAssignment()).isTrue();
    assertThat(
            KafkaGroupTestContext.decodeAssignment(
                this.<SyncResult>assertReady(sync(after, "a")).assignment()))
        .hasSize(4);
    assertThat(heartbeat(before, "a")).isEqualTo(Optional.of(KafkaGroupError.FENCED_INSTANCE));
    assertThat(heartbeat(after, "a")).isEmpty();
  }

  @Test
  void rebalanceCompletesWithoutExpiredMember() {
    JoinResult a = joinAsOnlyMember("a");
    Ticket ticketB = assertWaiting(join("", Optional.of("b")));
    context.nowMs += 6_001;

    JoinResult b = assertReady(pollJoin(ticketB));

    assertThat(b.members()).hasSize(1);
    assertThat(heartbeat(a, "a")).isEqualTo(Optional.of(KafkaGroupError.UNKNOWN_MEMBER));
  }

  @Test
  void removesMemberThatNeverSendsSyncGroup() {
    joinAsOnlyMember("a");
    Ticket ticketB = assertWaiting(join("", Optional.of("b")));
    JoinResult rejoined = assertReady(join(context.firstMemberId(), Optional.of("a")));
    JoinResult b = assertReady(pollJoin(ticketB));
    assertReady(sync(rejoined, "a"));
    for (int i = 0; i < 5; i++) {
      context.nowMs += 2_000;
      heartbeat(rejoined, "a");
      heartbeat(b, "b");
    }

    assertThat(heartbeat(b, "b")).isEqualTo(Optional.of(KafkaGroupError.UNKNOWN_MEMBER));
    assertThat(heartbeat(rejoined, "a")).isEqualTo(Optional.of(KafkaGroupError.REBALANCING));
  }

  @Test
  void failoverPreservesGenerationAndNeverReusesIt() {
    JoinResult a = joinAsOnlyMember("a");
    context.failOver();
    assertThat(heartbeat(a, "a")).isEmpty();

    Ticket ticketB = assertWaiting(join("", Optional.of("b")));
    JoinResult second = assertReady(join(a.memberId(), Optional.of("a")));
    context.failOver(); // The group leader has not sent the assignment yet.

    assertThat(assertError(sync(second, "a"))).isEqualTo(KafkaGroupError.REBALANCING);
    JoinResult third = assertReady(join(a.memberId(), Optional.of("a")));
    assertThat(third.generation()).isGreaterThan(second.generation());
    assertThat(assertError(pollJoin(ticketB))).isEqualTo(KafkaGroupError.UNKNOWN_MEMBER);
  }

  @Test
  void emptyGroupKeepsConsumerProtocolType() {
    leave(joinAsOnlyMember("a"), "a");
    context.failOver();

    assertThat(context.applyNow(classic().describe(GROUP, context.nowMs)).protocolType())
        .isEqualTo("consumer");
  }

  @Test
  void rejectsCommitFromStaleGenerationOrUnknownMember() {
    JoinResult a = joinAsOnlyMember("a");
    assertThat(commit(new RequestingMember(a.memberId(), Optional.of("a")), a.generation(), 7))
        .isEmpty();

    assertThat(commit(new RequestingMember(a.memberId(), Optional.of("a")), a.generation() - 1, 3))
        .contains(KafkaGroupError.ILLEGAL_GENERATION);
    assertThat(commit(dynamicMember("b"), a.generation(), 3))
        .contains(KafkaGroupError.UNKNOWN_MEMBER);
    assertThat(commit(dynamicMember(""), -1, 3)).contains(KafkaGroupError.UNKNOWN_MEMBER);
    assertThat(context.committedOffset(0)).isEqualTo(7);

    leave(a, "a");
    assertThat(commit(dynamicMember(""), -1, 3)).isEmpty();
    assertThat(context.committedOffset(0)).isEqualTo(3);
  }

  @Test
  void groupSwitchesProtocolOnlyWhenEmptyAndKeepsOffsets() {
    JoinResult a = joinAsOnlyMember("a");
    commit(new RequestingMember(a.memberId(), Optional.of("a")), a.generation(), 7);
    GroupRequest.Join httpJoin =
        new GroupRequest.Join(
            GROUP, "7", HttpGroupTestContext.subscription("t"), MemberClient.UNKNOWN);

    assertThat(context.errorOf(httpCoordinator().join(httpJoin, context, context.nowMs)))
        .isEqualTo(new GroupError.ProtocolMismatch("classic"));
    assertThat(context.errorOf(httpCoordinator().delete(new GroupRequest.Delete(GROUP))))
        .isEqualTo(new GroupError.GroupActive());
    leave(a, "a");
    int generation = generation();
    context.applyNow(httpCoordinator().join(httpJoin, context, context.nowMs));

    assertThat(generation()).isGreaterThan(generation);
    assertThat(context.committedOffset(0)).isEqualTo(7);
    assertThat(assertError(join("", Optional.of("a"))))
        .isEqualTo(KafkaGroupError.INCONSISTENT_PROTOCOL);
    context.applyNow(httpCoordinator().leave(new GroupRequest.Leave(GROUP, "7"), context));
    generation = generation();
    assertThat(joinAsOnlyMember("a").generation()).isGreaterThan(generation);
    assertThat(context.committedOffset(0)).isEqualTo(7);
  }

  @Test
  void pendingJoinExcludesOtherProtocols() {
    assertWaiting(join("", Optional.of("a")));

    assertThat(
            context.errorOf(
                httpCoordinator()
                    .join(
                        new GroupRequest.Join(
                            GROUP,
                            "7",
                            HttpGroupTestContext.subscription("t"),
                            MemberClient.UNKNOWN),
                        context,
                        context.nowMs)))
        .isEqualTo(new GroupError.ProtocolMismatch("classic"));
  }

  @Test
  void rejectsMemberWithoutCommonProtocol() {
    joinAsOnlyMember("a");

    Join incompatibleJoin = context.joinRequest("", Optional.of("b"), "sticky");
    assertThat(
            assertError(context.applyNow(classic().join(incompatibleJoin, context, context.nowMs))))
        .isEqualTo(KafkaGroupError.INCONSISTENT_PROTOCOL);
  }

  @Test
  @Tag("merge")
  void enforcesMinSessionTimeoutAndMaxGroupSize() {
    Join request = context.joinRequest("", Optional.of("a"), "range");
    JoiningClient shortSessionClient = new JoiningClient("c", "h", 5_999, 10_000);
    Join tooShort =
        new Join(
            GROUP,
            request.member(),
            "m",
            false,
            shortSessionClient,
            "consumer",
            request.protocols(),
            Long.MAX_VALUE);
    assertThat(assertError(context.applyNow(classic().join(tooShort, context, context.nowMs))))
        .isEqualTo(KafkaGroupError.INVALID_SESSION_TIMEOUT);

    for (int i = 0; i < 1_000; i++) {
      assertWaiting(join("", Optional.of("a" + i)));
    }
    assertThat(assertError(join("", Optional.of("b")))).isEqualTo(KafkaGroupError.TOO_MANY_MEMBERS);
  }

  @Test
  void emptyGroupExpiresInMinutesUnlessItHasCommittedOffsets() {
    leave(joinAsOnlyMember("a"), "a");
    context.nowMs += 9 * 60_000;
    tick();
    assertThat(context.table.group(GROUP)).isPresent();
    context.nowMs += 2 * 60_000;
    tick();
    assertThat(context.table.group(GROUP)).isEmpty();

    commit(dynamicMember(""), -1, 5);
    context.nowMs += 6L * 24 * 3600 * 1000;
    tick();
    tick();
    assertThat(context.committedOffset(0)).isEqualTo(5);
  }

  @Test
  void committedOffsetsExpireAfterAWeekOnlyIfSpaceIsShort() {
    commit(dynamicMember(""), -1, 5);
    tick();
    context.underPressure = true;
    context.nowMs += 6L * 24 * 3600 * 1000;
    tick();
    context.underPressure = false;
    context.nowMs += 30L * 24 * 3600 * 1000;
    tick();
    assertThat(context.committedOffset(0)).isEqualTo(5);

    context.underPressure = true;
    tick();
    assertThat(context.table.group(GROUP)).isEmpty();
  }

  private void tick() {
    context.nowMs += 31_000;
    context.tick();
    context.apply(context.pendingCount());
  }

  private io.ottla.state.group.classic.ClassicCoordinator classic() {
    return context.coordinators.classic();
  }

  private HttpGroupCoordinator httpCoordinator() {
    return context.coordinators.http();
  }

  private int generation() {
    return context
        .table
        .group(GROUP)
        .flatMap(group -> group.header())
        .map(GroupHeader::generation)
        .orElseThrow();
  }

  /** Joins and syncs a static member as the only member of the group. */
  private JoinResult joinAsOnlyMember(String instanceId) {
    Ticket ticket = assertWaiting(join("", Optional.of(instanceId)));
    context.nowMs += 500;
    JoinResult joinResult = assertReady(pollJoin(ticket));
    assertReady(sync(joinResult, instanceId));
    return joinResult;
  }

  private KafkaGroupReply<JoinResult> join(String memberId, Optional<String> instanceId) {
    Join request = context.joinRequest(memberId, instanceId, "range");
    return context.applyNow(classic().join(request, context, context.nowMs));
  }

  private KafkaGroupReply<JoinResult> pollJoin(Ticket ticket) {
    return context.applyNow(classic().pollJoin(ticket, context, context.nowMs));
  }

  private KafkaGroupReply<SyncResult> sync(JoinResult joinResult, String instanceId) {
    return context.applyNow(
        classic().sync(syncRequest(joinResult, Optional.of(instanceId)), context, context.nowMs));
  }

  private Optional<KafkaGroupError> heartbeat(JoinResult joinResult, String instanceId) {
    Heartbeat request =
        new Heartbeat(
            GROUP,
            new RequestingMember(joinResult.memberId(), Optional.of(instanceId)),
            joinResult.generation());
    return errorOf(context.applyNow(classic().heartbeat(request, context, context.nowMs)));
  }

  private Optional<KafkaGroupError> commit(RequestingMember member, int generation, long offset) {
    Decision<KafkaGroupReply<Acknowledged>> decision =
        classic().commit(commitRequest(member, generation, 0, offset), context, context.nowMs);
    return errorOf(context.applyNow(decision));
  }

  private void leave(JoinResult joinResult, String instanceId) {
    Leave request =
        new Leave(
            GROUP, List.of(new RequestingMember(joinResult.memberId(), Optional.of(instanceId))));
    LeaveResult result =
        assertReady(context.applyNow(classic().leave(request, context, context.nowMs)));
    assertThat(result.results()).containsExactly(Optional.empty());
  }

  private static <T> Ticket assertWaiting(KafkaGroupReply<T> reply) {
    assertThat(reply).isInstanceOf(Waiting.class);
    return ((Waiting<T>) reply).ticket();
  }

  private <T> T assertReady(KafkaGroupReply<T> reply) {
    assertThat(reply).isInstanceOf(Ready.class);
    return ((Ready<T>) reply).value();
  }

  private static <T> KafkaGroupError assertError(KafkaGroupReply<T> reply) {
    return errorOf(reply).orElseThrow(() -> new AssertionError(reply));
  }

  private static <T> Optional<KafkaGroupError> errorOf(KafkaGroupReply<T> reply) {
    return reply instanceof Rejected<T>(KafkaGroupError error)
        ? Optional.of(error)
        : Optional.empty();
  }
}
