package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.time.ClockReading;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.storage.record.Compression;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MetadataStateMachineTest {
  private static final TopicConfig CONFIG = TopicConfig.defaults(168);

  private final List<ClusterView> publishedViews = new ArrayList<>();
  private final MetadataStateMachine metadata = new MetadataStateMachine(publishedViews::add);
  private long index;

  @BeforeEach
  void startEmpty() throws IOException {
    metadata.restore(Optional.empty());
  }

  @Test
  void rejectsCommandsBeforeInitialization() throws IOException {
    assertThat(apply(createCommand("t", 1))).isEqualTo(new MetadataResult.NotInitialized());
    assertThat(apply(new MetadataCommand.RegisterConsumer(Optional.empty(), Owner.ANONYMOUS)))
        .isEqualTo(new MetadataResult.NotInitialized());
    assertThat(metadata.view().topics()).isEmpty();
    assertThat(metadata.view().appliedIndex()).isEqualTo(2);
  }

  @Test
  void initializationCreatesOffsetsTopicWithOnePartitionPerDataGroup() throws IOException {
    ClusterIdentity identity = Fixtures.identity(0, 3);

    MetadataResult result = apply(new MetadataCommand.InitializeCluster(identity));

    assertThat(result).isEqualTo(new MetadataResult.Initialized(identity));
    assertThat(metadata.view().identity()).contains(identity);
    Topic offsetsTopic = metadata.view().topic("__consumer_offsets").orElseThrow();
    assertThat(offsetsTopic.id()).isEqualTo(identity.offsetsTopicId());
    assertThat(offsetsTopic.groupOfPartition()).containsExactly(1, 2, 3);
    assertThat(offsetsTopic.internal()).isTrue();
    assertThat(offsetsTopic.config().compacted()).isTrue();
    assertThat(offsetsTopic.config().retentionMs()).isEqualTo(-1);
  }

  @Test
  void secondInitializationKeepsFirstIdentity() throws IOException {
    initialize(0, 3);
    apply(createCommand("t", 1));
    ClusterView before = metadata.view();

    MetadataResult result = apply(new MetadataCommand.InitializeCluster(Fixtures.identity(1, 1)));

    assertThat(result).isEqualTo(new MetadataResult.Initialized(Fixtures.identity(0, 3)));
    assertThat(metadata.view()).isEqualTo(before.withAppliedIndex(index));
  }

  @Test
  void idsStartAtOneInFirstClusterAndAreNeverReused() throws IOException {
    initialize(0, 1);

    assertThat(registerConsumer(Optional.empty()))
        .isEqualTo(new Consumer(1, "consumer-1", ClockReading.of(1002), Owner.ANONYMOUS));
    assertThat(registerConsumer(Optional.of("g")))
        .isEqualTo(new Consumer(2, "g", ClockReading.of(1003), Owner.ANONYMOUS));
    apply(new MetadataCommand.UnregisterConsumer(2));
    assertThat(registerConsumer(Optional.empty()).id()).isEqualTo(3);
    assertThat(metadata.view().consumer(2)).isEmpty();
    assertThat(metadata.view().consumers()).extracting(Consumer::id).containsExactly(1L, 3L);
    assertThat(apply(new MetadataCommand.RegisterProducer("web-1", Owner.ANONYMOUS)))
        .isEqualTo(
            new MetadataResult.ProducerRegistered(
                new Producer(1, "web-1", ClockReading.of(1006), Owner.ANONYMOUS)));
  }

  @Test
  void kafkaAndHttpProducerIdsUseSameCounter() throws IOException {
    initialize(0, 1);

    apply(new MetadataCommand.RegisterProducer("web-1", Owner.ANONYMOUS));
    assertThat(apply(new MetadataCommand.AllocateProducerIds(100)))
        .isEqualTo(new MetadataResult.ProducerIdsAllocated(2));
    assertThat(apply(new MetadataCommand.RegisterProducer("web-2", Owner.ANONYMOUS)))
        .isInstanceOfSatisfying(
            MetadataResult.ProducerRegistered.class,
            registered -> assertThat(registered.producer().id()).isEqualTo(102));
    assertThat(metadata.view().producers()).hasSize(2);
  }

  @Test
  void producerIdsAreExhaustedBeforeRangeOfNextCluster() throws IOException {
    initialize(0, 1);
    apply(new MetadataCommand.SkipIds(0, Integer.MAX_VALUE - 100));

    assertThat(apply(new MetadataCommand.AllocateProducerIds(100)))
        .isEqualTo(new MetadataResult.ProducerIdsAllocated(Integer.MAX_VALUE - 99));
    assertThat(apply(new MetadataCommand.AllocateProducerIds(1)))
        .isEqualTo(new MetadataResult.ProducerIdsExhausted());
  }

  @Test
  void viewsAfterRecoverySupersedeThoseThatItHasUndone() throws IOException {
    initialize(0, 1);
    long undoneIndex = metadata.view().appliedIndex() + 1_000_000;

    apply(new MetadataCommand.MarkRecovery(1, false));

    assertThat(metadata.view().appliedIndex()).isGreaterThan(undoneIndex);
    assertThat(metadata.view().hasSameHistoryAs(undoneIndex)).isFalse();
    assertThat(metadata.view().topicsChangedSince(undoneIndex)).isEmpty();
    assertThat(metadata.view().completedRecoveries()).isZero();

    apply(new MetadataCommand.MarkRecovery(1, true));
    apply(new MetadataCommand.MarkRecovery(1, false));

    assertThat(metadata.view().completedRecoveries()).isOne();

    metadata.adoptIdentity(metadata.view().identity().orElseThrow());

    assertThat(metadata.view().appliedIndex()).isEqualTo(index);
  }

  @Test
  void idRangesOfClustersDoNotOverlap() throws IOException {
    initialize(5, 1);

    assertThat(registerConsumer(Optional.empty()))
        .isEqualTo(
            new Consumer(
                5 * (1L << 32) + 1,
                "consumer-21474836481",
                ClockReading.of(1002),
                Owner.ANONYMOUS));
  }

  @Test
  void assignsPartitionsToDataGroupsRoundRobinAcrossTopics() throws IOException {
    initialize(0, 3);

    assertThat(applyCreate(createCommand("a", 2)).groupOfPartition()).containsExactly(1, 2);
    assertThat(applyCreate(createCommand("b", 4)).groupOfPartition()).containsExactly(3, 1, 2, 3);
    apply(new MetadataCommand.DeleteTopic(topicId("b")));
    assertThat(applyCreate(createCommand("c", 1)).groupOfPartition()).containsExactly(1);
    assertThat(apply(new MetadataCommand.AlterTopic(topicId("a"), CONFIG, 4)))
        .isInstanceOfSatisfying(
            MetadataResult.TopicAltered.class,
            altered -> assertThat(altered.topic().groupOfPartition()).containsExactly(1, 2, 2, 3));
  }

  @Test
  void checkpointKeepsFirstDataGroupOfRecentlyDeletedTopics() throws IOException {
    initialize(0, 3);
    for (int i = DeletedTopic.MAX_TRACKED_NAMES; i >= 0; i--) {
      apply(
          new MetadataCommand.CreateTopic(
              topicId("t" + i), "t" + i, 1, CONFIG, 2, Precedence.FIRST));
      apply(new MetadataCommand.DeleteTopic(topicId("t" + i)));
    }

    metadata.restore(Optional.of(metadata.capture().state()));

    assertThat(metadata.view().firstGroupOf("t0")).isEqualTo(2);
    assertThat(metadata.view().firstGroupOf("t" + (DeletedTopic.MAX_TRACKED_NAMES - 1)))
        .isEqualTo(2);
    assertThat(metadata.view().firstGroupOf("t" + DeletedTopic.MAX_TRACKED_NAMES))
        .isEqualTo(Topic.ANY_GROUP);
  }

  @Test
  void topicCreationIsIdempotent() throws IOException {
    initialize(0, 3);
    Topic first = applyCreate(createCommand("a", 2));

    assertThat(applyCreate(createCommand("a", 2))).isEqualTo(first);
    assertThat(apply(new MetadataCommand.CreateTopic(new UUID(9, 9), "a", 1, CONFIG)))
        .isEqualTo(new MetadataResult.TopicExists(first));
    assertThat(apply(new MetadataCommand.CreateTopic(first.id(), "b", 1, CONFIG)))
        .isEqualTo(new MetadataResult.TopicExists(first));
  }

  @Test
  void partitionCountCannotDecrease() throws IOException {
    initialize(0, 3);
    Topic before = applyCreate(createCommand("a", 3));
    TopicConfig newConfig =
        TopicConfig.defaults(1)
            .withRetentionBytes(2)
            .withSegmentBytes(4096)
            .withCompression(Compression.NONE)
            .withCleanupPolicy(CleanupPolicy.COMPACT)
            .withMaxRecordBytes(5);

    assertThat(apply(new MetadataCommand.AlterTopic(before.id(), newConfig, 2)))
        .isEqualTo(new MetadataResult.CannotReducePartitions(3));
    assertThat(metadata.view().topic("a")).contains(before);
    apply(new MetadataCommand.AlterTopic(before.id(), newConfig, 3));
    assertThat(metadata.view().topic("a"))
        .contains(new Topic(before.id(), "a", List.of(1, 2, 3), newConfig, before.createdAtMs()));
    assertThat(metadata.view().topic(before.id())).isEqualTo(metadata.view().topic("a"));
    assertThat(apply(new MetadataCommand.AlterTopic(new UUID(9, 9), newConfig, 9)))
        .isEqualTo(new MetadataResult.TopicUnknown());
  }

  @Test
  void deletingTopicFreesItsName() throws IOException {
    initialize(0, 3);
    Topic first = applyCreate(createCommand("a", 3));

    assertThat(apply(new MetadataCommand.DeleteTopic(first.id())))
        .isEqualTo(new MetadataResult.TopicDeleted(first));
    assertThat(apply(new MetadataCommand.DeleteTopic(first.id())))
        .isEqualTo(new MetadataResult.TopicUnknown());
    assertThat(metadata.view().topic(first.id())).isEmpty();
    assertThat(applyCreate(new MetadataCommand.CreateTopic(new UUID(9, 9), "a", 1, CONFIG)).id())
        .isEqualTo(new UUID(9, 9));
  }

  @Test
  void internalTopicCannotBeAlteredOrDeleted() throws IOException {
    initialize(0, 3);
    Topic offsetsTopic = metadata.view().topic("__consumer_offsets").orElseThrow();

    assertThat(apply(new MetadataCommand.AlterTopic(offsetsTopic.id(), CONFIG, 9)))
        .isEqualTo(new MetadataResult.TopicInternal(offsetsTopic));
    assertThat(apply(new MetadataCommand.DeleteTopic(offsetsTopic.id())))
        .isEqualTo(new MetadataResult.TopicInternal(offsetsTopic));
    assertThat(metadata.view().topics()).containsExactly(offsetsTopic);
  }

  @Test
  void everyEntryPublishesImmutableView() throws IOException {
    initialize(0, 3);
    ClusterView before = metadata.view();
    applyCreate(createCommand("a", 3));
    apply(createCommand("a", 3));

    assertThat(before.topic("a")).isEmpty();
    assertThat(publishedViews)
        .extracting(ClusterView::appliedIndex)
        .containsExactly(0L, 1L, 2L, 3L);
    assertThat(publishedViews.getLast()).isSameAs(metadata.view());
  }

  @Test
  void undecodableEntryFailsInsteadOfBeingSkipped() throws IOException {
    initialize(0, 3);
    ClusterView before = metadata.view();
    ByteBuffer payload = ByteBuffer.wrap(new byte[] {2, '{', '}'});

    assertThatThrownBy(() -> metadata.apply(TestEntries.of(2, 1, 0, payload)))
        .isInstanceOf(IOException.class);
    assertThat(metadata.view()).isSameAs(before);
    assertThatIllegalStateException()
        .isThrownBy(() ->
            metadata.apply(TestEntries.of(1, 1, 0, MetadataCodec.encode(createCommand("a", 3)))));
  }

  @Test
  void corruptCheckpointThrowsIoException() {
    assertThatThrownBy(() -> metadata.restore(Optional.of(new byte[] {1, '{', '}'})))
        .isInstanceOf(IOException.class);
  }

  @Test
  void restoresCheckpointWithManyConsumers() throws IOException {
    initialize(0, 3);
    int count = TestScale.of(10_000, 150_000);

    for (int i = 0; i < count; i++) {
      apply(new MetadataCommand.RegisterConsumer(Optional.empty(), Owner.ANONYMOUS));
    }
    MetadataStateMachine restored = new MetadataStateMachine(view -> {});
    restored.restore(Optional.of(metadata.capture().state()));

    assertThat(restored.view()).isEqualTo(metadata.view());
    assertThat(restored.view().consumers()).hasSize(count);
  }

  private void initialize(int clusterNumber, int brokers) throws IOException {
    apply(new MetadataCommand.InitializeCluster(Fixtures.identity(clusterNumber, brokers)));
  }

  private Topic applyCreate(MetadataCommand command) throws IOException {
    return ((MetadataResult.TopicCreated) apply(command)).topic();
  }

  private Consumer registerConsumer(Optional<String> group) throws IOException {
    MetadataResult result = apply(new MetadataCommand.RegisterConsumer(group, Owner.ANONYMOUS));
    return ((MetadataResult.ConsumerRegistered) result).consumer();
  }

  private static UUID topicId(String topic) {
    return new UUID(topic.hashCode(), 0);
  }

  private static MetadataCommand createCommand(String name, int partitions) {
    return new MetadataCommand.CreateTopic(topicId(name), name, partitions, CONFIG);
  }

  private MetadataResult apply(MetadataCommand command) throws IOException {
    index++;
    ByteBuffer payload = MetadataCodec.encode(command).asReadOnlyBuffer();
    return metadata.apply(TestEntries.of(index, 1, 1000 + index, payload));
  }

  @Test
  void splitDistributesPartitionsAmongChildGroups() throws IOException {
    initialize(0, 3);
    for (int i = 0; i < 9; i++) {
      apply(createCommand("a" + i, 1));
    }
    apply(createCommand("b", 2));
    apply(createCommand("wide", 10));
    ClusterIdentity splitIdentity = metadata.view().identity().orElseThrow().split(3, 5);
    apply(new MetadataCommand.SplitCells(splitIdentity));
    ClusterView view = metadata.view();
    assertThat(IntStream.range(0, 9).map(i -> view.firstGroupOf("a" + i)))
        .containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9);
    assertThat(view.topic("wide").orElseThrow().groupOfPartition())
        .as("same placement as a recreated topic")
        .isEqualTo(Topic.assignRoundRobin(3, 10, 9));
    assertThat(view.topic("__consumer_offsets").orElseThrow().groupOfPartition())
        .containsExactly(1, 2, 3);
    assertThat(splitIdentity.split(2, 6).coordinatorCount()).isEqualTo(3);
    assertThat(MetadataCodec.decodeView(MetadataCodec.encodeView(view))).isEqualTo(view);
    apply(new MetadataCommand.SplitCells(splitIdentity));
    assertThat(metadata.view()).isEqualTo(view.withAppliedIndex(index));
  }
}
