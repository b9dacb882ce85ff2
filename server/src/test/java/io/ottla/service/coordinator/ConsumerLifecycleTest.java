package io.ottla.service.coordinator;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.cluster.runtime.TestDeployment.value;
import static io.ottla.platform.result.Rejections.errorOf;
import static io.ottla.service.coordinator.ConsumerFixture.LONG_WAIT;
import static io.ottla.service.coordinator.ConsumerFixture.texts;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.security.authorization.Owner;
import io.ottla.service.consumer.ConsumerDescription;
import io.ottla.service.consumer.ConsumerMembership;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.DescribeConsumerGroups.GroupFilter;
import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.GroupDescription.OwnedPartition;
import io.ottla.service.consumer.GroupState;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.SeekRequest;
import io.ottla.service.consumer.offset.SeekResult;
import io.ottla.service.coordinator.ConsumerFixture.Poll;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests creating, seeking and deleting consumers, and describing and deleting their groups. Each
 * test uses its own topic and group.
 */
class ConsumerLifecycleTest {
  private static final AtomicInteger TOPIC_COUNTER = new AtomicInteger();

  @TempDir static Path dataDir;
  @AutoClose private static ConsumerFixture fixture;

  private String topic;
  private String group;

  @BeforeAll
  static void open() throws IOException {
    fixture = ConsumerFixture.open(dataDir);
    fixture.deployment.createCluster("c1", 1);
  }

  @BeforeEach
  void createTopic() {
    topic = "t" + TOPIC_COUNTER.incrementAndGet();
    group = "g-" + topic;
    fixture.deployment.createTopic(topic, 2);
  }

  @Test
  void createdConsumerIsAssignedPartitions() {
    fixture.publish(topic, 0, "a");

    ConsumerMembership membership = value(fixture.tryCreateConsumer(Optional.of(group), topic));
    ConsumerDescription description = fixture.describeConsumers.describe(membership.consumerId());

    assertThat(membership.group()).isEqualTo(group);
    assertThat(membership.assignment()).hasSize(2);
    assertThat(description.membership()).isEqualTo(membership);
    assertThat(description.active()).isTrue();
    assertThat(description.settings().orElseThrow().topics()).containsExactly(topic);
    assertThat(texts(fixture.poll(Poll.forConsumer(membership.consumerId())))).containsExactly("a");
  }

  /**
   * Resolving "latest" at the first poll would skip the events published since the consumer was
   * created.
   */
  @Test
  void latestOffsetIsResolvedAtCreationAndSurvivesRestart() throws IOException {
    long id;
    try (ConsumerFixture isolated = ConsumerFixture.open(dataDir.resolve("own"))) {
      isolated.deployment.createCluster("c1", 1);
      isolated.deployment.createTopic("t", 2);
      isolated.publish("t", 0, "old");
      var settings =
          new ConsumerSettings(
              List.of("t"), new StartFrom.Latest(), 45_000, true, Optional.empty());
      var request =
          new Consumers.NewConsumer(
              Optional.empty(), Optional.of("g"), settings, MemberClient.UNKNOWN);
      id = isolated.createService.create(request).consumerId();
      isolated.publish("t", 0, "first");
    }
    try (ConsumerFixture isolated = ConsumerFixture.open(dataDir.resolve("own"))) {
      isolated.deployment.awaitReady();
      isolated.publish("t", 1, "second");

      assertThat(texts(isolated.poll(Poll.forConsumer(id))))
          .containsExactlyInAnyOrder("first", "second");
    }
  }

  @Test
  void reassignsPartitionsOfDeletedConsumerImmediately() {
    long leavingId = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    long remainingId = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    assertThat(fixture.describeConsumers.describe(remainingId).membership().assignment()).isEmpty();
    assertThat(groupState()).isEqualTo(GroupState.BALANCING);

    fixture.deleteService.delete(leavingId);

    assertThat(fixture.describeConsumers.describe(remainingId).membership().assignment())
        .hasSize(2);
    assertThat(groupState()).isEqualTo(GroupState.STABLE);
    assertThat(errorOf(() -> fixture.deleteService.delete(leavingId)).code())
        .isEqualTo(ErrorCode.CONSUMER_NOT_FOUND);
    assertThat(errorOf(() -> fixture.describeConsumers.describe(leavingId)).code())
        .isEqualTo(ErrorCode.CONSUMER_NOT_FOUND);
  }

  @Test
  void deletingConsumerFailsItsPendingPoll() throws Exception {
    long id = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    var pendingPoll =
        ConsumerFixture.runAsync(
            () -> fixture.tryPoll(Poll.forConsumer(id).withLimits(10, LONG_WAIT)));
    await().until(() -> hasPendingPoll(id));

    fixture.deleteService.delete(id);

    assertThat(error(pendingPoll.get()).code()).isEqualTo(ErrorCode.CONSUMER_NOT_FOUND);
  }

  @Test
  void deletesConsumerThatIsNotGroupMember() {
    long neverJoinedId =
        ConsumerRegistration.register(cluster(), Optional.of(group), AuthorizationContext.UNLIMITED)
            .consumer()
            .id();
    long departedId = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    var leave = new GroupRequest.Leave(group, Long.toString(departedId));
    fixture
        .coordinators
        .runtimeFor(cluster(), group)
        .decide(s -> s.http().leave(leave, s.topics()));
    assertThat(fixture.describeConsumers.describe(neverJoinedId).settings()).isEmpty();
    assertThat(fixture.describeConsumers.describe(departedId).active()).isFalse();

    fixture.deleteService.delete(neverJoinedId);
    fixture.deleteService.delete(departedId);

    assertThat(cluster().view().consumer(neverJoinedId)).isEmpty();
    assertThat(cluster().view().consumer(departedId)).isEmpty();
  }

  @Test
  void seekMovesPositionAndSupersedesPendingPoll() throws Exception {
    fixture.publish(topic, 0, "a", "b", "c");
    long id = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    fixture.poll(Poll.forConsumer(id));
    var pendingPoll =
        ConsumerFixture.runAsync(
            () -> fixture.tryPoll(fixture.nextPoll(id).withLimits(10, LONG_WAIT)));
    await().until(() -> hasPendingPoll(id));

    SeekResult result = seek(id, 0, 1);

    assertThat(error(pendingPoll.get()).code()).isEqualTo(ErrorCode.POLL_SUPERSEDED);
    assertThat(result.positions()).containsExactly(new SeekResult.PartitionPosition(topic, 0, 1));
    assertThat(texts(fixture.poll(Poll.forConsumer(id)))).containsExactly("b", "c");
  }

  @Test
  void seekToEarliestLatestOrTimestampMovesAllPartitions() {
    fixture.publish(topic, 0, "a", "b");
    fixture.publish(topic, 1, "c");
    long id = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    fixture.poll(Poll.forConsumer(id));

    var latest = fixture.seekService.seek(new SeekRequest.To(id, new StartFrom.Latest()));
    assertThat(texts(fixture.poll(Poll.forConsumer(id)))).isEmpty();
    var earliest = fixture.seekService.seek(new SeekRequest.To(id, new StartFrom.Earliest()));
    assertThat(texts(fixture.poll(Poll.forConsumer(id)))).containsExactlyInAnyOrder("a", "b", "c");
    var byTimestamp = fixture.seekService.seek(new SeekRequest.To(id, new StartFrom.At(1)));

    assertThat(latest.positions())
        .containsExactly(
            new SeekResult.PartitionPosition(topic, 0, 2),
            new SeekResult.PartitionPosition(topic, 1, 1));
    assertThat(earliest.positions())
        .extracting(SeekResult.PartitionPosition::offset)
        .containsOnly(0L);
    assertThat(byTimestamp.positions()).isEqualTo(earliest.positions());
  }

  @Test
  void rejectedSeekLeavesPositionUnchanged() {
    fixture.publish(topic, 0, "a");
    long owner = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    long other = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    fixture.poll(Poll.forConsumer(owner));
    value(fixture.tryCommit(owner));

    assertThat(errorOf(() -> seek(owner, 0, 2)).code()).isEqualTo(ErrorCode.OFFSET_BEYOND_END);
    assertThat(errorOf(() -> seek(other, 0, 0)).code()).isEqualTo(ErrorCode.NOT_ASSIGNED);
    assertThat(errorOf(() -> seek(owner, 2, 0)).code()).isEqualTo(ErrorCode.PARTITION_OUT_OF_RANGE);
    assertThat(texts(fixture.poll(Poll.forConsumer(owner)))).isEmpty();
  }

  @Test
  void heartbeatExtendsSessionAndRejoinsExpiredMember() {
    long id = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    fixture.nowMs.addAndGet(40_000);
    fixture.heartbeatService.heartbeat(id);
    fixture.nowMs.addAndGet(40_000);
    fixture.coordinators.tick(/* hasChanged= */ true);
    assertThat(fixture.heartbeatService.heartbeat(id).generation()).isEqualTo(1);

    fixture.nowMs.addAndGet(46_000);
    await().until(() -> groupState() == GroupState.EMPTY);
    ConsumerMembership rejoined = fixture.heartbeatService.heartbeat(id);

    assertThat(rejoined.assignment()).hasSize(2);
    assertThat(groupState()).isEqualTo(GroupState.STABLE);
  }

  @Test
  void orphanCleanupRemovesOnlyConsumersThatNeverJoined() {
    long member = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    var registered =
        (MetadataResult.ConsumerRegistered)
            cluster()
                .submit(
                    new MetadataCommand.RegisterConsumer(Optional.empty(), Owner.ANONYMOUS),
                    HangTimeout.DURATION);
    long orphanId = registered.consumer().id();
    fixture.coordinators.deleteOrphanConsumers();
    assertThat(cluster().view().consumer(orphanId)).isPresent();

    // The creation time is on the cluster's clock, which keeps running while the fixture's does
    // not.
    fixture.nowMs.accumulateAndGet(registered.consumer().guardedCreatedAtMs(), Math::max);
    fixture.nowMs.addAndGet(OrphanConsumerCleaner.MIN_AGE.toMillis() + 1);
    fixture.coordinators.deleteOrphanConsumers();

    assertThat(cluster().view().consumer(orphanId)).isEmpty();
    assertThat(cluster().view().consumer(member)).isPresent();
  }

  @Test
  void deletesGroupAndItsConsumersOnlyAfterSessionsExpire() {
    fixture.publish(topic, 0, "a");
    long id = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    fixture.poll(Poll.forConsumer(id));
    value(fixture.tryCommit(id));
    assertThat(errorOf(() -> deleteGroup()).code()).isEqualTo(ErrorCode.GROUP_ACTIVE);

    fixture.nowMs.addAndGet(46_000);
    deleteGroup(); // Succeeds without waiting for the next coordinator tick.

    assertThat(errorOf(() -> deleteGroup()).code()).isEqualTo(ErrorCode.GROUP_NOT_FOUND);
    assertThat(errorOf(() -> fixture.describeGroups.describe(Optional.empty(), group)).code())
        .isEqualTo(ErrorCode.GROUP_NOT_FOUND);
    assertThat(cluster().view().consumer(id)).isEmpty();
    assertThat(fixture.describeGroups.list(Optional.empty(), GroupFilter.ALL))
        .noneMatch(summary -> summary.group().equals(group));
  }

  @Test
  void groupDescriptionReportsAssignmentAndLag() {
    fixture.publish(topic, 0, "a", "b", "c");
    long id = value(fixture.tryCreateConsumer(Optional.of(group), topic)).consumerId();
    fixture.poll(Poll.forConsumer(id).withLimits(2, Duration.ZERO));
    value(fixture.tryCommit(id));

    GroupDescription description = fixture.describeGroups.describe(Optional.empty(), group);

    assertThat(description.summary())
        .isEqualTo(new GroupDescription.Summary(group, "c1", GroupState.STABLE, 1, 1));
    assertThat(description.members().getFirst().consumerId()).hasValue(id);
    assertThat(description.partitions())
        .extracting(OwnedPartition::owner)
        .containsOnly(OptionalLong.of(id));
    assertThat(description.partitions().getFirst().progress().committed()).hasValue(2);
    assertThat(description.lag()).hasValue(1);
    assertThat(description.offsetsPartition()).isZero();
    assertThat(fixture.describeGroups.list(Optional.of("c1"), GroupFilter.ALL))
        .contains(description.summary());
  }

  private GroupState groupState() {
    return fixture.describeGroups.describe(Optional.empty(), group).summary().state();
  }

  private void deleteGroup() {
    fixture.deleteGroup.delete(Optional.empty(), group, Consent.DEFAULT);
  }

  private static SeekResult seek(long id, int partition, long offset) {
    var target = new PartitionOffset(Optional.empty(), partition, offset, Optional.empty());
    return fixture.seekService.seek(new SeekRequest.Offsets(id, List.of(target)));
  }

  private boolean hasPendingPoll(long id) {
    return TestPolls.isWaiting(fixture.coordinators.runtimeFor(cluster(), group).polls(), id);
  }

  private static ServingCluster cluster() {
    return fixture.deployment.deployment().clusters().getFirst();
  }
}
