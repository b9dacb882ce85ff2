package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.datagroup.DataCommand.AlterPartition;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.Compact;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.datagroup.DataCommand.DropPartition;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataGroupStateMachineTest {
  private static final UUID TOPIC_ID = new UUID(1, 1);
  private static final UUID OFFSETS_TOPIC_ID = new UUID(2, 2);
  private static final PartitionConfig CONFIG =
      TestPartitionConfigs.of(4096, 60_000, -1, -1, false);

  @TempDir Path brokerDir;
  private final SystemDisk disk = new SystemDisk();
  private final List<String> notifications = new ArrayList<>();
  private DataGroupStateMachine stateMachine;
  private long index;

  @BeforeEach
  void openStateMachine() throws IOException {
    stateMachine = open(Optional.empty());
  }

  private DataGroupStateMachine open(Optional<byte[]> checkpoint) throws IOException {
    PartitionListener listener =
        new PartitionListener() {
          @Override
          public void onAppend(UUID topicId, int partition, long endOffset) {
            notifications.add(partition + " to " + endOffset);
          }

          @Override
          public void onDrop(UUID topicId, int partition) {
            notifications.add(partition + " dropped");
          }
        };
    DataGroupStateMachine opened =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, brokerDir),
            new OpenFileCache(10),
            listener,
            OtherReplicas.NONE);
    opened.restore(checkpoint);
    return opened;
  }

  @Test
  void createsPartitionDirectoryWithKafkaMetadataFile() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG));

    Path directory = brokerDir.resolve("topics/liked-0");
    assertThat(directory.resolve("00000000000000000000.log")).exists();
    assertThat(directory.resolve("partition.metadata"))
        .hasContent(
            """
            version: 0
            topic_id: AAAAAAAAAAEAAAAAAAAAAQ
            group: 1
            partition: 0
            topic: liked
            incarnation: 65536
            crc32c: 874c5304
            """);
    assertThat(stateMachine.ownedDirectories()).containsExactly(Path.of("topics/liked-0"));
    assertThat(Uuid.fromString("AAAAAAAAAAEAAAAAAAAAAQ")).isEqualTo(new Uuid(1, 1));
  }

  @Test
  void missingPartitionFailsOnlyItsOwnBatch() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG));

    List<CommandResult> results =
        apply(append(TOPIC_ID, 1, "x"), append(TOPIC_ID, 0, "a", "b"), append(TOPIC_ID, 0, "c"));

    assertThat(results)
        .containsExactly(
            CommandResult.NO_SUCH_PARTITION,
            new CommandResult.Appended(0),
            new CommandResult.Appended(2));
    assertThat(notifications).containsExactly("0 to 0", "0 to 2", "0 to 3");
  }

  @Test
  void rejectsInvalidBatchWithoutAffectingOthers() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG));
    ByteBuffer truncated = batch("a").slice(0, 60);

    List<CommandResult> results =
        apply(
            new Append(TOPIC_ID, 0, ByteBuffer.allocate(0), Optional.empty()),
            new Append(TOPIC_ID, 0, truncated, Optional.empty()),
            append(TOPIC_ID, 0, "a"));

    assertThat(results)
        .containsExactly(
            CommandResult.INVALID_BATCH,
            CommandResult.INVALID_BATCH,
            new CommandResult.Appended(0));
  }

  @Test
  void createPartitionIsIdempotent() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG));
    apply(append(TOPIC_ID, 0, "a"));

    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG));

    assertThat(logInfo(TOPIC_ID).offsets().logEndOffset()).isEqualTo(1);
  }

  @Test
  void keepsFilesOfDroppedPartitionUntilDropIsCheckpointed() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG), append(TOPIC_ID, 0, "old"));
    Capture captureBeforeDrop = stateMachine.capture();
    UUID recreatedId = new UUID(3, 3);

    apply(new DropPartition(TOPIC_ID, 0));
    apply(new CreatePartition(recreatedId, "liked", 0, CONFIG));

    Path deletedDir = brokerDir.resolve("topics/liked-0." + TOPIC_ID + ".deleted");
    assertThat(deletedDir.resolve("00000000000000000000.log")).exists();
    assertThat(brokerDir.resolve("topics/liked-0")).exists();
    captureBeforeDrop.force();
    captureBeforeDrop.obsoleteFiles().release();
    assertThat(deletedDir).exists();
    checkpoint();
    assertThat(deletedDir).doesNotExist();
    assertThat(stateMachine.reader().read(TOPIC_ID, 0, 0, 100))
        .isEqualTo(new PartitionRead.NoSuchPartition());
    assertThat(logInfo(recreatedId).offsets().logEndOffset()).isZero();
    assertThat(notifications).endsWith("0 dropped", "0 to 0");
  }

  @Test
  void restoringOlderCheckpointUndoesDrop() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG), append(TOPIC_ID, 0, "old"));
    byte[] checkpoint = checkpoint();
    apply(append(TOPIC_ID, 0, "later"), new DropPartition(TOPIC_ID, 0));
    apply(new CreatePartition(new UUID(3, 3), "liked", 0, CONFIG));
    stateMachine.close();

    stateMachine = open(Optional.of(checkpoint));

    assertThat(stateMachine.partitions()).hasSize(1);
    assertThat(logInfo(TOPIC_ID).offsets().logEndOffset()).isEqualTo(1);
    assertThat(stateMachine.capture().state()).isEqualTo(checkpoint);
    assertThat(stateMachine.ownedDirectories()).containsExactly(logInfo(TOPIC_ID).directory());
  }

  @Test
  void restoreRewritesCorruptMetadataButFailsOnMissingDirectory() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG), append(TOPIC_ID, 0, "a"));
    byte[] checkpoint = checkpoint();
    stateMachine.close();
    Path metadata = brokerDir.resolve("topics/liked-0/partition.metadata");
    byte[] original = Files.readAllBytes(metadata);
    Files.write(metadata, new byte[] {1, 2, 3});

    stateMachine = open(Optional.of(checkpoint));

    assertThat(logInfo(TOPIC_ID).offsets().logEndOffset()).isEqualTo(1);
    assertThat(metadata).hasBinaryContent(original);
    stateMachine.close();
    disk.deleteTree(brokerDir.resolve("topics/liked-0"));
    assertThatThrownBy(() -> open(Optional.of(checkpoint)))
        .isInstanceOf(LostReplicaException.class)
        .hasMessageContaining("liked-0");
  }

  @Test
  void maxLengthTopicNameFitsFileNameLimit() throws IOException {
    String name = "t".repeat(249);
    apply(new CreatePartition(TOPIC_ID, name, 999, CONFIG));
    apply(new CreatePartition(new UUID(5, 5), name, 999, CONFIG));
    apply(new DropPartition(TOPIC_ID, 999), new DropPartition(new UUID(5, 5), 999));

    assertThat(stateMachine.ownedDirectories()).hasSize(2);
    checkpoint();
    assertThat(stateMachine.ownedDirectories()).isEmpty();
  }

  @Test
  void appliesAlterAndTrimCommands() throws IOException {
    PartitionConfig small = TestPartitionConfigs.of(100, 60_000, 1000, -1, false);
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG));
    apply(new AlterPartition(TOPIC_ID, 0, small));
    for (int i = 0; i < 5; i++) {
      apply(append(TOPIC_ID, 0, "v" + i));
    }

    apply(new AdvanceLogStartOffset(TOPIC_ID, 0, 3));
    assertThat(logInfo(TOPIC_ID).offsets().logStartOffset()).isEqualTo(3);
    apply(new AdvanceLogStartOffset(TOPIC_ID, 0, 1), new AdvanceLogStartOffset(TOPIC_ID, 0, 99));

    PartitionReplica replica = stateMachine.partition(TOPIC_ID, 0).orElseThrow();
    assertThat(replica.config()).isEqualTo(small);
    assertThat(replica.startOffset()).isEqualTo(5);
    assertThat(stateMachine.reader().read(TOPIC_ID, 0, 4, 100))
        .isEqualTo(new PartitionRead.OutOfRange(new LogOffsets(5, 5, 5)));
  }

  @Test
  void compactsOnlyPartitionsWithCompactionEnabled() throws IOException {
    PartitionConfig small = TestPartitionConfigs.of(100, 60_000, -1, -1, false);
    apply(new CreatePartition(TOPIC_ID, "liked", 0, small));
    for (int i = 0; i < 5; i++) {
      apply(append(TOPIC_ID, 0, "v" + i));
    }
    PartitionReplica replica = stateMachine.partition(TOPIC_ID, 0).orElseThrow();
    long activeBaseOffset = replica.segments().getLast().baseOffset();
    RetainedOffsets.Builder retained = new RetainedOffsets.Builder(0);
    retained.remove(0);
    Compaction compaction = new Compaction(0, activeBaseOffset, Compression.NONE, retained.build());

    assertThat(apply(new Compact(TOPIC_ID, 0, compaction), new Compact(TOPIC_ID, 1, compaction)))
        .containsExactly(CommandResult.NOT_COMPACTED, CommandResult.NO_SUCH_PARTITION);
    assertThat(replica.segments()).hasSizeGreaterThan(2);
    apply(new AlterPartition(TOPIC_ID, 0, TestPartitionConfigs.of(100, 60_000, -1, -1, true)));
    assertThat(apply(new Compact(TOPIC_ID, 0, compaction), new Compact(TOPIC_ID, 0, compaction)))
        .containsExactly(CommandResult.DONE, CommandResult.DONE);
    assertThat(replica.segments()).hasSize(2);
    assertThat(replica.segments().getFirst().compactions()).isEqualTo(2);
  }

  @Test
  void corruptionDuringCompactionThrowsLostReplicaException() throws IOException {
    apply(
        new CreatePartition(
            TOPIC_ID, "liked", 0, TestPartitionConfigs.of(100, 60_000, -1, -1, true)),
        append(TOPIC_ID, 0, "a"),
        append(TOPIC_ID, 0, "b"));
    PartitionReplica replica = stateMachine.partition(TOPIC_ID, 0).orElseThrow();
    long activeBaseOffset = replica.segments().getLast().baseOffset();
    Path file = brokerDir.resolve("topics/liked-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(file);
    bytes[65] ^= 4;
    Files.write(file, bytes);
    RetainedOffsets retainAll = new RetainedOffsets.Builder(0).build();

    assertThatThrownBy(() ->
            apply(
                new Compact(
                    TOPIC_ID, 0, new Compaction(0, activeBaseOffset, Compression.NONE, retainAll))))
        .isInstanceOf(LostReplicaException.class)
        .hasMessageContaining(file.getParent().getFileName() + "/" + file.getFileName());
  }

  @Test
  void capsSegmentSizeOfCompactedPartitions() {
    TopicConfig large =
        TopicConfig.defaults(-1)
            .withCompression(Compression.NONE)
            .withCleanupPolicy(CleanupPolicy.COMPACT)
            .withMaxRecordBytes(1000);
    TopicConfig small =
        TopicConfig.defaults(-1)
            .withSegmentBytes(4096)
            .withCompression(Compression.NONE)
            .withCleanupPolicy(CleanupPolicy.COMPACT)
            .withMaxRecordBytes(1000);

    assertThat(PartitionConfig.of(large).segmentBytes()).isEqualTo(16 << 20);
    assertThat(PartitionConfig.of(small).segmentBytes()).isEqualTo(4096);
    assertThat(PartitionConfig.of(TopicConfig.defaults(1)).segmentBytes())
        .isEqualTo(TopicConfig.DEFAULT_SEGMENT_BYTES);
  }

  @Test
  void looksUpOffsetByTimestamp() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG), append(TOPIC_ID, 0, "a", "b"));

    assertThat(stateMachine.reader().offsetForTimestamp(TOPIC_ID, 0, 1))
        .isEqualTo(new OffsetLookup.Found(1, 1, 1));
    assertThat(stateMachine.reader().offsetForTimestamp(TOPIC_ID, 0, 9))
        .isEqualTo(new OffsetLookup.NotFound(2));
    assertThat(stateMachine.reader().offsetForTimestamp(TOPIC_ID, 7, 9))
        .isEqualTo(new OffsetLookup.NoSuchPartition());
  }

  @Test
  void offsetsTopicRecordsUpdateGroupsAndSurviveRestore() throws IOException {
    TopicPartition partition = new TopicPartition(TOPIC_ID, 0);
    CommittedOffset offset = new CommittedOffset("liked", 18, 3, true, "", 99, 0);
    GroupRecord record = new GroupRecord.OffsetSet("g1", partition, offset);
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.LZ4);
    builder.append(
        0, GroupRecordJson.key(record), GroupRecordJson.value(record).orElseThrow(), List.of());
    apply(new CreatePartition(OFFSETS_TOPIC_ID, Names.CONSUMER_OFFSETS, 0, CONFIG));

    apply(new Append(OFFSETS_TOPIC_ID, 0, builder.build(), Optional.empty()));

    assertThat(stateMachine.groups().group("g1").orElseThrow().offset(partition)).hasValue(offset);
    byte[] checkpoint = checkpoint();
    stateMachine.close();
    stateMachine = open(Optional.of(checkpoint));
    assertThat(stateMachine.groups().group("g1").orElseThrow().offset(partition)).hasValue(offset);
  }

  @Test
  void restoreIgnoresDirectoriesOfOtherDataGroups() throws IOException {
    apply(new CreatePartition(TOPIC_ID, "liked", 0, CONFIG), append(TOPIC_ID, 0, "mine"));
    PartitionDirectories directories = PartitionDirectories.open(disk, brokerDir);
    DataGroupStateMachine otherGroup =
        new DataGroupStateMachine(
            2,
            disk,
            directories,
            new OpenFileCache(10),
            PartitionListener.NONE,
            OtherReplicas.NONE);

    otherGroup.restore(Optional.empty());

    assertThat(otherGroup.ownedDirectories()).isEmpty();
    assertThat(logInfo(TOPIC_ID).offsets().logEndOffset()).isEqualTo(1);
    otherGroup.close();
  }

  private PartitionReader.LogInfo logInfo(UUID topicId) {
    return stateMachine.reader().logInfo(topicId, 0).orElseThrow();
  }

  private byte[] checkpoint() throws IOException {
    Capture capture = stateMachine.capture();
    capture.force();
    byte[] state = capture.state();
    capture.obsoleteFiles().release();
    return state;
  }

  private List<CommandResult> apply(DataCommand... commands) throws IOException {
    index++;
    Entry entry = TestEntries.of(index, 1, index * 10, DataEntryCodec.encode(List.of(commands)));
    return stateMachine.apply(entry);
  }

  private static Append append(UUID topicId, int partition, String... values) {
    return new Append(topicId, partition, batch(values), Optional.empty());
  }

  /** Builds a batch with one record per value and timestamps 0, 1, 2 and so on. */
  private static ByteBuffer batch(String... values) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    for (int i = 0; i < values.length; i++) {
      byte[] value = values[i].getBytes(StandardCharsets.UTF_8);
      builder.append(i, null, ByteBuffer.wrap(value), List.of());
    }
    return builder.build();
  }
}
