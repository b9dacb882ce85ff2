package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.ConsumerDescription.Phase;
import io.ottla.state.group.ConsumerRequest.ResolvedPattern;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.LeaveResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests partition revocation and reassignment in the Kafka consumer group protocol (KIP-848). */
class ConsumerGroupsTest {
  private static final TopicPartition T0 = new TopicPartition(KafkaGroupTestContext.TOPIC.id(), 0);
  private static final TopicPartition U0 =
      new TopicPartition(KafkaGroupTestContext.OTHER_TOPIC.id(), 0);

  private final KafkaGroupTestContext context = new KafkaGroupTestContext();

  private ConsumerHeartbeatResult heartbeat(
      String memberId,
      int epoch,
      Optional<List<String>> topics,
      Optional<Set<TopicPartition>> owned) {
    var metadata = new ConsumerMetadata(memberId, "h", Optional.empty(), 600_000, false);
    var request =
        new ConsumerRequest(
            KafkaGroupTestContext.GROUP,
            memberId,
            epoch,
            metadata,
            topics,
            Optional.empty(),
            ResolvedPattern.NONE,
            owned);
    KafkaGroupReply<ConsumerHeartbeatResult> reply =
        context.applyNow(
            context.coordinators.consumer().heartbeat(request, context, ++context.nowMs));
    return ((Ready<ConsumerHeartbeatResult>) reply).value();
  }

  private ConsumerHeartbeatResult join(String memberId, String... topics) {
    return heartbeat(
        memberId, ConsumerRequest.JOIN_EPOCH, Optional.of(List.of(topics)), Optional.of(Set.of()));
  }

  private ConsumerHeartbeatResult heartbeat(String memberId, int epoch) {
    return heartbeat(memberId, epoch, Optional.empty(), Optional.empty());
  }

  private ConsumerHeartbeatResult reportOwned(
      String memberId, int epoch, Set<TopicPartition> owned) {
    return heartbeat(memberId, epoch, Optional.empty(), Optional.of(owned));
  }

  private KafkaGroupReply<?> commit(String memberId, int epoch, TopicPartition partition) {
    return commit(memberId, epoch, partition, 7);
  }

  private KafkaGroupReply<?> commit(
      String memberId, int epoch, TopicPartition partition, long offset) {
    var offsets = new TreeMap<TopicPartition, CommittedOffset>();
    offsets.put(partition, CommittedOffset.of("x", offset, -1, "", 1_000_000));
    var commit =
        new ClassicRequest.Commit(
            KafkaGroupTestContext.GROUP,
            KafkaGroupTestContext.dynamicMember(memberId),
            epoch,
            offsets);
    return context.applyNow(context.coordinators.commit(commit, context, context.nowMs));
  }

  @Test
  void reassignsUnsubscribedTopicOnlyAfterMemberReleasesIt() {
    ConsumerHeartbeatResult first = join("a", "t", "u");
    Set<TopicPartition> allPartitions = first.assigned().orElseThrow();
    assertThat(allPartitions).contains(U0);
    reportOwned("a", first.epoch(), allPartitions);

    ConsumerHeartbeatResult reduced =
        heartbeat("a", first.epoch(), Optional.of(List.of("t")), Optional.empty());
    assertThat(reduced.assigned().orElseThrow()).doesNotContain(U0);
    ConsumerHeartbeatResult second = join("b", "u");
    assertThat(second.assigned().orElseThrow()).isEmpty();
    assertThat(commit("a", reduced.epoch(), U0)).isInstanceOf(Ready.class);

    reportOwned("a", reduced.epoch(), reduced.assigned().orElseThrow());
    assertThat(heartbeat("b", second.epoch()).assigned()).contains(Set.of(U0));
    assertThat(commit("a", reduced.epoch(), U0))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.STALE_EPOCH));
  }

  @Test
  void groupIsStableOnlyOnceEachMemberHasBeenSentItsFinalAssignment() {
    ConsumerHeartbeatResult first = join("a", "t");
    assertThat(phase()).isEqualTo(Phase.STABLE);

    ConsumerHeartbeatResult second = join("b", "t");
    assertThat(phase()).isEqualTo(Phase.RECONCILING);
    ConsumerHeartbeatResult reduced = heartbeat("a", first.epoch());
    assertThat(phase()).isEqualTo(Phase.RECONCILING);
    reportOwned("a", reduced.epoch(), reduced.assigned().orElseThrow());
    assertThat(phase()).isEqualTo(Phase.RECONCILING);
    heartbeat("b", second.epoch());
    assertThat(phase()).isEqualTo(Phase.STABLE);

    context.setTopics(new TopicLayout(KafkaGroupTestContext.TOPIC.id(), "t", 6));
    assertThat(phase()).isEqualTo(Phase.ASSIGNING);
    heartbeat("a", reduced.epoch());
    assertThat(phase()).isEqualTo(Phase.RECONCILING);

    heartbeat("a", ConsumerRequest.LEAVE_EPOCH);
    heartbeat("b", ConsumerRequest.LEAVE_EPOCH);
    assertThat(phase()).isEqualTo(Phase.EMPTY);
  }

  @Test
  void rejectsCommitWithAnEpochThatWasNeverIssued() {
    ConsumerHeartbeatResult first = join("a", "t");

    assertThat(commit("a", first.epoch() + 1, T0))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.STALE_EPOCH));
  }

  @Test
  void staticMemberThatHasLeftMustRejoinBeforeItContinues() {
    staticHeartbeat(ConsumerRequest.JOIN_EPOCH);
    int epoch = context.table.group(KafkaGroupTestContext.GROUP).orElseThrow().generation();
    staticHeartbeat(ConsumerRequest.STATIC_LEAVE_EPOCH);

    assertThat(phase()).isEqualTo(Phase.RECONCILING);
    assertThat(commit("a", epoch, T0))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.STALE_EPOCH));
    assertThat(staticHeartbeat(epoch))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.FENCED_EPOCH));
    staticHeartbeat(ConsumerRequest.JOIN_EPOCH);
    assertThat(commit("a", epoch, T0)).isInstanceOf(Ready.class);
  }

  @Test
  void anAdministratorRemovesAStaticMemberAndItsPartitionsMove() {
    staticHeartbeat(ConsumerRequest.JOIN_EPOCH);
    ConsumerHeartbeatResult second = join("b", "t");
    var leave =
        new ClassicRequest.Leave(
            KafkaGroupTestContext.GROUP,
            List.of(
                new RequestingMember("other", Optional.of("instance")),
                new RequestingMember("", Optional.of("instance")),
                new RequestingMember("a", Optional.empty())));

    KafkaGroupReply<LeaveResult> reply =
        context.applyNow(context.coordinators.leave(leave, context, context.nowMs));

    assertThat(((Ready<LeaveResult>) reply).value().results())
        .containsExactly(
            Optional.of(KafkaGroupError.FENCED_INSTANCE),
            Optional.empty(),
            Optional.of(KafkaGroupError.UNKNOWN_MEMBER));
    assertThat(heartbeat("b", second.epoch()).assigned().orElseThrow()).hasSize(4);
  }

  private KafkaGroupReply<?> staticHeartbeat(int epoch) {
    var request =
        new ConsumerRequest(
            KafkaGroupTestContext.GROUP,
            "a",
            epoch,
            new ConsumerMetadata("a", "h", Optional.of("instance"), 600_000, false),
            Optional.of(List.of("t")),
            Optional.empty(),
            ResolvedPattern.NONE,
            Optional.of(Set.of()));
    return context.applyNow(
        context.coordinators.consumer().heartbeat(request, context, context.nowMs));
  }

  private Phase phase() {
    String group = KafkaGroupTestContext.GROUP;
    var decision = context.coordinators.consumer().describe(List.of(group), context);
    return context.applyNow(decision).get(group).phase();
  }

  @Test
  void staleOwnedPartitionsDoNotReleaseUnacknowledgedAssignment() {
    ConsumerHeartbeatResult first = join("a", "u");
    assertThat(first.assigned()).contains(Set.of(U0));
    // The member unsubscribes from the topic before it has acknowledged the assignment.
    ConsumerHeartbeatResult reduced =
        heartbeat("a", first.epoch(), Optional.of(List.of("t")), Optional.empty());
    ConsumerHeartbeatResult second = join("b", "u");

    heartbeat("a", reduced.epoch());
    assertThat(heartbeat("b", second.epoch()).assigned()).isEmpty();

    reportOwned("a", reduced.epoch(), Set.of(U0));
    assertThat(heartbeat("b", second.epoch()).assigned()).isEmpty();
    reportOwned("a", reduced.epoch(), reduced.assigned().orElseThrow());
    assertThat(heartbeat("b", second.epoch()).assigned()).contains(Set.of(U0));
  }

  @Test
  void rejectsCommitWithEpochOfEarlierOwnership() {
    ConsumerHeartbeatResult first = join("a", "t");
    Set<TopicPartition> allPartitions = first.assigned().orElseThrow();
    reportOwned("a", first.epoch(), allPartitions);
    ConsumerHeartbeatResult second = join("b", "t");
    ConsumerHeartbeatResult reduced = heartbeat("a", first.epoch());
    Set<TopicPartition> retained = reduced.assigned().orElseThrow();
    reportOwned("a", reduced.epoch(), retained);
    Set<TopicPartition> moved = heartbeat("b", second.epoch()).assigned().orElseThrow();
    assertThat(moved).isNotEmpty();
    heartbeat("b", ConsumerRequest.LEAVE_EPOCH);

    ConsumerHeartbeatResult regained = heartbeat("a", reduced.epoch());
    assertThat(regained.assigned()).contains(allPartitions);
    TopicPartition regainedPartition = moved.iterator().next();
    assertThat(commit("a", regained.epoch(), regainedPartition, 120)).isInstanceOf(Ready.class);
    assertThat(List.of(first.epoch(), reduced.epoch()))
        .map(epoch -> (Object) commit("a", epoch, regainedPartition, 50))
        .containsOnly(KafkaGroupReply.rejected(KafkaGroupError.STALE_EPOCH));
    assertThat(context.committedOffset(regainedPartition.partition())).isEqualTo(120);
    assertThat(commit("a", regained.epoch(), retained.contains(T0) ? T0 : regainedPartition))
        .isInstanceOf(Ready.class);
  }

  @Test
  void newCoordinatorWaitsForReleaseOfUnacknowledgedAssignment() {
    ConsumerHeartbeatResult first = join("a", "t");
    Set<TopicPartition> allPartitions = first.assigned().orElseThrow();
    // Before the member acknowledges the assignment, another one joins and the coordinator fails
    // over.
    ConsumerHeartbeatResult second = join("b", "t");
    context.failOver();
    ConsumerHeartbeatResult reduced = reportOwned("a", first.epoch(), Set.of());

    heartbeat("a", reduced.epoch());
    assertThat(reportOwned("b", second.epoch(), Set.of()).assigned()).contains(Set.of());

    reportOwned("a", reduced.epoch(), allPartitions);
    reportOwned("a", reduced.epoch(), reduced.assigned().orElseThrow());
    assertThat(heartbeat("b", second.epoch()).assigned().orElseThrow()).hasSize(2);
  }

  @Test
  void newCoordinatorAcceptsAlreadyCompletedRevocation() {
    ConsumerHeartbeatResult first = join("a", "t");
    reportOwned("a", first.epoch(), first.assigned().orElseThrow());
    ConsumerHeartbeatResult second = join("b", "t");
    ConsumerHeartbeatResult reduced = heartbeat("a", first.epoch());
    context.failOver();

    reportOwned("a", reduced.epoch(), reduced.assigned().orElseThrow());
    heartbeat("a", reduced.epoch());

    assertThat(reportOwned("b", second.epoch(), Set.of()).assigned().orElseThrow()).hasSize(2);
  }

  /** Sends a heartbeat with all fields set, as a client does after an error or a lost response. */
  private ConsumerHeartbeatResult fullHeartbeat(
      String memberId, int epoch, Set<TopicPartition> owned) {
    return heartbeat(memberId, epoch, Optional.of(List.of("t")), Optional.of(owned));
  }

  @Test
  void fullHeartbeatDoesNotReleaseUnacknowledgedAssignment() {
    ConsumerHeartbeatResult first = join("a", "t");
    ConsumerHeartbeatResult second = join("b", "t");
    heartbeat("a", first.epoch()); // The response is lost.

    ConsumerHeartbeatResult reduced = fullHeartbeat("a", first.epoch(), Set.of());
    heartbeat("a", reduced.epoch());
    assertThat(heartbeat("b", second.epoch()).assigned()).isEmpty();

    reportOwned("a", reduced.epoch(), reduced.assigned().orElseThrow());
    assertThat(heartbeat("b", second.epoch()).assigned().orElseThrow()).hasSize(2);
  }

  @Test
  void reassignsPartitionsWhoseAssignmentResponseWasLost() {
    ConsumerHeartbeatResult first = join("a", "t");
    join("b", "t");
    ConsumerHeartbeatResult reduced = heartbeat("a", first.epoch());
    Set<TopicPartition> retained = reduced.assigned().orElseThrow();
    reportOwned("a", reduced.epoch(), retained);
    heartbeat("b", ConsumerRequest.LEAVE_EPOCH);
    heartbeat("a", reduced.epoch()); // The response that assigns all partitions is lost.
    ConsumerHeartbeatResult third = join("c", "t");

    // The assignment equals what the member already owns, so it will not acknowledge it again.
    ConsumerHeartbeatResult unchanged = fullHeartbeat("a", reduced.epoch(), retained);
    assertThat(unchanged.assigned()).contains(retained);
    heartbeat("a", unchanged.epoch());

    assertThat(heartbeat("c", third.epoch()).assigned().orElse(Set.of())).hasSize(2);
  }

  private KafkaGroupReply<ConsumerHeartbeatResult> heartbeat(
      int epoch, Optional<String> pattern, ResolvedPattern resolvedPattern) {
    var metadata = new ConsumerMetadata("a", "h", Optional.empty(), 600_000, false);
    Optional<List<String>> topicNames = Optional.of(List.of("t")).filter(_ -> epoch == 0);
    var request =
        new ConsumerRequest(
            KafkaGroupTestContext.GROUP,
            "a",
            epoch,
            metadata,
            topicNames,
            pattern,
            resolvedPattern,
            Optional.of(Set.of()));
    return context.applyNow(
        context.coordinators.consumer().heartbeat(request, context, ++context.nowMs));
  }

  private List<String> subscribedTopics() {
    Group group = context.table.group(KafkaGroupTestContext.GROUP).orElseThrow();
    return group.member("a").orElseThrow().subscription().topics();
  }

  @Test
  void keepsExplicitTopicsWhenPatternMatchesChange() {
    heartbeat(
        ConsumerRequest.JOIN_EPOCH,
        Optional.of(".*"),
        new ResolvedPattern(".*", List.of("t", "u")));
    assertThat(subscribedTopics()).containsExactly("t", "u");
    context.failOver();

    assertThat(heartbeat(1, Optional.empty(), ResolvedPattern.NONE))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.FULL_HEARTBEAT_REQUIRED));
    heartbeat(1, Optional.empty(), new ResolvedPattern(".*", List.of("v")));
    assertThat(subscribedTopics()).containsExactly("t", "v");

    heartbeat(1, Optional.of(""), ResolvedPattern.NONE);
    assertThat(subscribedTopics()).containsExactly("t");
  }

  @Test
  void heartbeatRejectedWithStateUnknownStillExtendsSession() {
    ConsumerHeartbeatResult first = join("a", "t");
    context.rejectPending();
    context.nowMs += ConsumerCoordinator.SESSION_TIMEOUT_MS - 1_000;
    var metadata = new ConsumerMetadata("a", "h", Optional.empty(), 600_000, false);
    var request =
        new ConsumerRequest(
            KafkaGroupTestContext.GROUP,
            "a",
            first.epoch(),
            metadata,
            Optional.empty(),
            Optional.empty(),
            ResolvedPattern.NONE,
            Optional.empty());
    assertThat(
            context.applyNow(
                context.coordinators.consumer().heartbeat(request, context, context.nowMs)))
        .isEqualTo(KafkaGroupReply.rejected(KafkaGroupError.FULL_HEARTBEAT_REQUIRED));

    context.nowMs += 2_000;
    context.tick();
    context.apply(context.pendingCount());

    assertThat(context.table.group(KafkaGroupTestContext.GROUP).orElseThrow().members())
        .containsKey("a");
  }
}
