package io.ottla.state.group;

import static io.ottla.state.group.ClassicWorld.GROUP;
import static io.ottla.state.group.ClassicWorld.caller;
import static io.ottla.state.group.ClassicWorld.committing;
import static io.ottla.state.group.ClassicWorld.syncing;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.classic.ClassicGroupError;
import io.ottla.state.group.classic.ClassicReply;
import io.ottla.state.group.classic.ClassicReply.Acknowledged;
import io.ottla.state.group.classic.ClassicReply.Joined;
import io.ottla.state.group.classic.ClassicReply.Left;
import io.ottla.state.group.classic.ClassicReply.Ready;
import io.ottla.state.group.classic.ClassicReply.Refused;
import io.ottla.state.group.classic.ClassicReply.Synced;
import io.ottla.state.group.classic.ClassicReply.Ticket;
import io.ottla.state.group.classic.ClassicReply.Waiting;
import io.ottla.state.group.classic.ClassicRequest.Heartbeat;
import io.ottla.state.group.classic.ClassicRequest.Join;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Leave;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.MemberClient;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The rules of Kafka's classic protocol, one by one. */
class ClassicGroupsTest {
  private static final Optional<String> DYNAMIC = Optional.empty();

  private final ClassicWorld world = new ClassicWorld();

  @Test
  void theFirstMemberWaitsForCompanyAndAllJoinTogether() {
    Ticket first = waiting(join("", Optional.of("a")));
    world.nowMs += 400;
    Ticket second = waiting(join("", Optional.of("b")));

    world.nowMs += 499;
    assertThat(joined(first)).isInstanceOf(Waiting.class);
    world.nowMs += 1;
    Joined leader = ready(joined(first));
    Joined follower = ready(joined(second));

    assertThat(leader.members()).hasSize(2);
    assertThat(follower.members()).isEmpty();
    assertThat(follower.leader()).isEqualTo(leader.memberId());
    assertThat(leader.generation()).isEqualTo(1).isEqualTo(follower.generation());
  }

  @Test
  void aNewClientLearnsItsIdFirstIfItCan() {
    Join request = world.joining("", DYNAMIC, "range");

    assertThat(refusal(world.now(classic().join(request, world, world.nowMs))))
        .isEqualTo(ClassicGroupError.MEMBER_ID_REQUIRED);
    assertThat(join(request.newMemberId(), DYNAMIC)).isInstanceOf(Waiting.class);
    assertThat(refusal(join("somebody", DYNAMIC))).isEqualTo(ClassicGroupError.UNKNOWN_MEMBER);
  }

  @Test
  void followersWaitForTheLeadersAssignment() {
    Joined a = alone("a");
    Ticket ofB = waiting(join("", Optional.of("b")));
    assertThat(heartbeat(a, "a")).isEqualTo(Optional.of(ClassicGroupError.REBALANCING));
    Joined leader = ready(join(a.memberId(), Optional.of("a")));
    Joined b = ready(joined(ofB));

    Ticket waits = waiting(sync(b, "b"));
    assertThat(heartbeat(b, "b")).isEmpty();
    Synced ofLeader = ready(sync(leader, "a"));

    Synced ofFollower = ready(world.now(classic().synced(waits, world, world.nowMs)));
    assertThat(ClassicWorld.partitions(ofLeader.assignment())).hasSize(2);
    assertThat(ClassicWorld.partitions(ofFollower.assignment())).hasSize(2);
  }

  @Test
  void aStaticMemberComesBackWithoutARebalanceAndItsFormerSelfIsFenced() {
    Joined before = alone("a");

    Joined after = ready(join("", Optional.of("a")));

    assertThat(after.generation()).isEqualTo(before.generation());
    assertThat(after.isUnchanged()).isTrue();
    assertThat(ClassicWorld.partitions(this.<Synced>ready(sync(after, "a")).assignment()))
        .hasSize(4);
    assertThat(heartbeat(before, "a")).isEqualTo(Optional.of(ClassicGroupError.FENCED_INSTANCE));
    assertThat(heartbeat(after, "a")).isEmpty();
  }

  @Test
  void aSilentMembersPartitionsGoToTheOthers() {
    Joined a = alone("a");
    Ticket ofB = waiting(join("", Optional.of("b")));
    world.nowMs += 6_001;

    Joined b = ready(joined(ofB));

    assertThat(b.members()).hasSize(1);
    assertThat(heartbeat(a, "a")).isEqualTo(Optional.of(ClassicGroupError.UNKNOWN_MEMBER));
  }

  @Test
  void aMemberThatNeverAsksForItsAssignmentIsOut() {
    alone("a");
    Ticket ofB = waiting(join("", Optional.of("b")));
    Joined again = ready(join(world.lastMember(), Optional.of("a")));
    Joined b = ready(joined(ofB));
    ready(sync(again, "a"));
    for (int i = 0; i < 5; i++) {
      world.nowMs += 2_000;
      heartbeat(again, "a");
      heartbeat(b, "b");
    }

    assertThat(heartbeat(b, "b")).isEqualTo(Optional.of(ClassicGroupError.UNKNOWN_MEMBER));
    assertThat(heartbeat(again, "a")).isEqualTo(Optional.of(ClassicGroupError.REBALANCING));
  }

  @Test
  void aNewCoordinatorGoesOnWithTheGenerationAndNeverGivesItOutAgain() {
    Joined a = alone("a");
    world.failOver();
    assertThat(heartbeat(a, "a")).isEmpty();

    Ticket ofB = waiting(join("", Optional.of("b")));
    Joined second = ready(join(a.memberId(), Optional.of("a")));
    world.failOver(); // before the leader has shared out the partitions

    assertThat(refusal(sync(second, "a"))).isEqualTo(ClassicGroupError.REBALANCING);
    Joined third = ready(join(a.memberId(), Optional.of("a")));
    assertThat(third.generation()).isGreaterThan(second.generation());
    assertThat(refusal(joined(ofB))).isEqualTo(ClassicGroupError.UNKNOWN_MEMBER);
  }

  @Test
  void aGroupThatItsConsumersHaveLeftIsStillOneOfConsumers() {
    leave(alone("a"), "a");
    world.failOver();

    assertThat(world.now(classic().describe(GROUP, world.nowMs)).protocolType())
        .isEqualTo("consumer");
  }

  @Test
  void commitsOfFormerGenerationsAndStrangersAreRefused() {
    Joined a = alone("a");
    assertThat(commit(new RequestingMember(a.memberId(), Optional.of("a")), a.generation(), 7))
        .isEmpty();

    assertThat(commit(new RequestingMember(a.memberId(), Optional.of("a")), a.generation() - 1, 3))
        .contains(ClassicGroupError.OTHER_GENERATION);
    assertThat(commit(caller("b"), a.generation(), 3)).contains(ClassicGroupError.UNKNOWN_MEMBER);
    assertThat(commit(caller(""), -1, 3)).contains(ClassicGroupError.UNKNOWN_MEMBER);
    assertThat(world.committed(0)).isEqualTo(7);

    leave(a, "a");
    assertThat(commit(caller(""), -1, 3)).isEmpty();
    assertThat(world.committed(0)).isEqualTo(3);
  }

  @Test
  void aGroupFollowsOneProtocolAtATimeAndKeepsItsCommits() {
    Joined a = alone("a");
    commit(new RequestingMember(a.memberId(), Optional.of("a")), a.generation(), 7);
    GroupRequest.Join byHttp =
        new GroupRequest.Join(GROUP, "7", World.to("t"), MemberClient.UNKNOWN);

    assertThat(world.denied(own().join(byHttp, world, world.nowMs)))
        .isEqualTo(new GroupError.OtherProtocol("classic"));
    assertThat(world.denied(own().delete(new GroupRequest.Delete(GROUP))))
        .isEqualTo(new GroupError.GroupActive());
    leave(a, "a");
    int generation = generation();
    world.now(own().join(byHttp, world, world.nowMs));

    assertThat(generation()).isGreaterThan(generation);
    assertThat(world.committed(0)).isEqualTo(7);
    assertThat(refusal(join("", Optional.of("a"))))
        .isEqualTo(ClassicGroupError.INCONSISTENT_PROTOCOL);
    world.now(own().leave(new GroupRequest.Leave(GROUP, "7"), world));
    generation = generation();
    assertThat(alone("a").generation()).isGreaterThan(generation);
    assertThat(world.committed(0)).isEqualTo(7);
  }

  @Test
  void aMemberThatIsAboutToJoinKeepsOtherProtocolsOut() {
    waiting(join("", Optional.of("a")));

    assertThat(
            world.denied(
                own()
                    .join(
                        new GroupRequest.Join(GROUP, "7", World.to("t"), MemberClient.UNKNOWN),
                        world,
                        world.nowMs)))
        .isEqualTo(new GroupError.OtherProtocol("classic"));
  }

  @Test
  void membersNeedAProtocolInCommon() {
    alone("a");

    Join other = world.joining("", Optional.of("b"), "sticky");
    assertThat(refusal(world.now(classic().join(other, world, world.nowMs))))
        .isEqualTo(ClassicGroupError.INCONSISTENT_PROTOCOL);
  }

  @Test
  void sessionsAndGroupsHaveLimits() {
    Join request = world.joining("", Optional.of("a"), "range");
    JoiningClient hasty = new JoiningClient("c", "h", 5_999, 10_000);
    Join tooShort =
        new Join(GROUP, request.caller(), "m", false, hasty, "consumer", request.protocols());
    assertThat(refusal(world.now(classic().join(tooShort, world, world.nowMs))))
        .isEqualTo(ClassicGroupError.BAD_SESSION_TIMEOUT);

    for (int i = 0; i < 1_000; i++) {
      waiting(join("", Optional.of("a" + i)));
    }
    assertThat(refusal(join("", Optional.of("b")))).isEqualTo(ClassicGroupError.GROUP_FULL);
  }

  @Test
  void anEmptyGroupIsForgottenSoonButItsCommitsStayForAWeek() {
    leave(alone("a"), "a");
    world.nowMs += 9 * 60_000;
    tick();
    assertThat(world.table.group(GROUP)).isPresent();
    world.nowMs += 2 * 60_000;
    tick();
    assertThat(world.table.group(GROUP)).isEmpty();

    commit(caller(""), -1, 5);
    world.nowMs += 6L * 24 * 3600 * 1000;
    tick();
    tick();
    assertThat(world.committed(0)).isEqualTo(5);
  }

  private void tick() {
    world.nowMs += 31_000;
    world.tick();
    world.apply(world.pending());
  }

  private io.ottla.state.group.classic.ClassicCoordinator classic() {
    return world.coordinators.classic();
  }

  private HttpGroupCoordinator own() {
    return world.coordinators.own();
  }

  private int generation() {
    return world
        .table
        .group(GROUP)
        .flatMap(group -> group.header())
        .map(GroupHeader::generation)
        .orElseThrow();
  }

  /** A static member that is the only one, with its partitions. */
  private Joined alone(String instance) {
    Ticket ticket = waiting(join("", Optional.of(instance)));
    world.nowMs += 500;
    Joined place = ready(joined(ticket));
    ready(sync(place, instance));
    return place;
  }

  private ClassicReply<Joined> join(String memberId, Optional<String> instance) {
    Join request = world.joining(memberId, instance, "range");
    return world.now(classic().join(request, world, world.nowMs));
  }

  private ClassicReply<Joined> joined(Ticket ticket) {
    return world.now(classic().joined(ticket, world, world.nowMs));
  }

  private ClassicReply<Synced> sync(Joined place, String instance) {
    return world.now(classic().sync(syncing(place, Optional.of(instance)), world, world.nowMs));
  }

  private Optional<ClassicGroupError> heartbeat(Joined place, String instance) {
    Heartbeat request =
        new Heartbeat(
            GROUP,
            new RequestingMember(place.memberId(), Optional.of(instance)),
            place.generation());
    return refused(world.now(classic().heartbeat(request, world, world.nowMs)));
  }

  private Optional<ClassicGroupError> commit(RequestingMember caller, int generation, long offset) {
    Decision<ClassicReply<Acknowledged>> decision =
        classic().commit(committing(caller, generation, 0, offset), world, world.nowMs);
    return refused(world.now(decision));
  }

  private void leave(Joined place, String instance) {
    Leave request =
        new Leave(GROUP, List.of(new RequestingMember(place.memberId(), Optional.of(instance))));
    Left left = ready(world.now(classic().leave(request, world, world.nowMs)));
    assertThat(left.results()).containsExactly(Optional.empty());
  }

  private static <T> Ticket waiting(ClassicReply<T> reply) {
    assertThat(reply).isInstanceOf(Waiting.class);
    return ((Waiting<T>) reply).ticket();
  }

  private <T> T ready(ClassicReply<T> reply) {
    assertThat(reply).isInstanceOf(Ready.class);
    return ((Ready<T>) reply).value();
  }

  private static <T> ClassicGroupError refusal(ClassicReply<T> reply) {
    return refused(reply).orElseThrow(() -> new AssertionError(reply));
  }

  private static <T> Optional<ClassicGroupError> refused(ClassicReply<T> reply) {
    return reply instanceof Refused<T>(ClassicGroupError refusal)
        ? Optional.of(refusal)
        : Optional.empty();
  }
}
