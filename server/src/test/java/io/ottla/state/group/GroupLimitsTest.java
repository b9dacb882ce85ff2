package io.ottla.state.group;

import static io.ottla.state.group.World.polling;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.GroupRequest.Target;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Groups that would take more than there is room for, on the heap or in a record. */
class GroupLimitsTest {
  private static final int MOST_PARTITIONS = 1_000;

  private final World world = new World();

  /** So many topics with the longest names and the most partitions. */
  private String[] giants(int count) {
    String[] names =
        IntStream.range(0, count).mapToObj(i -> "t".repeat(245) + i).toArray(String[]::new);
    for (String name : names) {
      world.topic(name, MOST_PARTITIONS);
    }
    return names;
  }

  @Test
  void anAssignmentThatNoRecordCanTellOfIsRefusedAndTakesNothingElseDown() {
    String[] giants = giants(10);
    world.topic("small", 3);
    var other = world.coordinator.poll(polling("g1", "1", "small"), world, world, world.nowMs);
    world.decided(other);

    var join = new GroupRequest.Join("g2", "2", World.to(giants), MemberClient.UNKNOWN);
    assertThat(world.denied(world.coordinator.join(join, world, world.nowMs)))
        .isEqualTo(new GroupError.AssignmentTooLarge());
    assertThat(
            world.denied(
                world.coordinator.poll(polling("g3", "3", giants), world, world, world.nowMs)))
        .isEqualTo(new GroupError.AssignmentTooLarge());

    world.apply();
    assertThat(world.table.groups()).extracting(Group::name).containsExactly("g1");
    assertThat(world.coordinator.decided().groups()).hasSize(1);
  }

  @Test
  void aGroupThatOutgrowsARecordKeepsWhatItHasAndIsNotBalancedAgainAndAgain() {
    world.topic("small", 3);
    String[] topics = new String[11];
    topics[10] = "small";
    for (int i = 0; i < 10; i++) {
      topics[i] = "t".repeat(245) + i;
    }
    world.granted(world.coordinator.poll(polling("g", "1", topics), world, world, world.nowMs));

    giants(10);

    for (int i = 0; i < 3; i++) {
      world.nowMs += 40_000;
      world.granted(world.coordinator.heartbeat(heartbeat(), world, world.nowMs));
      var tick = world.decided(world.tick());
      assertThat(tick.records()).isEmpty();
    }
    assertThat(world.table.group("g").orElseThrow().member("1").orElseThrow().owned()).hasSize(3);
    world.granted(world.coordinator.poll(polling("g", "1"), world, world, world.nowMs));
  }

  private static GroupRequest.Heartbeat heartbeat() {
    return new GroupRequest.Heartbeat("g", "1");
  }

  /** A bound for what is applied and decided together. */
  private final class Bounded implements GroupMemoryLimit {
    private final AtomicLong decided = new AtomicLong();
    private final long limitBytes;

    private Bounded(long limitBytes) {
      this.limitBytes = limitBytes;
    }

    @Override
    public boolean hasRoomFor(long bytes) {
      return world.table.heapBytes() + decided.get() + bytes <= limitBytes;
    }

    @Override
    public void decided(long bytes) {
      decided.addAndGet(bytes);
    }

    @Override
    public boolean isCrowded() {
      return false;
    }
  }

  @Test
  void whoComesWhenThereIsNoRoomIsRefusedAndTheOthersGoOn() {
    world.topic("t", 100);
    Bounded room = new Bounded(200_000);
    world.coordinator = new HttpGroupCoordinator(world.table, room);

    int members = 0;
    Decision<?> decision = world.decided(poll(members));
    while (decision.outcome() instanceof Decision.Granted && members < 100) {
      members++;
      decision = world.decided(poll(members));
    }

    assertThat(members).as("none of them is applied yet").isBetween(3, 7);
    assertThat(decision.outcome()).isEqualTo(new Decision.Denied<>(new GroupError.NoRoom()));
    world.apply();
    assertThat(room.decided).as("it is applied, and counts there").hasValue(0);
    assertThat(world.table.heapBytes()).isBetween(100_000L, 200_000L);

    var all = new TreeMap<TopicPartition, Target>();
    for (int i = 0; i < 100; i++) {
      all.put(world.partition("t", i), new Target("t", 1, ""));
    }
    long before = world.table.heapBytes();
    world.granted(
        world.coordinator.commit(
            new GroupRequest.CommitOffsets("consumer-0", "0", all), world, world.nowMs));
    assertThat(world.table.heapBytes()).as("commits have their room").isEqualTo(before);
    world.granted(world.coordinator.leave(new GroupRequest.Leave("consumer-1", "1"), world));
    world.granted(poll(members));
  }

  private Decision<GroupReply.PollPlan> poll(int member) {
    var poll = polling("consumer-" + member, Integer.toString(member), "t");
    return world.coordinator.poll(poll, world, world, world.nowMs);
  }

  @Test
  void wordsBesideCommitsNeedRoomToo() {
    world.topic("t", 100);
    world.coordinator = new HttpGroupCoordinator(world.table, new Bounded(100_000));
    var wordy = new TreeMap<TopicPartition, Target>();
    for (int i = 0; i < 100; i++) {
      wordy.put(world.partition("t", i), new Target("t", 1, "w".repeat(4_000)));
    }

    var reset = new GroupRequest.Reset("g", wordy);

    assertThat(world.denied(world.coordinator.reset(reset, world, world.nowMs)))
        .isEqualTo(new GroupError.NoRoom());
    assertThat(world.coordinator.decided().groups()).isEmpty();
  }

  @Test
  void aGroupThatNobodyComesBackToIsForgottenAfterAWeek() {
    world.topic("t", 1);
    for (String group : List.of("left", "used")) {
      world.granted(world.coordinator.poll(polling(group, "1", "t"), world, world, world.nowMs));
      world.granted(world.coordinator.leave(new GroupRequest.Leave(group, "1"), world));
    }
    pass(40_000);
    pass(HttpGroupCoordinator.FORGET_AFTER_MS - 1_000);
    assertThat(world.table.groups()).hasSize(2);
    world.granted(world.coordinator.poll(polling("used", "2", "t"), world, world, world.nowMs));
    world.granted(world.coordinator.leave(new GroupRequest.Leave("used", "2"), world));

    pass(40_000);

    assertThat(world.table.groups()).extracting(Group::name).containsExactly("used");
    world.failOver();
    pass(HttpGroupCoordinator.FORGET_AFTER_MS + 40_000);
    assertThat(world.table.groups()).isEmpty();
  }

  private void pass(long ms) {
    world.nowMs += ms;
    world.granted(world.tick());
  }
}
