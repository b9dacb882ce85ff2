package io.ottla.state.datagroup;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.producer.ExpiredProducerIds;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.storage.ids.IdLog;
import io.ottla.storage.log.LogCapture;
import io.ottla.storage.segment.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Supplier;

/**
 * A point-in-time capture of a data group's state. Created by the apply thread, and persisted by
 * the checkpoint thread while further entries are applied.
 */
final class DataGroupCapture implements ReplicatedState.Capture {
  private final int group;
  private final Disk disk;
  private final PartitionDirectories directories;
  private final List<PartitionCapture> partitions;
  private final CapturedTables tables;
  private final ExpiredProducerIds expiredProducers;
  private final Queue<String> deletionQueue;
  private final List<String> directoriesToDelete;

  /** The captured state of one partition. */
  record PartitionCapture(
      PartitionReplica replica,
      PartitionConfig config,
      LogCapture log,
      PartitionProducers.Snapshot producers,
      KafkaProducerStates.Snapshot kafkaProducers,
      List<IdWindow.Snapshot> ids) {
    DataGroupCheckpoint.PartitionCheckpoint checkpoint() {
      return new DataGroupCheckpoint.PartitionCheckpoint(
          replica.metadata(), config, log.checkpoint(), producers, kafkaProducers, ids);
    }
  }

  /** The split checkpoints and the snapshot of each {@link StateComponent}, as of this capture. */
  record CapturedTables(
      SplitCheckpoints splitCheckpoints, Map<StateComponent.Tag, Supplier<byte[]>> components) {}

  /**
   * Creates a capture.
   *
   * @param deletionQueue the state machine's live queue of dropped partition directories. Its
   *     current elements are deleted from disk and dequeued once this capture is durable
   */
  DataGroupCapture(
      int group,
      Disk disk,
      PartitionDirectories directories,
      List<PartitionCapture> partitions,
      CapturedTables tables,
      ExpiredProducerIds expiredProducers,
      Queue<String> deletionQueue) {
    this.group = group;
    this.disk = disk;
    this.directories = directories;
    this.partitions = partitions;
    this.tables = tables;
    this.expiredProducers = expiredProducers;
    this.deletionQueue = deletionQueue;
    this.directoriesToDelete = List.copyOf(deletionQueue);
  }

  @Override
  public void force() throws IOException {
    for (PartitionCapture partition : partitions) {
      try {
        syncDirectory(partition.replica());
        partition.log().flush();
      } catch (IOException e) {
        if (!partition.replica().isDropped()) {
          throw e;
        }
      }
      if (partition.replica().isDropped()) {
        syncDroppedPartition(partition.replica());
      }
    }
    directories.sync();
  }

  private void syncDirectory(PartitionReplica replica) throws IOException {
    if (!replica.isDirectoryDurable()) {
      Path directory = directories.path(replica.directoryName());
      syncFile(directory.resolve(PartitionMetadata.FILE_NAME));
      disk.forceDirectory(directory);
      replica.markDirectoryDurable();
    }
  }

  /**
   * Fsyncs the files of a partition that was dropped after this capture was taken, and has
   * therefore been closed and renamed. The checkpoint still references the files, so recovery
   * reopens them before it replays the drop.
   */
  private void syncDroppedPartition(PartitionReplica replica) throws IOException {
    Path directory = directories.path(replica.awaitDrop());
    for (Path file : disk.list(directory)) {
      if (!file.endsWith(IdLog.INDEX_DIRECTORY)) {
        syncFile(file);
      }
    }
    disk.forceDirectory(directory);
  }

  private void syncFile(Path path) throws IOException {
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ_WRITE)) {
      file.force();
    }
  }

  @Override
  public byte[] state() {
    var checkpoints = partitions.stream().map(PartitionCapture::checkpoint).toList();
    Map<StateComponent.Tag, byte[]> sections = new EnumMap<>(StateComponent.Tag.class);
    tables.components().forEach((tag, snapshot) -> sections.put(tag, snapshot.get()));
    return new DataGroupCheckpoint(
            group, checkpoints, expiredProducers, tables.splitCheckpoints(), sections)
        .toBytes();
  }

  @Override
  public List<ReplicatedState.PinnedFile> files() {
    List<ReplicatedState.PinnedFile> files = new ArrayList<>();
    for (PartitionCapture partition : partitions) {
      Path directory = directories.relativePath(partition.replica().directoryName());
      files.add(
          new ReplicatedState.PinnedFile(
              directory.resolve(PartitionMetadata.FILE_NAME),
              partition.replica().metadata().toBytes().length));
      for (LogFile file : partition.log().files()) {
        files.add(
            new ReplicatedState.PinnedFile(directory.resolve(file.path()), file.lengthBytes()));
      }
    }
    return files;
  }

  @Override
  public ReplicatedState.ObsoleteFiles obsoleteFiles() {
    Map<PartitionReplica, LogCapture.ObsoleteFiles> logs = new LinkedHashMap<>();
    for (PartitionCapture partition : partitions) {
      partition.log().obsoleteFiles().ifPresent(files -> logs.put(partition.replica(), files));
    }
    return new ObsoletePartitionFiles(logs, directories, directoriesToDelete, deletionQueue);
  }

  private record ObsoletePartitionFiles(
      Map<PartitionReplica, LogCapture.ObsoleteFiles> logs,
      PartitionDirectories directories,
      List<String> directoriesToDelete,
      Queue<String> deletionQueue)
      implements ReplicatedState.ObsoleteFiles {
    @Override
    public void release() throws IOException {
      for (var log : logs.entrySet()) {
        log.getKey().deleteObsoleteFiles(log.getValue());
      }
      for (String name : directoriesToDelete) {
        directories.remove(name);
        deletionQueue.remove(name);
      }
    }
  }
}
