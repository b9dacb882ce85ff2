package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.ConsumerRequest.Matches;
import io.ottla.state.group.classic.ClassicGroupError;
import io.ottla.state.group.classic.ClassicReply;
import io.ottla.state.group.classic.ClassicReply.Ready;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** How partitions change hands in a group of Kafka's consumer protocol. */
class ConsumerGroupsTest {
  private static final TopicPartition T0 = new TopicPartition(ClassicWorld.TOPIC.id(), 0);
  private static final TopicPartition U0 = new TopicPartition(ClassicWorld.OTHER.id(), 0);

  private final ClassicWorld world = new ClassicWorld();

  private ConsumerHeartbeatResult beat(
      String member,
      int epoch,
      Optional<List<String>> topics,
      Optional<Set<TopicPartition>> owned) {
    var metadata = new ConsumerMetadata(member, "h", Optional.empty(), 600_000, false);
    var request = new ConsumerRequest(ClassicWorld.GROUP, member, epoch, metadata, topics, owned);
    ClassicReply<ConsumerHeartbeatResult> reply =
        world.now(world.coordinators.consumer().heartbeat(request, world, ++world.nowMs));
    return ((Ready<ConsumerHeartbeatResult>) reply).value();
  }

  private ConsumerHeartbeatResult joins(String member, String... topics) {
    return beat(member, ConsumerRequest.JOINS, Optional.of(List.of(topics)), Optional.of(Set.of()));
  }

  private ConsumerHeartbeatResult beat(String member, int epoch) {
    return beat(member, epoch, Optional.empty(), Optional.empty());
  }

  private ConsumerHeartbeatResult owns(String member, int epoch, Set<TopicPartition> owned) {
    return beat(member, epoch, Optional.empty(), Optional.of(owned));
  }

  private ClassicReply<?> commit(String member, int epoch, TopicPartition partition) {
    return commit(member, epoch, partition, 7);
  }

  private ClassicReply<?> commit(String member, int epoch, TopicPartition partition, long offset) {
    var offsets = new TreeMap<TopicPartition, CommittedOffset>();
    offsets.put(partition, CommittedOffset.of("x", offset, -1, "", 1_000_000));
    var commit =
        new ClassicRequest.Commit(ClassicWorld.GROUP, ClassicWorld.caller(member), epoch, offsets);
    return world.now(world.coordinators.commit(commit, world, world.nowMs));
  }

  @Test
  void aTopicThatAMemberLeavesGoesToOthersOnlyOnceItHasLetGo() {
    ConsumerHeartbeatResult first = joins("a", "t", "u");
    Set<TopicPartition> all = first.assigned().orElseThrow();
    assertThat(all).contains(U0);
    owns("a", first.epoch(), all);

    ConsumerHeartbeatResult less =
        beat("a", first.epoch(), Optional.of(List.of("t")), Optional.empty());
    assertThat(less.assigned().orElseThrow()).doesNotContain(U0);
    ConsumerHeartbeatResult second = joins("b", "u");
    assertThat(second.assigned().orElseThrow()).isEmpty();
    assertThat(commit("a", less.epoch(), U0)).isInstanceOf(Ready.class);

    owns("a", less.epoch(), less.assigned().orElseThrow());
    assertThat(beat("b", second.epoch()).assigned()).contains(Set.of(U0));
    assertThat(commit("a", less.epoch(), U0))
        .isEqualTo(ClassicReply.refused(ClassicGroupError.STALE_EPOCH));
  }

  @Test
  void anOldReportDoesNotLetGoOfWhatTheMemberIsStillTaking() {
    ConsumerHeartbeatResult first = joins("a", "u");
    assertThat(first.assigned()).contains(Set.of(U0));
    // It takes the partition slowly, and leaves the topic meanwhile.
    ConsumerHeartbeatResult less =
        beat("a", first.epoch(), Optional.of(List.of("t")), Optional.empty());
    ConsumerHeartbeatResult second = joins("b", "u");

    beat("a", less.epoch());
    assertThat(beat("b", second.epoch()).assigned()).isEmpty();

    owns("a", less.epoch(), Set.of(U0));
    assertThat(beat("b", second.epoch()).assigned()).isEmpty();
    owns("a", less.epoch(), less.assigned().orElseThrow());
    assertThat(beat("b", second.epoch()).assigned()).contains(Set.of(U0));
  }

  @Test
  void aCommitFromAnEarlierOwnershipIsRefused() {
    ConsumerHeartbeatResult first = joins("a", "t");
    Set<TopicPartition> all = first.assigned().orElseThrow();
    owns("a", first.epoch(), all);
    ConsumerHeartbeatResult second = joins("b", "t");
    ConsumerHeartbeatResult less = beat("a", first.epoch());
    Set<TopicPartition> kept = less.assigned().orElseThrow();
    owns("a", less.epoch(), kept);
    Set<TopicPartition> moved = beat("b", second.epoch()).assigned().orElseThrow();
    assertThat(moved).isNotEmpty();
    beat("b", ConsumerRequest.LEAVES);

    ConsumerHeartbeatResult again = beat("a", less.epoch());
    assertThat(again.assigned()).contains(all);
    TopicPartition returned = moved.iterator().next();
    assertThat(commit("a", again.epoch(), returned, 120)).isInstanceOf(Ready.class);
    assertThat(List.of(first.epoch(), less.epoch()))
        .map(epoch -> (Object) commit("a", epoch, returned, 50))
        .containsOnly(ClassicReply.refused(ClassicGroupError.STALE_EPOCH));
    assertThat(world.committed(returned.partition())).isEqualTo(120);
    assertThat(commit("a", again.epoch(), kept.contains(T0) ? T0 : returned))
        .isInstanceOf(Ready.class);
  }

  @Test
  void aNewCoordinatorWaitsForWhatTheMemberMayStillBeTaking() {
    ConsumerHeartbeatResult first = joins("a", "t");
    Set<TopicPartition> all = first.assigned().orElseThrow();
    // It takes the partitions slowly, while another member joins and the coordinator changes.
    ConsumerHeartbeatResult second = joins("b", "t");
    world.failOver();
    ConsumerHeartbeatResult less = owns("a", first.epoch(), Set.of());

    beat("a", less.epoch());
    assertThat(owns("b", second.epoch(), Set.of()).assigned()).contains(Set.of());

    owns("a", less.epoch(), all);
    owns("a", less.epoch(), less.assigned().orElseThrow());
    assertThat(beat("b", second.epoch()).assigned().orElseThrow()).hasSize(2);
  }

  @Test
  void aNewCoordinatorBelievesAMemberThatHasLetGoAlready() {
    ConsumerHeartbeatResult first = joins("a", "t");
    owns("a", first.epoch(), first.assigned().orElseThrow());
    ConsumerHeartbeatResult second = joins("b", "t");
    ConsumerHeartbeatResult less = beat("a", first.epoch());
    world.failOver();

    owns("a", less.epoch(), less.assigned().orElseThrow());
    beat("a", less.epoch());

    assertThat(owns("b", second.epoch(), Set.of()).assigned().orElseThrow()).hasSize(2);
  }

  /** The heartbeat that follows an error or a missing answer. */
  private ConsumerHeartbeatResult saysAllAgain(
      String member, int epoch, Set<TopicPartition> owned) {
    return beat(member, epoch, Optional.of(List.of("t")), Optional.of(owned));
  }

  @Test
  void aRepeatedReportDoesNotLetGoOfWhatTheMemberIsStillTaking() {
    ConsumerHeartbeatResult first = joins("a", "t");
    ConsumerHeartbeatResult second = joins("b", "t");
    beat("a", first.epoch()); // the answer is lost

    ConsumerHeartbeatResult less = saysAllAgain("a", first.epoch(), Set.of());
    beat("a", less.epoch());
    assertThat(beat("b", second.epoch()).assigned()).isEmpty();

    owns("a", less.epoch(), less.assigned().orElseThrow());
    assertThat(beat("b", second.epoch()).assigned().orElseThrow()).hasSize(2);
  }

  @Test
  void partitionsOfWhichAMemberNeverHeardGoToOthers() {
    ConsumerHeartbeatResult first = joins("a", "t");
    joins("b", "t");
    ConsumerHeartbeatResult half = beat("a", first.epoch());
    Set<TopicPartition> kept = half.assigned().orElseThrow();
    owns("a", half.epoch(), kept);
    beat("b", ConsumerRequest.LEAVES);
    beat("a", half.epoch()); // the answer with all partitions is lost
    ConsumerHeartbeatResult third = joins("c", "t");

    // The member is told what it has, so it will not report again.
    ConsumerHeartbeatResult same = saysAllAgain("a", half.epoch(), kept);
    assertThat(same.assigned()).contains(kept);
    beat("a", same.epoch());

    assertThat(beat("c", third.epoch()).assigned().orElse(Set.of())).hasSize(2);
  }

  private ClassicReply<ConsumerHeartbeatResult> beat(
      int epoch, Optional<String> pattern, Matches matches) {
    var metadata = new ConsumerMetadata("a", "h", Optional.empty(), 600_000, false);
    Optional<List<String>> names = Optional.of(List.of("t")).filter(_ -> epoch == 0);
    var request =
        new ConsumerRequest(
            ClassicWorld.GROUP,
            "a",
            epoch,
            metadata,
            names,
            pattern,
            matches,
            Optional.of(Set.of()));
    return world.now(world.coordinators.consumer().heartbeat(request, world, ++world.nowMs));
  }

  private List<String> subscribed() {
    Group group = world.table.group(ClassicWorld.GROUP).orElseThrow();
    return group.member("a").orElseThrow().subscription().topics();
  }

  @Test
  void namesStayWhileTheMatchesOfAPatternChange() {
    beat(ConsumerRequest.JOINS, Optional.of(".*"), new Matches(".*", List.of("t", "u")));
    assertThat(subscribed()).containsExactly("t", "u");
    world.failOver();

    assertThat(beat(1, Optional.empty(), Matches.NONE))
        .isEqualTo(ClassicReply.refused(ClassicGroupError.STATE_UNKNOWN));
    beat(1, Optional.empty(), new Matches(".*", List.of("v")));
    assertThat(subscribed()).containsExactly("t", "v");

    beat(1, Optional.of(""), Matches.NONE);
    assertThat(subscribed()).containsExactly("t");
  }

  @Test
  void aHeartbeatThatHasToBeRepeatedIsASignOfLife() {
    ConsumerHeartbeatResult first = joins("a", "t");
    world.refuse();
    world.nowMs += ConsumerCoordinator.SESSION_MS - 1_000;
    var metadata = new ConsumerMetadata("a", "h", Optional.empty(), 600_000, false);
    var request =
        new ConsumerRequest(
            ClassicWorld.GROUP, "a", first.epoch(), metadata, Optional.empty(), Optional.empty());
    assertThat(world.now(world.coordinators.consumer().heartbeat(request, world, world.nowMs)))
        .isEqualTo(ClassicReply.refused(ClassicGroupError.STATE_UNKNOWN));

    world.nowMs += 2_000;
    world.tick();
    world.apply(world.pending());

    assertThat(world.table.group(ClassicWorld.GROUP).orElseThrow().members()).containsKey("a");
  }
}
