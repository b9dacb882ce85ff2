package io.ottla.state.group;

import static io.ottla.state.group.HttpGroupTestContext.pollRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests groups that would exceed the memory limit or the maximum record size. */
class GroupLimitsTest {
  private static final int MAX_PARTITIONS = 1_000;

  private final HttpGroupTestContext context = new HttpGroupTestContext();
  private StateLimits limits = StateLimits.UNLIMITED;

  /**
   * Creates {@code count} topics with very long names and the maximum number of partitions, and
   * returns their names.
   */
  private String[] createHugeTopics(int count) {
    String[] names =
        IntStream.range(0, count).mapToObj(i -> "t".repeat(245) + i).toArray(String[]::new);
    for (String name : names) {
      context.withTopic(name, MAX_PARTITIONS);
    }
    return names;
  }

  @Test
  void rejectsOversizedAssignmentWithoutAffectingOtherGroups() {
    String[] hugeTopics = createHugeTopics(10);
    context.withTopic("small", 3);
    var smallGroupPoll =
        context.coordinator.poll(pollRequest("g1", "1", "small"), context, context, context.nowMs);
    context.propose(smallGroupPoll);

    var join =
        new GroupRequest.Join(
            "g2", "2", HttpGroupTestContext.subscription(hugeTopics), MemberClient.UNKNOWN);
    assertThat(context.assertDenied(context.coordinator.join(join, context, context.nowMs)))
        .isEqualTo(new GroupError.AssignmentTooLarge());
    assertThat(
            context.assertDenied(
                context.coordinator.poll(
                    pollRequest("g3", "3", hugeTopics), context, context, context.nowMs)))
        .isEqualTo(new GroupError.AssignmentTooLarge());

    context.apply();
    assertThat(context.table.groups()).extracting(Group::name).containsExactly("g1");
    assertThat(context.coordinator.latestView().groups()).hasSize(1);
  }

  @Test
  void groupThatOutgrowsRecordSizeKeepsAssignmentWithoutRebalancing() {
    context.withTopic("small", 3);
    String[] topics = new String[11];
    topics[10] = "small";
    for (int i = 0; i < 10; i++) {
      topics[i] = "t".repeat(245) + i;
    }
    context.applyNow(
        context.coordinator.poll(pollRequest("g", "1", topics), context, context, context.nowMs));

    createHugeTopics(10);

    for (int i = 0; i < 3; i++) {
      context.nowMs += 40_000;
      context.applyNow(context.coordinator.heartbeat(heartbeat(), context, context.nowMs));
      var tick = context.propose(context.tick());
      assertThat(tick.records()).isEmpty();
    }
    assertThat(context.table.group("g").orElseThrow().member("1").orElseThrow().owned()).hasSize(3);
    context.applyNow(
        context.coordinator.poll(pollRequest("g", "1"), context, context, context.nowMs));
  }

  private static GroupRequest.Heartbeat heartbeat() {
    return new GroupRequest.Heartbeat("g", "1");
  }

  private GroupMemoryLimit limitOf(long limitBytes) {
    limits = limits.with(StateKind.CONSUMER_GROUPS, limitBytes);
    return new GroupMemoryLimit(context.table.usage(), () -> limits);
  }

  @Test
  void memoryLimitRejectsNewMembersButNotExistingOnes() {
    context.withTopic("t", 100);
    GroupMemoryLimit memoryLimit = limitOf(200_000);
    context.coordinator = TestGroups.httpCoordinator(context.table, memoryLimit);

    int members = 0;
    Decision<?> decision = context.propose(poll(members));
    while (decision.outcome() instanceof Decision.Granted && members < 100) {
      members++;
      decision = context.propose(poll(members));
    }

    assertThat(members).as("members admitted while all decisions are pending").isBetween(3, 7);
    assertThat(context.assertDenied(decision)).isInstanceOf(GroupError.MemoryLimitExceeded.class);
    context.apply();
    assertThat(context.table.usage().used()).isBetween(100_000L, 200_000L);

    var offsets = new TreeMap<TopicPartition, OffsetToCommit>();
    for (int i = 0; i < 100; i++) {
      offsets.put(context.partition("t", i), new OffsetToCommit("t", 1, ""));
    }
    long bytesBefore = context.table.usage().used();
    context.applyNow(
        context.coordinator.commit(
            new GroupRequest.CommitOffsets("consumer-0", "0", offsets), context, context.nowMs));
    assertThat(context.table.usage().used())
        .as("memory for committed offsets is reserved in advance")
        .isEqualTo(bytesBefore);
    context.applyNow(context.coordinator.leave(new GroupRequest.Leave("consumer-1", "1"), context));
    context.applyNow(poll(members));
  }

  @Test
  void ownerAtItsShareLeavesMemoryForAnotherOwnerAfterFailover() {
    context.withTopic("t", 10);
    GroupMemoryLimit memoryLimit = limitOf(100_000);
    context.coordinator = TestGroups.httpCoordinator(context.table, memoryLimit);
    memoryLimit.beginOperation(new Owner("token:greedy"));
    for (int member = 0; member < 50; member++) {
      context.propose(poll(member));
    }
    context.apply();
    context.failOver();
    memoryLimit = limitOf(100_000);
    context.coordinator = TestGroups.httpCoordinator(context.table, memoryLimit);

    memoryLimit.beginOperation(new Owner("token:greedy"));
    assertThat(context.assertDenied(poll(50))).isInstanceOf(GroupError.MemoryLimitExceeded.class);
    memoryLimit.beginOperation(new Owner("token:modest"));
    context.applyNow(poll(51));

    assertThat(context.table.usage().heldBy("token:greedy")).isBetween(80_000L, 88_888L);
    assertThat(context.table.usage().heldBy("token:modest")).isPositive();
  }

  @Test
  void newPartitionsAreAssignedOnlyOnceThereIsMemoryForThem() {
    context.withTopic("small", 3);
    context.coordinator = TestGroups.httpCoordinator(context.table, limitOf(100_000));
    context.applyNow(
        context.coordinator.poll(
            pollRequest("g", "1", "small", "large"), context, context, context.nowMs));
    assertThat(context.table.checkAddedPartitions(Map.of("large", MAX_PARTITIONS), limits))
        .isPresent();

    context.withTopic("large", MAX_PARTITIONS);
    context.applyNow(context.tick());
    context.applyNow(context.coordinator.heartbeat(heartbeat(), context, context.nowMs));
    assertThat(context.table.group("g").orElseThrow().member("1").orElseThrow().owned()).hasSize(3);

    limits = StateLimits.UNLIMITED;
    context.applyNow(context.coordinator.heartbeat(heartbeat(), context, context.nowMs));
    assertThat(context.table.group("g").orElseThrow().member("1").orElseThrow().owned())
        .hasSize(3 + MAX_PARTITIONS);
  }

  private Decision<GroupReply.PollPlan> poll(int member) {
    var poll = pollRequest("consumer-" + member, Integer.toString(member), "t");
    return context.coordinator.poll(poll, context, context, context.nowMs);
  }

  @Test
  void offsetMetadataCountsTowardMemoryLimit() {
    context.withTopic("t", 100);
    context.coordinator = TestGroups.httpCoordinator(context.table, limitOf(100_000));
    var offsetsWithMetadata = new TreeMap<TopicPartition, OffsetToCommit>();
    for (int i = 0; i < 100; i++) {
      offsetsWithMetadata.put(
          context.partition("t", i), new OffsetToCommit("t", 1, "w".repeat(4_000)));
    }

    var reset = new GroupRequest.Reset("g", offsetsWithMetadata);

    assertThat(context.assertDenied(context.coordinator.reset(reset, context, context.nowMs)))
        .isInstanceOf(GroupError.MemoryLimitExceeded.class);
    assertThat(context.coordinator.latestView().groups()).isEmpty();
  }

  @Test
  void unusedGroupExpiresAfterOneWeek() {
    context.withTopic("t", 1);
    for (String group : List.of("left", "used")) {
      context.applyNow(
          context.coordinator.poll(pollRequest(group, "1", "t"), context, context, context.nowMs));
      context.applyNow(context.coordinator.leave(new GroupRequest.Leave(group, "1"), context));
    }
    advanceAndTick(40_000);
    advanceAndTick(HttpGroupSweeper.RETENTION_MS - 1_000);
    assertThat(context.table.groups()).hasSize(2);
    context.applyNow(
        context.coordinator.poll(pollRequest("used", "2", "t"), context, context, context.nowMs));
    context.applyNow(context.coordinator.leave(new GroupRequest.Leave("used", "2"), context));

    advanceAndTick(40_000);

    assertThat(context.table.groups()).extracting(Group::name).containsExactly("used");
    context.failOver();
    advanceAndTick(HttpGroupSweeper.RETENTION_MS + 40_000);
    assertThat(context.table.groups()).isEmpty();
  }

  private void advanceAndTick(long ms) {
    context.nowMs += ms;
    context.applyNow(context.tick());
  }
}
