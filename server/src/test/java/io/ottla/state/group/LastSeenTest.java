package io.ottla.state.group;

import static io.ottla.state.group.ClassicWorld.GROUP;
import static io.ottla.state.group.ClassicWorld.syncing;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.GroupReply.MemberName;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.ClassicReply.Joined;
import io.ottla.state.group.classic.ClassicReply.Ready;
import io.ottla.state.group.classic.ClassicReply.Ticket;
import io.ottla.state.group.classic.ClassicReply.Waiting;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The times of members' last requests, in each protocol. */
class LastSeenTest {
  private static final LogBounds EMPTY_LOGS = _ -> Optional.of(new LogBounds.Bounds(0, 0));

  private final ClassicWorld world = new ClassicWorld();

  private Map<MemberName, Long> seen(MemberName... members) {
    return world.now(world.coordinators.lastSeenMs(List.of(members), world.nowMs));
  }

  @Test
  void aPollCountsUntilItIsAnswered() {
    MemberName member = new MemberName("http", "7");
    assertThat(seen(member)).isEmpty();
    PollPlan plan = poll(member, 30_000);
    world.nowMs += 20_000;
    assertThat(seen(member)).containsOnly(Map.entry(member, world.nowMs));
    long answeredMs = world.nowMs;
    world.now(world.coordinators.own().delivered(plan, Map.of(), EMPTY_LOGS, answeredMs));

    world.nowMs += 5_000;

    assertThat(seen(member)).containsOnly(Map.entry(member, answeredMs));
  }

  private PollPlan poll(MemberName member, long waitMs) {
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
    return world.now(world.coordinators.own().poll(request, world, EMPTY_LOGS, world.nowMs));
  }

  @Test
  void aHeartbeatCountsInKafkasConsumerProtocol() {
    MemberName member = new MemberName(GROUP, "m");
    var metadata = new ConsumerMetadata("app", "/127.0.0.1", Optional.empty(), 60_000, false);
    var request =
        new ConsumerRequest(
            GROUP,
            member.memberId(),
            ConsumerRequest.JOINS,
            metadata,
            Optional.of(List.of("t")),
            Optional.empty());
    long seenMs = world.nowMs;
    world.now(world.coordinators.consumer().heartbeat(request, world, seenMs));

    world.nowMs += 5_000;

    assertThat(seen(member)).containsOnly(Map.entry(member, seenMs));
  }

  @Test
  void aClassicMemberIsSeenWhileItWaitsAndWhenItAsks() {
    var join = world.joining("", Optional.of("a"), "range");
    var waiting = (Waiting<Joined>) world.now(classic().join(join, world, world.nowMs));
    MemberName member = new MemberName(GROUP, join.newMemberId());
    world.nowMs += 3_000;
    assertThat(seen(member)).containsOnly(Map.entry(member, world.nowMs));
    Ticket ticket = waiting.ticket();
    var place = (Ready<Joined>) world.now(classic().joined(ticket, world, world.nowMs));
    long askedMs = world.nowMs;
    world.now(classic().sync(syncing(place.value(), Optional.of("a")), world, askedMs));

    world.nowMs += 5_000;

    assertThat(seen(member)).containsOnly(Map.entry(member, askedMs));
  }

  private ClassicCoordinator classic() {
    return world.coordinators.classic();
  }
}
