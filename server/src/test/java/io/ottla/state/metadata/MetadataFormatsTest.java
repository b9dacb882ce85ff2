package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.storage.record.Compression;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Compares the checkpoint format of the metadata group with golden files. {@link MetadataCodecTest}
 * covers the entry format.
 */
class MetadataFormatsTest {
  private static final TopicConfig CONFIG =
      TopicConfig.defaults(0.25)
          .withRetentionBytes(1 << 20)
          .withSegmentBytes(4096)
          .withCompression(Compression.ZSTD)
          .withCleanupPolicy(CleanupPolicy.COMPACT)
          .withMaxRecordBytes(1000);

  @Test
  void checkpointMatchesGoldenFile() throws IOException {
    Topic restored = new Topic(new UUID(0, 3), "restored", List.of(1), CONFIG, 17);
    List<MetadataCommand> commands =
        List.of(
            new MetadataCommand.InitializeCluster(Fixtures.identity(7, 1)),
            new MetadataCommand.CreateTopic(new UUID(0, 1), "liked", 2, CONFIG),
            new MetadataCommand.CreateTopic(new UUID(0, 2), "deleted", 1, CONFIG),
            new MetadataCommand.DeleteTopic(new UUID(0, 2)),
            new MetadataCommand.BeginRestore(List.of(restored)),
            new MetadataCommand.RegisterConsumer(Optional.of("g1"), Owner.ANONYMOUS),
            new MetadataCommand.RegisterProducer("web-1", Owner.ANONYMOUS),
            new MetadataCommand.AllocateProducerIds(100));
    MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});
    metadata.restore(Optional.empty());
    long index = 0;
    for (MetadataCommand command : commands) {
      index++;
      metadata.apply(TestEntries.of(index, 1, 1_000 * index, MetadataCodec.encode(command)));
    }

    Golden golden = Golden.named("metadata-group");
    golden.add("the state in a checkpoint", metadata.capture().state());
    golden.verify();
  }

  @Test
  void queueMatchesGoldenFileAndIgnoresStaleReplacement() throws IOException {
    var sources = List.of(new QueueSource(9, "liked", new UUID(0, 1), List.of(3L, 4L)));
    var webhook = Optional.of(new Webhook("https://shop.example", List.of("whsec_AA=="), 5));
    var queue =
        new Queue(
            new UUID(0, 2), "q", sources, QueueSettings.defaults(7), webhook, Owner.ANONYMOUS);
    var create = new MetadataCommand.ReplaceQueue("q", Optional.empty(), Optional.of(queue));
    var stale =
        new MetadataCommand.ReplaceQueue("q", Optional.of(queue.with(List.of())), Optional.empty());
    MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});
    long index = 0;
    for (MetadataCommand command :
        List.of(new MetadataCommand.InitializeCluster(Fixtures.identity(7, 1)), create, stale)) {
      metadata.apply(TestEntries.of(++index, 1, 1_000, MetadataCodec.encode(command)));
    }

    metadata.restore(Optional.of(metadata.capture().state()));

    assertThat(metadata.view().queues()).containsExactly(queue);
    Golden golden = Golden.named("queue-metadata");
    golden.add("the entry", MetadataCodec.encode(create));
    golden.add("the state in a checkpoint", metadata.capture().state());
    golden.verify();
  }

  @Test
  void queuesAreCreatedTogetherOrNotAtAll() throws IOException {
    MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});
    var first = new MetadataCommand.CreateQueues(List.of(queueNamed("a", 1), queueNamed("b", 2)));
    var conflicting =
        new MetadataCommand.CreateQueues(List.of(queueNamed("c", 3), queueNamed("b", 4)));
    long index = 0;

    for (MetadataCommand command :
        List.of(
            new MetadataCommand.InitializeCluster(Fixtures.identity(7, 1)),
            first,
            first,
            conflicting)) {
      metadata.apply(TestEntries.of(++index, 1, 1_000, MetadataCodec.encode(command)));
    }

    assertThat(metadata.view().queues()).containsExactlyElementsOf(first.queues());
  }

  @Test
  void heldQueueMatchesGoldenFile() throws IOException {
    Queue held = queueNamed("q", 1).with(new Holds(Map.of("*", 1000L, "liked", 2000L)));
    var create = new MetadataCommand.ReplaceQueue("q", Optional.empty(), Optional.of(held));
    MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});
    long index = 0;
    for (MetadataCommand command :
        List.of(new MetadataCommand.InitializeCluster(Fixtures.identity(7, 1)), create)) {
      metadata.apply(TestEntries.of(++index, 1, 1_000, MetadataCodec.encode(command)));
    }

    metadata.restore(Optional.of(metadata.capture().state()));

    assertThat(metadata.view().queues()).containsExactly(held);
    Golden golden = Golden.named("held-queue-metadata");
    golden.add("the entry", MetadataCodec.encode(create));
    golden.verify();
  }

  private static Queue queueNamed(String name, long id) {
    return new Queue(
        new UUID(0, id),
        name,
        List.of(),
        QueueSettings.defaults(7),
        Optional.empty(),
        Owner.ANONYMOUS);
  }

  @Test
  void topicSettingsMatchGoldenFile() throws IOException {
    TopicConfig config =
        CONFIG
            .with(TopicSetting.SEGMENT_MS, "100")
            .with(TopicSetting.CLEANUP_POLICY, "")
            .withDeclaredReplicas(1);
    var create = new MetadataCommand.CreateTopic(new UUID(0, 1), "liked", 1, config);
    var reject = new MetadataCommand.RecordRejectedTopic("audit");
    MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});
    long index = 0;
    for (MetadataCommand command :
        List.of(new MetadataCommand.InitializeCluster(Fixtures.identity(7, 1)), create, reject)) {
      metadata.apply(TestEntries.of(++index, 1, 1_000, MetadataCodec.encode(command)));
    }

    metadata.restore(Optional.of(metadata.capture().state()));

    assertThat(metadata.view().topic("liked").orElseThrow().config()).isEqualTo(config);
    Golden golden = Golden.named("topic-settings");
    golden.add("the entry for a topic", MetadataCodec.encode(create));
    golden.add("the entry for a rejection", MetadataCodec.encode(reject));
    golden.add("the state in a checkpoint", metadata.capture().state());
    golden.verify();
  }
}
