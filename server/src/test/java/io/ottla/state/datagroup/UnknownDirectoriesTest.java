package io.ottla.state.datagroup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.datagroup.DataCommand.DropPartition;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * A directory with corrupt or missing metadata may still belong to a partition. Verifies that no
 * other partition takes over its name or its files.
 */
class UnknownDirectoriesTest {
  private static final UUID OLD_ID = new UUID(1, 1);
  private static final UUID NEW_ID = new UUID(3, 3);
  private static final PartitionConfig CONFIG =
      TestPartitionConfigs.of(4096, 60_000, -1, -1, false);
  private static final Path BROKER_DIR = Path.of("/broker-1");
  private static final Path TOPICS_DIR = BROKER_DIR.resolve("topics");
  private static final Path PLAIN_DIR = TOPICS_DIR.resolve("liked-0");
  private static final Path DELETED_DIR = TOPICS_DIR.resolve("liked-0." + OLD_ID + ".deleted");
  private static final String SEGMENT = "00000000000000000000.log";

  private final Disk disk = new SimulatedDisk();
  private long index;

  @Test
  void newPartitionWithSameNameDoesNotTakeOverUnknownDirectory() throws IOException {
    DataGroupStateMachine oldOwner = open(1, directories(), Optional.empty());
    apply(oldOwner, create(OLD_ID), append(OLD_ID, "old"));
    byte[] checkpoint = checkpoint(oldOwner);
    oldOwner.close();
    byte[] segment = disk.readAll(PLAIN_DIR.resolve(SEGMENT));
    corruptMetadata(PLAIN_DIR);

    PartitionDirectories directories = directories();
    DataGroupStateMachine newOwner = open(2, directories, Optional.empty());
    apply(newOwner, create(NEW_ID), append(NEW_ID, "new"));
    oldOwner = open(1, directories, Optional.of(checkpoint));

    assertHasSegment(oldOwner, OLD_ID, segment);
    assertThat(newOwner.reader().offsets(NEW_ID, 0).orElseThrow().logEndOffset()).isEqualTo(1);
    oldOwner.close();
    newOwner.close();
  }

  @Test
  void rebuildDoesNotDeleteSegmentsOfGroupThatReusedDirectoryName() throws IOException {
    PartitionDirectories directories = directories();
    DataGroupStateMachine oldOwner = open(1, directories, Optional.empty());
    byte[] withoutPartition = checkpoint(oldOwner);
    apply(oldOwner, create(OLD_ID), append(OLD_ID, "old"));
    FileCheck check = oldOwner.fileCheck(withoutPartition);

    apply(oldOwner, new DropPartition(OLD_ID, 0));
    DataGroupStateMachine newOwner = open(2, directories, Optional.empty());
    apply(newOwner, create(NEW_ID), append(NEW_ID, "new"));

    assertThat(check.obsoleteFiles()).containsExactly(DELETED_DIR.resolve(SEGMENT));
    oldOwner.close();
    newOwner.close();
  }

  @Test
  void dropDoesNotOverwriteUnknownDirectory() throws IOException {
    disk.createDirectories(DELETED_DIR);
    disk.writeDurably(DELETED_DIR.resolve(SEGMENT), new byte[] {1, 2, 3});
    DataGroupStateMachine stateMachine = open(1, directories(), Optional.empty());

    apply(stateMachine, create(OLD_ID), append(OLD_ID, "old"));
    apply(stateMachine, new DropPartition(OLD_ID, 0));
    checkpoint(stateMachine);

    assertThat(disk.readAll(DELETED_DIR.resolve(SEGMENT))).isEqualTo(new byte[] {1, 2, 3});
    assertThat(stateMachine.ownedDirectories()).isEmpty();
    stateMachine.close();
  }

  @Test
  void undoingDropDoesNotOverwriteUnknownDirectory() throws IOException {
    DataGroupStateMachine stateMachine = open(1, directories(), Optional.empty());
    apply(stateMachine, create(OLD_ID), append(OLD_ID, "old"));
    byte[] checkpoint = checkpoint(stateMachine);
    byte[] segment = disk.readAll(PLAIN_DIR.resolve(SEGMENT));
    apply(stateMachine, new DropPartition(OLD_ID, 0));
    stateMachine.close();
    disk.createDirectories(PLAIN_DIR);
    disk.writeDurably(PLAIN_DIR.resolve(SEGMENT), new byte[] {1, 2, 3});

    stateMachine = open(1, directories(), Optional.of(checkpoint));

    assertHasSegment(stateMachine, OLD_ID, segment);
    assertThat(disk.readAll(PLAIN_DIR.resolve(SEGMENT))).isEqualTo(new byte[] {1, 2, 3});
    stateMachine.close();
  }

  @Test
  void restorePrefersDirectoryWhoseNameContainsTopicId() throws IOException {
    PartitionDirectories directories = directories();
    DataGroupStateMachine oldOwner = open(1, directories, Optional.empty());
    apply(oldOwner, create(OLD_ID), append(OLD_ID, "old"));
    byte[] checkpoint = checkpoint(oldOwner);
    byte[] oldSegment = disk.readAll(PLAIN_DIR.resolve(SEGMENT));
    apply(oldOwner, new DropPartition(OLD_ID, 0));
    DataGroupStateMachine newOwner = open(2, directories, Optional.empty());
    apply(newOwner, create(NEW_ID), append(NEW_ID, "new"));
    byte[] newCheckpoint = checkpoint(newOwner);
    byte[] newSegment = disk.readAll(PLAIN_DIR.resolve(SEGMENT));
    oldOwner.close();
    newOwner.close();
    corruptMetadata(DELETED_DIR);
    corruptMetadata(PLAIN_DIR);

    directories = directories();
    oldOwner = open(1, directories, Optional.of(checkpoint));
    newOwner = open(2, directories, Optional.of(newCheckpoint));

    assertHasSegment(oldOwner, OLD_ID, oldSegment);
    assertHasSegment(newOwner, NEW_ID, newSegment);
    oldOwner.close();
    newOwner.close();
  }

  @Test
  void directoryNameStaysReservedUntilQuarantineSucceeds() throws IOException {
    disk.createDirectories(PLAIN_DIR);
    PartitionDirectories directories = directories();
    PartitionMetadata metadata = new PartitionMetadata(NEW_ID, "liked", 0, 2, 1);

    assertThatThrownBy(() ->
            directories.quarantineUnowned(moved -> {
              throw new IOException("simulated full disk");
            }))
        .hasMessage("simulated full disk");

    assertThat(directories.reserveName(metadata)).isEqualTo("liked-0." + NEW_ID);
    List<Path> moved = new ArrayList<>();
    directories.quarantineUnowned(paths -> {
      moved.addAll(paths);
      disk.deleteTree(PLAIN_DIR);
    });
    assertThat(moved).containsExactly(Path.of("topics/liked-0"));
    assertThat(directories.reserveName(metadata)).isEqualTo("liked-0");
  }

  private void assertHasSegment(DataGroupStateMachine stateMachine, UUID topicId, byte[] segment)
      throws IOException {
    PartitionReplica replica = stateMachine.partition(topicId, 0).orElseThrow();
    assertThat(replica.repair().knownCorruptRanges()).isEmpty();
    assertThat(disk.readAll(TOPICS_DIR.resolve(replica.directoryName()).resolve(SEGMENT)))
        .isEqualTo(segment);
  }

  private void corruptMetadata(Path directory) throws IOException {
    disk.writeDurably(directory.resolve(PartitionMetadata.FILE_NAME), new byte[] {1, 2, 3});
  }

  private void apply(DataGroupStateMachine stateMachine, DataCommand... commands)
      throws IOException {
    index++;
    stateMachine.apply(TestEntries.of(index, 1, 10, DataEntryCodec.encode(List.of(commands))));
  }

  private static CreatePartition create(UUID topicId) {
    return new CreatePartition(topicId, "liked", 0, CONFIG);
  }

  private static Append append(UUID topicId, String value) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(1, null, ByteBuffer.wrap(value.getBytes(UTF_8)), List.of());
    return new Append(topicId, 0, batch.build(), Optional.empty());
  }

  private static byte[] checkpoint(DataGroupStateMachine stateMachine) throws IOException {
    Capture capture = stateMachine.capture();
    capture.force();
    byte[] state = capture.state();
    capture.obsoleteFiles().release();
    return state;
  }

  private PartitionDirectories directories() throws IOException {
    return PartitionDirectories.open(disk, BROKER_DIR);
  }

  private DataGroupStateMachine open(
      int group, PartitionDirectories directories, Optional<byte[]> savedState) throws IOException {
    DataGroupStateMachine stateMachine =
        new DataGroupStateMachine(
            group,
            disk,
            directories,
            new OpenFileCache(10),
            PartitionListener.NONE,
            OtherReplicas.NONE);
    stateMachine.restore(savedState);
    return stateMachine;
  }
}
