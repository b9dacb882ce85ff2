package io.ottla.state.datagroup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how the owner of a partition directory is determined when its metadata file is corrupt or
 * outdated.
 */
class PartitionMetadataTest {
  private static final UUID TOPIC_ID = new UUID(1, 1);
  private static final PartitionConfig CONFIG =
      TestPartitionConfigs.of(4096, 60_000, -1, -1, false);
  private static final Path BROKER_DIR = Path.of("/broker-1");
  private static final Path PLAIN_DIR = BROKER_DIR.resolve("topics/liked-0");
  private static final Path DIR_WITH_TOPIC_ID = BROKER_DIR.resolve("topics/liked-0." + TOPIC_ID);

  private final Disk disk = new SimulatedDisk();
  private byte[] checkpoint;
  private byte[] original;

  @BeforeEach
  void createPartition() throws IOException {
    DataGroupStateMachine stateMachine = open(1, directories(), Optional.empty());
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(1, null, ByteBuffer.wrap("a".getBytes(UTF_8)), List.of());
    stateMachine.apply(
        TestEntries.of(
            1,
            1,
            10,
            DataEntryCodec.encode(
                List.of(
                    new CreatePartition(TOPIC_ID, "liked", 0, CONFIG),
                    new Append(TOPIC_ID, 0, batch.build(), Optional.empty())))));
    Capture capture = stateMachine.capture();
    capture.force();
    checkpoint = capture.state();
    stateMachine.close();
    original = disk.readAll(PLAIN_DIR.resolve(PartitionMetadata.FILE_NAME));
  }

  /** One data group may drop a partition while another is scanning all directories. */
  @Test
  void concurrentlyRenamedDirectoryHasNoOwner() throws IOException {
    InvocationHandler renameAfterExistsCheck =
        (_, method, arguments) -> {
          if (method.getName().equals("exists")) {
            boolean exists = disk.exists((Path) arguments[0]);
            disk.rename(PLAIN_DIR, BROKER_DIR.resolve("topics/elsewhere"));
            return exists;
          }
          return disk.readAll((Path) arguments[0]);
        };
    Disk racingDisk =
        (Disk)
            Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, renameAfterExistsCheck);

    assertThat(PartitionMetadata.read(racingDisk, PLAIN_DIR)).isEmpty();
  }

  @Test
  void repairsAnyBitFlipWithoutDeletingData() throws IOException {
    for (Path directory : List.of(PLAIN_DIR, DIR_WITH_TOPIC_ID)) {
      if (directory.equals(DIR_WITH_TOPIC_ID)) {
        disk.rename(PLAIN_DIR, DIR_WITH_TOPIC_ID);
      }
      for (int bit = 0; bit < original.length * 8; bit++) {
        byte[] corrupt = original.clone();
        corrupt[bit / 8] ^= (byte) (1 << bit % 8);
        writeMetadata(directory, corrupt);

        assertRestoredAndRepaired(directory, "bit " + bit);
      }
    }
  }

  @Test
  void repairsFileTruncatedAtAnyLength() throws IOException {
    for (int length = 0; length < original.length; length++) {
      writeMetadata(PLAIN_DIR, Arrays.copyOf(original, length));

      assertRestoredAndRepaired(PLAIN_DIR, "length " + length);
    }
  }

  @Test
  void rewritesFileWithoutChecksum() throws IOException {
    String text = new String(original, UTF_8);
    byte[] truncated = text.substring(0, text.indexOf("crc32c: ")).getBytes(UTF_8);
    writeMetadata(PLAIN_DIR, truncated);

    assertThat(PartitionMetadata.read(disk, PLAIN_DIR)).isEmpty();
    assertRestoredAndRepaired(PLAIN_DIR, "no checksum");
  }

  @Test
  void restoresDirectoryRenamedForDeletionDespiteCorruptMetadata() throws IOException {
    Path deletedDir = BROKER_DIR.resolve("topics/liked-0." + TOPIC_ID + ".deleted");
    disk.rename(PLAIN_DIR, deletedDir);
    writeMetadata(deletedDir, new byte[] {1, 2, 3});

    assertRestoredAndRepaired(PLAIN_DIR, "renamed for deletion");
  }

  /**
   * Asserts that group 1 restores its partition and repairs the metadata file. Groups whose number
   * differs by one bit start first, because they would delete the directory if they mistook it for
   * their own.
   */
  private void assertRestoredAndRepaired(Path directory, String description) throws IOException {
    PartitionDirectories directories = directories();
    for (int group : new int[] {0, 3, 5, 9}) {
      open(group, directories, Optional.empty()).close();
    }
    DataGroupStateMachine stateMachine = open(1, directories, Optional.of(checkpoint));
    assertThat(stateMachine.reader().offsets(TOPIC_ID, 0).orElseThrow().logEndOffset())
        .as(description)
        .isEqualTo(1);
    assertThat(stateMachine.reader().logInfo(TOPIC_ID, 0).orElseThrow().sizeBytes())
        .as(description)
        .isPositive();
    assertThat(stateMachine.partitions().iterator().next().repair().knownCorruptRanges())
        .as(description)
        .isEmpty();
    assertThat(disk.readAll(directory.resolve(PartitionMetadata.FILE_NAME)))
        .as(description)
        .isEqualTo(original);
    stateMachine.close();
  }

  private void writeMetadata(Path directory, byte[] bytes) throws IOException {
    disk.writeDurably(directory.resolve(PartitionMetadata.FILE_NAME), bytes);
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
