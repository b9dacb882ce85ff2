package io.ottla.cluster.backup.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.datagroup.PartitionMetadata;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionListener;
import io.ottla.storage.log.LogCheckpoint;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Replays forged state that has valid checksums, with a small limit. */
class ReplayMemoryTest {
  private static final int LIMIT_BYTES = 64 << 10;
  private static final int MANY = 2_000;
  private static final String EXCEEDED = "the state in the backup needs more than";
  // The ordinals of StateComponent.Tag.
  private static final int GROUPS = 0;
  private static final int QUEUES = 1;
  private static final int TRANSACTIONS = 2;

  /** The size of no partitions, no expired producers and no split, apart from its children. */
  private static final int BYTES_BEFORE_CHILDREN = 32;

  private static final UUID TOPIC_ID = new UUID(7, 7);
  private static final PartitionConfig CONFIG =
      PartitionConfig.of(TopicConfig.defaults(-1).withSegmentBytes(1024));

  private final ReplayMemory memory = new ReplayMemory(Long.MAX_VALUE, LIMIT_BYTES);
  private ScriptedBackup backup;
  @TempDir Path scratch;

  @BeforeEach
  void createBackup() throws IOException {
    backup = new ScriptedBackup();
  }

  /** These sections are truncated or malformed, so decoding them would cause another error. */
  static Stream<Arguments> sections() {
    byte[] json = ("[" + "{},".repeat(MANY) + "1]").getBytes(UTF_8);
    return Stream.of(
        argumentSet("partitions", afterZeros(0).putInt(MANY)),
        argumentSet("group records", section(GROUPS, afterZeros(0).putInt(1).putInt(MANY))),
        argumentSet(
            "values of a group record",
            section(
                GROUPS, afterZeros(0).putInt(1).putInt(1).putInt(json.length).put(json).putInt(0))),
        argumentSet("expired producers", afterZeros(4).putInt(MANY)),
        argumentSet("HTTP producers", afterLog().putInt(MANY)),
        argumentSet("Kafka producers", afterLog().putInt(0).putInt(MANY)),
        argumentSet("queues", section(QUEUES, afterZeros(24).putInt(MANY))),
        argumentSet(
            "scheduled events",
            section(QUEUES, afterZeros(28).putInt(1).put(new byte[36]).putInt(MANY))),
        argumentSet("children of a split", afterZeros(BYTES_BEFORE_CHILDREN).putInt(MANY)),
        argumentSet(
            "transactions", section(TRANSACTIONS, afterZeros(0).putInt(json.length).put(json))));
  }

  private static ByteBuffer section(int tag, ByteBuffer body) {
    ByteBuffer state = afterZeros(BYTES_BEFORE_CHILDREN).putInt(0).putInt(1);
    return state.put((byte) tag).putInt(body.position()).put(body.flip());
  }

  /** Returns the start of a list with one partition, up to its producers. */
  private static ByteBuffer afterLog() {
    var metadata = new PartitionMetadata(TOPIC_ID, "t", 0, 1, 0);
    return afterZeros(0)
        .putInt(1)
        .put(RecordCodecs.of(PartitionMetadata.class).encode(metadata))
        .put(RecordCodecs.of(PartitionConfig.class).encode(CONFIG))
        .put(RecordCodecs.of(LogCheckpoint.class).encode(LogCheckpoint.emptyAt(0)));
  }

  private static ByteBuffer afterZeros(int count) {
    return ByteBuffer.allocate(LIMIT_BYTES).position(count);
  }

  @ParameterizedTest
  @MethodSource("sections")
  void checkpointIsRejectedBeforeItsElementsAreDecoded(ByteBuffer content) throws IOException {
    forgeState(1, content);

    assertThatThrownBy(() -> replay(Set.of(1))).hasMessageContaining(EXCEEDED);
    assertThat(scratch).isEmptyDirectory();
  }

  @Test
  void groupsThatFitSeparatelyAreLimitedTogether() throws IOException {
    for (int group = 1; group <= ScriptedBackup.GROUPS; group++) {
      ByteBuffer expiredProducers = afterZeros(4).putInt(300);
      for (long id = 0; id < 600; id += 2) {
        expiredProducers.putLong(id).putLong(id);
      }
      forgeState(group, expiredProducers.put(new byte[32])); // The rest is empty.
    }
    replay(Set.of(1));

    assertThatThrownBy(() -> replay(Set.of(1, 2, 3))).hasMessageContaining(EXCEEDED);
  }

  @Test
  void partitionsInTheWalAreLimited() throws IOException {
    replay(Set.of(1));
    for (int partition = 0; partition < 30; partition++) {
      backup.forge(new DataCommand.CreatePartition(TOPIC_ID, "forged", partition, CONFIG));
    }

    assertThatThrownBy(() -> replay(Set.of(1))).hasMessageContaining(EXCEEDED);
  }

  @Test
  void segmentsAreCountedBeforeAndAfterDecoding() throws IOException {
    try (var group = newGroup();
        var restored = newGroup()) {
      group.restore(Optional.empty());
      apply(group, new DataCommand.CreatePartition(TOPIC_ID, "t", 0, CONFIG));
      memory.measure(List.of(group));

      for (int i = 0; i < 200; i++) {
        var batch = new RecordBatchBuilder(Compression.NONE);
        batch.append(1, null, ByteBuffer.allocate(600), List.of());
        apply(group, new DataCommand.Append(TOPIC_ID, 0, batch.build(), Optional.empty()));
      }
      byte[] state = group.capture().state();

      assertThatThrownBy(() -> memory.measure(List.of(group))).hasMessageContaining(EXCEEDED);
      assertThatThrownBy(() -> memory.enforce(() -> restored.restore(Optional.of(state))))
          .hasMessageContaining(EXCEEDED);
    }
  }

  private static DataGroupStateMachine newGroup() throws IOException {
    var disk = new SimulatedDisk();
    return new DataGroupStateMachine(
        1,
        disk,
        PartitionDirectories.open(disk, Path.of("/broker")),
        new OpenFileCache(10),
        PartitionListener.NONE,
        OtherReplicas.NONE);
  }

  private static void apply(DataGroupStateMachine group, DataCommand command) throws IOException {
    group.apply(
        TestEntries.of(
            group.lastContentIndex() + 1, 1, 1, DataEntryCodec.encode(List.of(command))));
  }

  private void forgeState(int group, ByteBuffer content) throws IOException {
    ByteBuffer state = afterZeros(0).put((byte) 3).putInt(group).put(content.flip());
    backup.forgeCheckpoint(
        group, new Checkpoint(new UUID(0, group), 1, 0, List.of(), state.flip()).toBytes());
  }

  private void replay(Set<Integer> groups) throws IOException {
    var directory = new ScratchDirectory(new SystemDisk(), DiskReserve.automatic(), scratch);
    try (var point = RestoreChain.load(backup.archive, backup.cut());
        var replay =
            new Replay(
                point,
                directory.resolve("replay"),
                2,
                new ReplayMemory(Long.MAX_VALUE, LIMIT_BYTES))) {
      replay.load(groups, _ -> RestoreScope.ALL, RestoreProgress.NONE);
    }
  }
}
