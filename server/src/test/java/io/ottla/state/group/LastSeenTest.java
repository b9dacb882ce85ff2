package io.ottla.state.group;

import static io.ottla.state.group.KafkaGroupTestContext.GROUP;
import static io.ottla.state.group.KafkaGroupTestContext.syncRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the last-seen timestamp of group members in each group protocol. */
class LastSeenTest {
  private static final LogBounds EMPTY_LOGS = _ -> Optional.of(new LogBounds.Bounds(0, 0));

  private final KafkaGroupTestContext context = new KafkaGroupTestContext();

  private Map<MemberKey, Long> lastSeen(MemberKey... members) {
    return context.applyNow(context.coordinators.lastSeenMs(List.of(members), context.nowMs));
  }

  @Test
  void pendingPollUpdatesLastSeenUntilItCompletes() {
    MemberKey member = new MemberKey("http", "7");
    assertThat(lastSeen(member)).isEmpty();
    PollPlan plan = poll(member, 30_000);
    context.nowMs += 20_000;
    assertThat(lastSeen(member)).containsOnly(Map.entry(member, context.nowMs));
    long respondedMs = context.nowMs;
    context.applyNow(
        context.coordinators.http().completePoll(plan, Map.of(), EMPTY_LOGS, respondedMs));

    context.nowMs += 5_000;

    assertThat(lastSeen(member)).containsOnly(Map.entry(member, respondedMs));
  }

  private PollPlan poll(MemberKey member, long waitMs) {
    List<String> topics = List.of("t");
    var request =
        new GroupRequest.Poll(
            member.group(),
            member.memberId(),
            topics,
            Optional.of(new Subscription(topics, StartFrom.EARLIEST, 45_000, true)),
            Optional.empty(),
            1_000,
            Optional.empty(),
            waitMs,
            MemberClient.UNKNOWN);
    return context.applyNow(
        context.coordinators.http().poll(request, context, EMPTY_LOGS, context.nowMs));
  }

  @Test
  void consumerProtocolHeartbeatUpdatesLastSeen() {
    MemberKey member = new MemberKey(GROUP, "m");
    var metadata = new ConsumerMetadata("app", "/127.0.0.1", Optional.empty(), 60_000, false);
    var request =
        new ConsumerRequest(
            GROUP,
            member.memberId(),
            ConsumerRequest.JOIN_EPOCH,
            metadata,
            Optional.of(List.of("t")),
            Optional.empty(),
            ConsumerRequest.ResolvedPattern.NONE,
            Optional.empty());
    long heartbeatMs = context.nowMs;
    context.applyNow(context.coordinators.consumer().heartbeat(request, context, heartbeatMs));

    context.nowMs += 5_000;

    assertThat(lastSeen(member)).containsOnly(Map.entry(member, heartbeatMs));
  }

  @Test
  void classicPendingJoinAndSyncUpdateLastSeen() {
    var join = context.joinRequest("", Optional.of("a"), "range");
    var waiting =
        (Waiting<JoinResult>) context.applyNow(classic().join(join, context, context.nowMs));
    MemberKey member = new MemberKey(GROUP, join.newMemberId());
    context.nowMs += 3_000;
    assertThat(lastSeen(member)).containsOnly(Map.entry(member, context.nowMs));
    Ticket ticket = waiting.ticket();
    var joinReply =
        (Ready<JoinResult>) context.applyNow(classic().pollJoin(ticket, context, context.nowMs));
    long syncMs = context.nowMs;
    context.applyNow(
        classic().sync(syncRequest(joinReply.value(), Optional.of("a")), context, syncMs));

    context.nowMs += 5_000;

    assertThat(lastSeen(member)).containsOnly(Map.entry(member, syncMs));
  }

  private ClassicCoordinator classic() {
    return context.coordinators.classic();
  }
}
