package io.ottla.state.group;

import static io.ottla.state.group.HttpGroupTestContext.manualCommit;
import static io.ottla.state.group.HttpGroupTestContext.pollRequest;
import static io.ottla.state.group.HttpGroupTestContext.withCursor;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.testkit.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests HTTP consumer groups that have a single member. */
class SingleMemberGroupTest {
  private static final String GROUP = "consumer-7";
  private static final String MEMBER = "7";

  private final HttpGroupTestContext context = new HttpGroupTestContext().withTopic("liked", 2);
  private final TopicPartition p0 = context.partition("liked", 0);
  private final TopicPartition p1 = context.partition("liked", 1);

  @Test
  void subscribingAssignsAllPartitionsFromEarliestOffset() {
    context.setLogBounds(p0, 5, 9);

    PollPlan plan = context.beginPoll(pollRequest(GROUP, MEMBER, "liked"));

    assertThat(plan.membership().generation()).isEqualTo(1);
    assertThat(plan.membership().assigned().keySet()).containsExactly(p0, p1);
    assertThat(plan.unresolvedStarts())
        .containsOnly(Map.entry(p0, StartFrom.EARLIEST), Map.entry(p1, StartFrom.EARLIEST));
    assertThat(context.deliver(plan, 2).cursor().positions().get(p0).nextOffset()).isEqualTo(7);
  }

  @Test
  void pollAutoCommitsPreviouslyDeliveredOffsets() {
    context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    context.poll(context.nextPoll(GROUP, MEMBER), 3);
    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(-1);

    context.nowMs += 1_000;
    context.poll(context.nextPoll(GROUP, MEMBER), 3);

    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(6);
    assertThat(context.position(GROUP, p0)).hasValue(9);
  }

  @Test
  void commitsOnlyExplicitlyWhenAutoCommitIsDisabled() {
    context.poll(manualCommit(pollRequest(GROUP, MEMBER, "liked")), 3);
    context.nowMs += 10_000;
    context.poll(manualCommit(context.nextPoll(GROUP, MEMBER)), 3);
    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(-1);

    var committed =
        context.applyNow(
            context.coordinator.commit(
                new GroupRequest.CommitPosition(GROUP, MEMBER), context, context, context.nowMs));

    assertThat(committed.offsets().get(p0).offset()).isEqualTo(6);
    assertThat(context.committedOffset(GROUP, p1)).isEqualTo(6);
  }

  @Test
  void sameCursorRedeliversSameEvents() {
    Delivered first = context.poll(manualCommit(pollRequest(GROUP, MEMBER, "liked")), 3);
    context.poll(manualCommit(context.nextPoll(GROUP, MEMBER)), 4);

    for (int i = 0; i < 2; i++) {
      PollPlan replay = context.beginPoll(withCursor(pollRequest(GROUP, MEMBER), first.cursor()));
      assertThat(replay.positions()).containsOnly(Map.entry(p0, 3L), Map.entry(p1, 3L));
      context.deliver(replay, 4);
    }
  }

  @Test
  void pollWithOldCursorDoesNotCommitPastIt() {
    Delivered first = context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    context.poll(context.nextPoll(GROUP, MEMBER), 4); // The response is lost.
    context.nowMs += 1_000;

    context.poll(withCursor(pollRequest(GROUP, MEMBER), first.cursor()), 4);

    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(3);
  }

  @Test
  void cursorRemainsValidAfterFailover() {
    Delivered first = context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    context.failOver();

    PollPlan plan = context.beginPoll(withCursor(pollRequest(GROUP, MEMBER), first.cursor()));

    assertThat(plan.positions()).containsEntry(p0, 3L);
  }

  @Test
  void failoverLosesPositionAndResumesFromCommittedOffset() {
    context.poll(manualCommit(pollRequest(GROUP, MEMBER, "liked")), 3);
    var commit = new GroupRequest.CommitPosition(GROUP, MEMBER);
    context.applyNow(context.coordinator.commit(commit, context, context, context.nowMs));
    context.poll(manualCommit(pollRequest(GROUP, MEMBER)), 3);
    context.failOver();

    assertThat(
            context.assertDenied(
                context.coordinator.commit(commit, context, context, context.nowMs)))
        .isEqualTo(new GroupError.PositionLost());
    assertThat(context.beginPoll(pollRequest(GROUP, MEMBER)).positions()).containsEntry(p0, 3L);
  }

  @Test
  void newerPollSupersedesOlderOneWithoutMovingPosition() {
    context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    PollPlan older = context.beginPoll(context.nextPoll(GROUP, MEMBER));
    PollPlan newer = context.beginPoll(context.nextPoll(GROUP, MEMBER));

    assertThat(context.coordinator.pollStatus(older)).isEqualTo(PollStatus.SUPERSEDED);
    assertThat(context.coordinator.pollStatus(newer)).isEqualTo(PollStatus.CURRENT);
    assertThat(
            context.assertDenied(
                context.coordinator.completePoll(older, Map.of(p0, 99L), context, context.nowMs)))
        .isEqualTo(new GroupError.PollSuperseded());
    assertThat(context.position(GROUP, p0)).hasValue(3);
  }

  @Test
  void onlyExplicitOffsetsCanLowerCommittedOffset() {
    Delivered first = context.poll(manualCommit(pollRequest(GROUP, MEMBER, "liked")), 3);
    commitOffset(p0, 50);
    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(50);

    var byCursor = new GroupRequest.CommitCursor(GROUP, MEMBER, first.cursor());
    var committed =
        context.applyNow(context.coordinator.commit(byCursor, context, context, context.nowMs));
    assertThat(committed.offsets().get(p0).offset()).isEqualTo(50);
    assertThat(committed.offsets().get(p1).offset()).isEqualTo(3);

    commitOffset(p0, 1);
    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(1);
  }

  @Test
  void rejectsOffsetBeyondLogEnd() {
    context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    var offsets = new TreeMap<>(Map.of(p0, new GroupRequest.OffsetToCommit("liked", 1_001, "")));
    offsets.put(p1, new GroupRequest.OffsetToCommit("liked", 5, ""));

    GroupError error =
        context.assertDenied(
            context.coordinator.commit(
                new GroupRequest.CommitOffsets(GROUP, MEMBER, offsets), context, context.nowMs));

    assertThat(error).isEqualTo(new GroupError.OffsetBeyondEnd(p0, 1_001, 1_000));
    assertThat(context.committedOffset(GROUP, p1)).isEqualTo(-1);
    Cursor forged =
        new Cursor(
            MEMBER,
            groupCreatedAtMs(),
            new TreeMap<>(Map.of(p0, new Cursor.CursorPosition(1, 5_000, -1))));
    assertThat(
            context.assertDenied(
                context.coordinator.poll(
                    withCursor(pollRequest(GROUP, MEMBER), forged),
                    context,
                    context,
                    context.nowMs)))
        .isInstanceOf(GroupError.OffsetBeyondEnd.class);
  }

  @Test
  void rejectsCursorOfAnotherMember() {
    Delivered first = context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    Cursor foreign = new Cursor("8", groupCreatedAtMs(), first.cursor().positions());

    assertThat(
            context.assertDenied(
                context.coordinator.poll(
                    withCursor(pollRequest(GROUP, MEMBER), foreign),
                    context,
                    context,
                    context.nowMs)))
        .isEqualTo(new GroupError.ForeignCursor("8"));
  }

  @Test
  void onlyMemberKeepsPartitionsAfterSessionExpires() {
    context.poll(manualCommit(pollRequest(GROUP, MEMBER, "liked")), 3);
    context.nowMs += 60_000;
    context.applyNow(context.tick());
    assertThat(context.table.group(GROUP).orElseThrow().hasActiveMembers()).isFalse();

    var commit = new GroupRequest.CommitPosition(GROUP, MEMBER);
    context.applyNow(context.coordinator.commit(commit, context, context, context.nowMs));

    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(3);
    assertThat(context.beginPoll(pollRequest(GROUP, MEMBER)).positions()).containsEntry(p0, 3L);
  }

  @Test
  void unusedConsumerWithImplicitGroupExpiresAfterOneHour() {
    context.poll(manualCommit(pollRequest(GROUP, MEMBER, "liked")), 3);
    context.poll(manualCommit(pollRequest("consumer-8", "8", "liked")), 3);
    context.poll(manualCommit(pollRequest("consumer-8", "8")), 3);
    context.poll(manualCommit(pollRequest("consumer-9", "9", "liked")), 3);
    var commit = new GroupRequest.CommitPosition("consumer-9", "9");
    context.applyNow(context.coordinator.commit(commit, context, context, context.nowMs));
    context.poll(manualCommit(pollRequest("shared", "10", "liked")), 3);
    context.nowMs += 60_000;
    context.applyNow(context.tick());
    context.nowMs += HttpGroupSweeper.UNUSED_RETENTION_MS + 1;

    var expired = context.applyNow(context.tick());
    context.nowMs += 60_000;
    var evicted =
        context.applyNow(
            context
                .coordinator
                .disposableConsumers()
                .evict(_ -> true, Long.MAX_VALUE, context.nowMs));

    assertThat(expired.members()).containsExactly(new GroupReply.MemberKey(GROUP, MEMBER));
    assertThat(evicted.members()).containsExactly(new GroupReply.MemberKey("consumer-8", "8"));
    assertThat(context.committedOffset("consumer-9", p0)).isEqualTo(3);
    assertThat(context.table.group("shared").orElseThrow().members()).containsKey("10");
  }

  @Test
  void evictionTakesTheLongestIdleAndSparesWhoeverHasCommittedOrKeepsPolling() {
    for (String id : List.of("1", "2", "3", "4", "5")) {
      context.nowMs++;
      var poll = manualCommit(pollRequest("consumer-" + id, id, "liked"));
      context.poll(id.equals("1") || id.equals("3") ? poll : pollFromLatest(id), 3);
    }
    context.poll(manualCommit(pollRequest("consumer-1", "1")), 3);
    var commit = new GroupRequest.CommitPosition("consumer-2", "2");
    context.applyNow(context.coordinator.commit(commit, context, context, context.nowMs));
    DisposableConsumers disposable = context.coordinator.disposableConsumers();

    var evicted = context.applyNow(disposable.evict(_ -> true, 1, context.nowMs));

    assertThat(evicted.members()).containsExactly(new GroupReply.MemberKey("consumer-3", "3"));
    assertThat(context.committedOffset("consumer-4", p0)).as("its start").isNotNegative();
    assertThat(disposable.list(context.nowMs))
        .map(candidate -> candidate.member().memberId())
        .containsExactly("4", "5");
  }

  @Test
  void replacedConsumerExpiresAfterOneHourUnderPressure() {
    context.poll(manualCommit(pollRequest("shared", "10", "liked")), 3);
    var commit = new GroupRequest.CommitPosition("shared", "10");
    context.applyNow(context.coordinator.commit(commit, context, context, context.nowMs));
    context.nowMs += 60_000;
    context.applyNow(context.tick());
    context.nowMs += HttpGroupSweeper.UNUSED_RETENTION_MS - 30_000;
    context.beginPoll(pollRequest("shared", "11", "liked"));
    context.nowMs += 31_000;

    var expired =
        context.applyNow(
            context.coordinator.tick(
                context, context.nowMs, true, timestampMs -> context.nowMs - timestampMs));

    assertThat(expired.members()).containsExactly(new GroupReply.MemberKey("shared", "10"));
    assertThat(context.committedOffset("shared", p0)).isEqualTo(3);
  }

  @Test
  void removesConsumerAndImplicitGroupAfterOneIdleWeek() {
    context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    context.nowMs += 60_000;
    context.applyNow(context.tick());
    context.nowMs += HttpGroupSweeper.RETENTION_MS + 1;

    var expired = context.applyNow(context.tick());

    assertThat(expired.members()).containsExactly(new GroupReply.MemberKey(GROUP, MEMBER));
    assertThat(context.table.group(GROUP)).isEmpty();
    assertThat(
            context.assertDenied(
                context.coordinator.poll(
                    pollRequest(GROUP, MEMBER), context, context, context.nowMs)))
        .isEqualTo(new GroupError.UnknownMember(MEMBER));
  }

  @Test
  void recreatedTopicDoesNotInheritPositionsOrOffsets() {
    Delivered first = context.poll(manualCommit(pollRequest(GROUP, MEMBER, "liked")), 3);
    context.applyNow(
        context.coordinator.commit(
            new GroupRequest.CommitPosition(GROUP, MEMBER), context, context, context.nowMs));
    context.deleteTopic("liked");
    context.withTopic("liked", 2);

    PollPlan plan = context.beginPoll(withCursor(pollRequest(GROUP, MEMBER), first.cursor()));

    assertThat(plan.positions()).isEmpty();
    assertThat(plan.unresolvedStarts().keySet())
        .containsExactlyInAnyOrder(context.partition("liked", 0), context.partition("liked", 1));
    assertThat(context.table.group(GROUP).orElseThrow().offsets()).isEmpty();
  }

  @Test
  void staleMetadataDoesNotDropCommittedOffsets() {
    context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    commitOffset(p0, 3);
    context.deleteTopic("liked");
    context.setMetadataStale(true);

    PollPlan plan = context.beginPoll(pollRequest(GROUP, MEMBER));

    assertThat(plan.membership().assigned()).hasSize(2);
    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(3);
  }

  @Test
  void latestStartIsCommittedAndNewPartitionsStartFromEarliest() {
    var subscribe = pollFromLatest(MEMBER);
    context.poll(subscribe, 0);
    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(1_000);

    context.withTopic("liked", 3);
    PollPlan plan = context.beginPoll(pollRequest(GROUP, MEMBER));

    assertThat(plan.unresolvedStarts())
        .containsOnly(Map.entry(context.partition("liked", 2), StartFrom.EARLIEST));
  }

  /**
   * The topic is newer than the consumer, so all of its events were published after the consumer's
   * start position.
   */
  @Test
  void recreatedTopicStartsFromEarliestDespiteLatestSetting() {
    var latest = new Subscription(List.of("liked"), StartFrom.LATEST, 45_000, true);
    context.applyNow(
        context.coordinator.join(
            new GroupRequest.Join(GROUP, MEMBER, latest, MemberClient.UNKNOWN),
            context,
            context.nowMs));
    assertThat(context.beginPoll(pollRequest(GROUP, MEMBER)).unresolvedStarts().values())
        .containsExactly(StartFrom.LATEST, StartFrom.LATEST);

    context.deleteTopic("liked");
    context.applyNow(context.tick());
    context.withTopic("liked", 2);

    assertThat(context.beginPoll(pollRequest(GROUP, MEMBER)).unresolvedStarts().values())
        .containsExactly(StartFrom.EARLIEST, StartFrom.EARLIEST);
  }

  @Test
  void disconnectedMemberBecomesInactiveUnlessItReconnectsInTime() {
    PollPlan plan = context.beginPoll(pollRequest(GROUP, MEMBER, "liked"));
    context.applyNow(context.coordinator.onDisconnect(plan, 5_000, context.nowMs));
    context.nowMs += 5_000;
    context.applyNow(context.tick());
    assertThat(context.table.group(GROUP).orElseThrow().hasActiveMembers()).isTrue();

    PollPlan reconnected = context.beginPoll(pollRequest(GROUP, MEMBER));
    // A disconnect of the old connection must be ignored.
    context.applyNow(context.coordinator.onDisconnect(plan, 5_000, context.nowMs));
    context.nowMs += 5_001;
    context.applyNow(context.tick());
    assertThat(context.table.group(GROUP).orElseThrow().hasActiveMembers()).isTrue();

    context.applyNow(context.coordinator.onDisconnect(reconnected, 5_000, context.nowMs));
    context.nowMs += 5_001;
    context.applyNow(context.tick());
    assertThat(context.table.group(GROUP).orElseThrow().hasActiveMembers()).isFalse();
  }

  /** The session timeout runs from the disconnect, not from the deadline of the poll. */
  @Test
  void disconnectedLongPollDoesNotExtendSession() {
    var longPoll =
        new GroupRequest.Poll(
            GROUP,
            MEMBER,
            List.of(),
            Optional.of(HttpGroupTestContext.subscription("liked")),
            Optional.empty(),
            1_000,
            Optional.empty(),
            60_000,
            MemberClient.UNKNOWN);
    PollPlan plan = context.beginPoll(longPoll);
    context.applyNow(
        context.coordinator.onDisconnect(plan, Long.MAX_VALUE / 2, context.nowMs + 1_000));

    context.nowMs += 46_001;
    context.applyNow(context.tick());

    assertThat(context.table.group(GROUP).orElseThrow().hasActiveMembers()).isFalse();
  }

  /** No consumer can join such a group. */
  @Test
  void removesImplicitGroupWithoutConsumer() {
    var reset =
        new GroupRequest.Reset(
            GROUP, new TreeMap<>(Map.of(p0, new GroupRequest.OffsetToCommit("liked", 10, ""))));
    context.applyNow(context.coordinator.reset(reset, context, context.nowMs));

    context.applyNow(context.tick());

    assertThat(context.table.group(GROUP)).isEmpty();
  }

  @Test
  void doesNotCommitUnvalidatedPositionOfLeaderlessPartition() {
    context.poll(manualCommit(pollRequest(GROUP, MEMBER, "liked")), 3);
    context.setLeaderless(p0);
    Cursor forged =
        new Cursor(
            MEMBER,
            groupCreatedAtMs(),
            new TreeMap<>(Map.of(p0, new Cursor.CursorPosition(1, 5_000, -1))));
    context.beginPoll(withCursor(pollRequest(GROUP, MEMBER), forged));
    context.nowMs += 1_000;
    context.beginPoll(withCursor(pollRequest(GROUP, MEMBER), forged));

    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(-1);
    var commit = new GroupRequest.CommitPosition(GROUP, MEMBER);
    assertThat(
            context.assertDenied(
                context.coordinator.commit(commit, context, context, context.nowMs)))
        .isEqualTo(new GroupError.NoLeader(p0));
  }

  @Test
  void pollingAnotherTopicChangesSubscriptionAndKeepsOffsets() {
    context.withTopic("seen", 1);
    context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    commitOffset(p0, 3);

    PollPlan plan = context.beginPoll(pollRequest(GROUP, MEMBER, "seen"));
    assertThat(plan.membership().assigned().keySet()).containsExactly(context.partition("seen", 0));

    assertThat(context.beginPoll(pollRequest(GROUP, MEMBER, "liked")).positions())
        .containsEntry(p0, 3L);

    // Changing the subscription commits immediately, before the auto-commit interval has elapsed.
    context.poll(pollRequest(GROUP, MEMBER, "liked"), 2);
    context.beginPoll(context.nextPoll(GROUP, MEMBER, "seen"));
    assertThat(context.beginPoll(pollRequest(GROUP, MEMBER, "liked")).positions())
        .containsEntry(p0, 5L);
  }

  @Test
  void resetRequiresInactiveGroupAndOverridesCursor() {
    Delivered first = context.poll(pollRequest(GROUP, MEMBER, "liked"), 30);
    commitOffset(p0, 30);
    var reset =
        new GroupRequest.Reset(
            GROUP, new TreeMap<>(Map.of(p0, new GroupRequest.OffsetToCommit("liked", 10, ""))));
    assertThat(context.assertDenied(context.coordinator.reset(reset, context, context.nowMs)))
        .isEqualTo(new GroupError.GroupActive());
    context.nowMs += 60_000;
    context.applyNow(context.tick());

    context.applyNow(context.coordinator.reset(reset, context, context.nowMs));

    PollPlan plan = context.beginPoll(withCursor(pollRequest(GROUP, MEMBER), first.cursor()));
    assertThat(plan.positions()).containsEntry(p0, 10L).containsEntry(p1, 30L);
  }

  @Test
  void sessionExpiryInvalidatesPendingPoll() {
    PollPlan plan = context.beginPoll(pollRequest(GROUP, MEMBER, "liked"));
    context.nowMs += 50_000;
    context.applyNow(context.tick());

    assertThat(context.coordinator.pollStatus(plan)).isEqualTo(PollStatus.REASSIGNED);
    assertThat(context.coordinator.pollStatus(context.beginPoll(pollRequest(GROUP, MEMBER))))
        .isEqualTo(PollStatus.CURRENT);
  }

  @Test
  void seekMovesPositionAndEndsPendingPoll() {
    context.poll(pollRequest(GROUP, MEMBER, "liked"), 30);
    PollPlan plan = context.beginPoll(pollRequest(GROUP, MEMBER));

    Cursor cursor = seek(p0, 4);

    assertThat(context.coordinator.pollStatus(plan)).isEqualTo(PollStatus.REPOSITIONED);
    assertThat(context.beginPoll(pollRequest(GROUP, MEMBER)).positions())
        .containsOnly(Map.entry(p0, 4L));
    context.failOver();
    assertThat(context.beginPoll(withCursor(pollRequest(GROUP, MEMBER), cursor)).positions())
        .containsOnly(Map.entry(p0, 4L));
  }

  @Test
  void pollWithoutCursorNeitherSkipsNorCommitsEarlierResponses() {
    Delivered lost = context.poll(pollRequest(GROUP, MEMBER, "liked"), 3);
    context.nowMs += 1_000;

    Delivered repeated = context.poll(pollRequest(GROUP, MEMBER), 3);

    assertThat(repeated.cursor()).isEqualTo(lost.cursor());
    assertThat(context.committedOffset(GROUP, p0)).isEqualTo(-1);
  }

  @Test
  void pollWithoutCursorStartsAtTheLastCommitOrSeek() {
    Seeds.tryEach(
        4,
        seed -> {
          var random = new Random(seed);
          String group = "g" + seed;
          context.poll(manualCommit(pollRequest(group, MEMBER, "liked")), 0);
          long committed = 0;
          long start = 0;
          for (int step = 0; step < 100; step++) {
            Cursor cursor = context.poll(manualCommit(pollRequest(group, MEMBER)), 3).cursor();
            assertThat(cursor.positions().get(p0).nextOffset()).isEqualTo(start + 3);
            switch (random.nextInt(5)) {
              case 0 -> {
                start = random.nextInt(100);
                var seek = new GroupRequest.Seek(group, MEMBER, new TreeMap<>(Map.of(p0, start)));
                context.applyNow(context.coordinator.seek(seek, context, context.nowMs));
              }
              case 1 -> {
                start += 3;
                committed = Math.max(committed, start);
                var commit = new GroupRequest.CommitPosition(group, MEMBER);
                context.applyNow(
                    context.coordinator.commit(commit, context, context, context.nowMs));
              }
              case 2 -> {
                start += 3;
                committed = Math.max(committed, start);
                var commit = new GroupRequest.CommitCursor(group, MEMBER, cursor);
                context.applyNow(
                    context.coordinator.commit(commit, context, context, context.nowMs));
              }
              case 3 -> {
                start = random.nextInt(100);
                committed = start;
                var offsets =
                    new TreeMap<>(Map.of(p0, new GroupRequest.OffsetToCommit("liked", start, "")));
                var commit = new GroupRequest.CommitOffsets(group, MEMBER, offsets);
                context.applyNow(context.coordinator.commit(commit, context, context.nowMs));
              }
              default -> {
                // The response is lost.
              }
            }
            assertThat(Math.max(0, context.committedOffset(group, p0))).isEqualTo(committed);
          }
        });
  }

  @Test
  void rejectsPollOfGroupWithDifferentProtocol() throws Exception {
    var header =
        new GroupHeader(GroupHeader.CONSUMER, 3, 1, 0, new TreeMap<>(), "", Owner.ANONYMOUS);
    var subscription = new Subscription(List.of("liked"), StartFrom.LATEST, 45_000, true);
    var member = new Member("m", GroupHeader.CONSUMER, subscription, true, 1, new TreeMap<>(), "");
    for (GroupRecord record :
        List.of(
            new GroupRecord.GroupSet(GROUP, header), new GroupRecord.MemberSet(GROUP, member))) {
      context.table.apply(
          List.of(
              new GroupTable.KeyValue(
                  GroupRecordJson.key(record), GroupRecordJson.value(record).orElseThrow())));
    }

    assertThat(
            context.assertDenied(
                context.coordinator.poll(
                    pollRequest(GROUP, MEMBER, "liked"), context, context, context.nowMs)))
        .isEqualTo(new GroupError.ProtocolMismatch(GroupHeader.CONSUMER));
  }

  private void commitOffset(TopicPartition partition, long offset) {
    var offsets =
        new TreeMap<>(Map.of(partition, new GroupRequest.OffsetToCommit("liked", offset, "")));
    context.applyNow(
        context.coordinator.commit(
            new GroupRequest.CommitOffsets(GROUP, MEMBER, offsets), context, context.nowMs));
  }

  private Cursor seek(TopicPartition partition, long offset) {
    var seek = new GroupRequest.Seek(GROUP, MEMBER, new TreeMap<>(Map.of(partition, offset)));
    return context.applyNow(context.coordinator.seek(seek, context, context.nowMs));
  }

  private long groupCreatedAtMs() {
    return context.table.group(GROUP).orElseThrow().header().orElseThrow().createdAtMs();
  }

  private static GroupRequest.Poll pollFromLatest(String id) {
    var latest = new Subscription(List.of("liked"), StartFrom.LATEST, 45_000, true);
    return new GroupRequest.Poll(
        "consumer-" + id,
        id,
        List.of(),
        Optional.of(latest),
        Optional.empty(),
        1_000,
        Optional.empty(),
        0,
        MemberClient.UNKNOWN);
  }
}
