package io.ottla.state.partition;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.state.producer.ForgottenProducers;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.storage.log.LogCapture;
import io.ottla.storage.segment.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Supplier;

/**
 * The state of a store at one index. The apply thread creates it. The checkpoint thread uses it
 * while the store continues.
 */
final class StoreCapture implements ReplicatedState.Capture {
  private final int group;
  private final Disk disk;
  private final PartitionDirectories directories;
  private final List<PartitionCapture> parts;
  private final CapturedTables tables;
  private final ForgottenProducers forgotten;
  private final Queue<String> allDoomed;
  private final List<String> doomed;

  /** The state of one partition at that index. */
  record PartitionCapture(
      PartitionReplica replica,
      PartitionConfig config,
      LogCapture log,
      PartitionProducers.Snapshot producers,
      KafkaProducerStates.Snapshot kafkaProducers,
      List<IdWindow.Snapshot> ids) {
    StoreCheckpoint.PartitionCheckpoint checkpoint() {
      return new StoreCheckpoint.PartitionCheckpoint(
          replica.metadata(), config, log.checkpoint(), producers, kafkaProducers, ids);
    }
  }

  /** The split checkpoints and the snapshots of all components at that index. */
  record CapturedTables(
      SplitCheckpoints seeds, Map<StateComponent.Tag, Supplier<byte[]>> components) {}

  /**
   * Creates a capture.
   *
   * @param allDoomed the store's own queue of dropped partitions' directories. Those in the queue
   *     now are removed from disk and from the queue once this capture is durable.
   */
  StoreCapture(
      int group,
      Disk disk,
      PartitionDirectories directories,
      List<PartitionCapture> parts,
      CapturedTables tables,
      ForgottenProducers forgotten,
      Queue<String> allDoomed) {
    this.group = group;
    this.disk = disk;
    this.directories = directories;
    this.parts = parts;
    this.tables = tables;
    this.forgotten = forgotten;
    this.allDoomed = allDoomed;
    this.doomed = List.copyOf(allDoomed);
  }

  @Override
  public void force() throws IOException {
    for (PartitionCapture part : parts) {
      try {
        forceDirectory(part.replica());
        part.log().flush();
      } catch (IOException e) {
        if (!part.replica().isDropped()) {
          throw e;
        }
      }
      if (part.replica().isDropped()) {
        forceMovedAside(part.replica());
      }
    }
    directories.force();
  }

  private void forceDirectory(PartitionReplica replica) throws IOException {
    if (!replica.isDirectoryDurable()) {
      Path directory = directories.path(replica.directoryName());
      forceFile(directory.resolve(PartitionMetadata.FILE_NAME));
      disk.forceDirectory(directory);
      replica.directoryIsDurable();
    }
  }

  /**
   * Makes the files of a dropped partition durable. They were closed and moved after this capture
   * was made. The checkpoint still names them, so a restart returns to them before it drops the
   * partition again.
   */
  private void forceMovedAside(PartitionReplica replica) throws IOException {
    Path directory = directories.path(replica.awaitMovedAside());
    for (Path file : disk.list(directory)) {
      forceFile(file);
    }
    disk.forceDirectory(directory);
  }

  private void forceFile(Path path) throws IOException {
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ_WRITE)) {
      file.force();
    }
  }

  @Override
  public byte[] state() {
    var states = parts.stream().map(PartitionCapture::checkpoint).toList();
    Map<StateComponent.Tag, byte[]> sections = new EnumMap<>(StateComponent.Tag.class);
    tables.components().forEach((tag, snapshot) -> sections.put(tag, snapshot.get()));
    return new StoreCheckpoint(group, states, forgotten, tables.seeds(), sections).toBytes();
  }

  @Override
  public List<ReplicatedState.PinnedFile> files() {
    List<ReplicatedState.PinnedFile> files = new ArrayList<>();
    for (PartitionCapture part : parts) {
      Path directory = directories.relativePath(part.replica().directoryName());
      files.add(
          new ReplicatedState.PinnedFile(
              directory.resolve(PartitionMetadata.FILE_NAME),
              part.replica().metadata().toBytes().length));
      for (LogFile file : part.log().files()) {
        files.add(
            new ReplicatedState.PinnedFile(directory.resolve(file.path()), file.lengthBytes()));
      }
    }
    return files;
  }

  @Override
  public void releaseObsoleteFiles() throws IOException {
    for (PartitionCapture part : parts) {
      part.replica().removeDoomed(part.log());
    }
    for (String name : doomed) {
      directories.remove(name);
      allDoomed.remove(name);
    }
  }
}
