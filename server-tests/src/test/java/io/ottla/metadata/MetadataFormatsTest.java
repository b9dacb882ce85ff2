package io.ottla.metadata;

import io.ottla.log.batch.Compression;
import io.ottla.replication.group.Entry;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * The bytes of a metadata group's checkpoint. {@link MetadataCodecTest} has those of its entries.
 */
class MetadataFormatsTest {
  private static final TopicConfig CONFIG =
      new TopicConfig(0.25, 1 << 20, 4096, Compression.ZSTD, CleanupPolicy.COMPACT, 1000);

  @Test
  void aCheckpointKeepsItsBytes() throws IOException {
    Topic restored = new Topic(new UUID(0, 3), "restored", List.of(1), CONFIG, 17);
    List<MetadataCommand> commands =
        List.of(
            new MetadataCommand.InitializeCluster(Fixtures.identity(7, 1)),
            new MetadataCommand.CreateTopic(new UUID(0, 1), "liked", 2, CONFIG),
            new MetadataCommand.CreateTopic(new UUID(0, 2), "deleted", 1, CONFIG),
            new MetadataCommand.DeleteTopic(new UUID(0, 2)),
            new MetadataCommand.BeginRestore(List.of(restored)),
            new MetadataCommand.RegisterConsumer(Optional.of("g1")),
            new MetadataCommand.RegisterProducer("web-1"),
            new MetadataCommand.AllocateProducerIds(100));
    ClusterMetadata metadata = new ClusterMetadata(_ -> {});
    metadata.restore(Optional.empty());
    long index = 0;
    for (MetadataCommand command : commands) {
      index++;
      metadata.apply(new Entry(index, 1, 1_000 * index, MetadataCodec.encode(command)));
    }

    Golden golden = Golden.named("metadata-group");
    golden.add("the state in a checkpoint", metadata.capture().state());
    golden.verify();
  }
}
