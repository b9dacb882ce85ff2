package io.ottla.state.datagroup;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.datagroup.PartitionDirectories.OwnedDirectory;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.storage.log.LogCheckpoint;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Creates a replica's partitions, or reopens them from a checkpoint. Used only by the apply thread.
 */
final class PartitionOpener {
  private final DataGroupStateMachine stateMachine;
  private final int group;
  private final Disk disk;
  private final PartitionDirectories directories;
  private final OpenFileCache openFiles;
  private final DataGroupProducers producers;
  private final OtherReplicas otherReplicas;

  PartitionOpener(
      DataGroupStateMachine stateMachine,
      int group,
      Disk disk,
      PartitionDirectories directories,
      OpenFileCache openFiles,
      DataGroupProducers producers,
      OtherReplicas otherReplicas) {
    this.stateMachine = stateMachine;
    this.group = group;
    this.disk = disk;
    this.directories = directories;
    this.openFiles = openFiles;
    this.producers = producers;
    this.otherReplicas = otherReplicas;
  }

  /**
   * Creates an empty partition and its directory.
   *
   * @param firstOffset the offset to assign to the first record
   * @param incarnation distinguishes the partition from earlier ones with the same id
   */
  PartitionReplica create(CreatePartition command, long firstOffset, long incarnation)
      throws IOException {
    HeapLimit.charge(PartitionReplica.HEAP_BYTES);
    PartitionMetadata metadata =
        new PartitionMetadata(
            command.topicId(), command.topicName(), command.partition(), group, incarnation);
    String name = directories.reserveName(metadata);
    Path path = directories.path(name);
    disk.createDirectories(path);
    metadata.createFile(disk, path);
    PartitionLog log =
        firstOffset == 0
            ? PartitionLog.create(disk, path, command.config().logConfig(), openFiles)
            : PartitionLog.restore(
                disk,
                path,
                command.config().logConfig(),
                openFiles,
                LogCheckpoint.emptyAt(firstOffset));
    setRepairSource(metadata, log);
    return new PartitionReplica(
        metadata,
        log,
        producers.open(PartitionProducers.Snapshot.EMPTY),
        producers.open(KafkaProducerStates.Snapshot.EMPTY),
        command.config(),
        name,
        false);
  }

  /**
   * Reopens a partition from its checkpoint, and rewrites its metadata file if that is missing or
   * corrupt.
   *
   * @param unmatched the group's directories that have not been matched to a partition yet
   */
  PartitionReplica restore(
      DataGroupCheckpoint.PartitionCheckpoint checkpoint, List<OwnedDirectory> unmatched)
      throws IOException {
    String name = locateDirectory(checkpoint, unmatched);
    boolean hasMetadata = checkpoint.metadata().matchesFileIn(disk, directories.path(name));
    if (!hasMetadata) {
      disk.delete(directories.path(name).resolve(PartitionMetadata.FILE_NAME));
      checkpoint.metadata().createFile(disk, directories.path(name));
    }
    PartitionLog log =
        PartitionLog.restore(
            disk,
            directories.path(name),
            checkpoint.config().logConfig(),
            openFiles,
            checkpoint.log());
    setRepairSource(checkpoint.metadata(), log);
    return new PartitionReplica(
        checkpoint.metadata(),
        log,
        producers.open(checkpoint.producers()),
        producers.open(checkpoint.kafkaProducers()),
        checkpoint.config(),
        name,
        hasMetadata);
  }

  private void setRepairSource(PartitionMetadata metadata, PartitionLog log) {
    log.repair()
        .setSource(
            new PeerRepairSource(
                stateMachine, otherReplicas, metadata.topicId(), metadata.partition()));
  }

  /**
   * Returns the directory name of a checkpointed partition. If the directory was marked as deleted,
   * removes the mark.
   */
  private String locateDirectory(
      DataGroupCheckpoint.PartitionCheckpoint checkpoint, List<OwnedDirectory> unmatched)
      throws IOException {
    PartitionMetadata metadata = checkpoint.metadata();
    OwnedDirectory deleted = null;
    for (OwnedDirectory directory : unmatched) {
      if (directory.metadata().equals(metadata)) {
        if (!directory.isDeleted()) {
          return directory.name();
        }
        deleted = directory;
      }
    }
    if (deleted != null) {
      String name = directories.unmarkDeleted(deleted.name(), metadata);
      unmatched.remove(deleted);
      return name;
    }
    return directories
        .adoptUnowned(metadata, checkpoint.log())
        .orElseThrow(() ->
            lostReplica(metadata, "its directory is missing or belongs to another partition"));
  }

  /**
   * Returns the exception that declares the replica lost because a partition's data is missing or
   * corrupt.
   */
  static LostReplicaException lostReplica(PartitionMetadata metadata, String reason) {
    return new LostReplicaException(
        "partition is lost: partition=%s-%d: %s"
            .formatted(metadata.topicName(), metadata.partition(), reason));
  }
}
