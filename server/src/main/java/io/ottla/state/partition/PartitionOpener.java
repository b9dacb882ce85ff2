package io.ottla.state.partition;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.state.partition.DataCommand.CreatePartition;
import io.ottla.state.partition.PartitionDirectories.Owned;
import io.ottla.state.producer.KafkaProducerStates;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.storage.log.LogCheckpoint;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Opens the partitions of one store: new ones, and those of its checkpoint. Only the apply thread
 * uses it.
 */
final class PartitionOpener {
  private final DataGroupStateMachine store;
  private final int group;
  private final Disk disk;
  private final PartitionDirectories directories;
  private final OpenFileCache openFiles;
  private final ProducerMemory.StoreMemory memory;
  private final OtherReplicas others;

  PartitionOpener(
      DataGroupStateMachine store,
      int group,
      Disk disk,
      PartitionDirectories directories,
      OpenFileCache openFiles,
      ProducerMemory.StoreMemory memory,
      OtherReplicas others) {
    this.store = store;
    this.group = group;
    this.disk = disk;
    this.directories = directories;
    this.openFiles = openFiles;
    this.memory = memory;
    this.others = others;
  }

  /**
   * Creates an empty partition and its directory.
   *
   * @param firstOffset the offset that the partition's first record gets
   * @param incarnation the number of this creation
   */
  PartitionReplica create(CreatePartition create, long firstOffset, long incarnation)
      throws IOException {
    PartitionMetadata metadata =
        new PartitionMetadata(
            create.topicId(), create.topicName(), create.partition(), group, incarnation);
    String name = directories.claim(metadata);
    Path path = directories.path(name);
    disk.createDirectories(path);
    metadata.create(disk, path);
    PartitionLog log =
        firstOffset == 0
            ? PartitionLog.create(disk, path, create.config().logConfig(), openFiles)
            : PartitionLog.restore(
                disk,
                path,
                create.config().logConfig(),
                openFiles,
                LogCheckpoint.emptyAt(firstOffset));
    repairFromOthers(metadata, log);
    return new PartitionReplica(
        metadata,
        log,
        new PartitionProducers(memory),
        new KafkaProducerStates(KafkaProducerStates.Snapshot.EMPTY, memory),
        create.config(),
        name,
        false);
  }

  /**
   * Restores a partition of the checkpoint.
   *
   * @param found the directories of the group that have no partition yet
   */
  PartitionReplica restore(StoreCheckpoint.PartitionCheckpoint part, List<Owned> found)
      throws IOException {
    String name = locate(part, found);
    boolean hasMetadata = part.metadata().isIn(disk, directories.path(name));
    if (!hasMetadata) {
      disk.delete(directories.path(name).resolve(PartitionMetadata.FILE_NAME));
      part.metadata().create(disk, directories.path(name));
    }
    PartitionLog log =
        PartitionLog.restore(
            disk, directories.path(name), part.config().logConfig(), openFiles, part.log());
    repairFromOthers(part.metadata(), log);
    return new PartitionReplica(
        part.metadata(),
        log,
        new PartitionProducers(part.producers(), memory),
        new KafkaProducerStates(part.kafkaProducers(), memory),
        part.config(),
        name,
        hasMetadata);
  }

  private void repairFromOthers(PartitionMetadata metadata, PartitionLog log) {
    log.repair()
        .setSource(new ReplicaCopies(store, others, metadata.topicId(), metadata.partition()));
  }

  /**
   * Returns the directory name of a partition that the checkpoint names. A directory that was moved
   * aside is moved back.
   */
  private String locate(StoreCheckpoint.PartitionCheckpoint part, List<Owned> found)
      throws IOException {
    PartitionMetadata metadata = part.metadata();
    Owned aside = null;
    for (Owned owned : found) {
      if (owned.metadata().equals(metadata)) {
        if (!owned.isDeleted()) {
          return owned.name();
        }
        aside = owned;
      }
    }
    if (aside != null) {
      String name = directories.moveBack(aside.name(), metadata);
      found.remove(aside);
      return name;
    }
    return directories
        .adoptUnowned(metadata, part.log())
        .orElseThrow(
            () -> lost(metadata, "its directory is missing, or another's by its metadata"));
  }

  /** Returns the failure of a replica whose partition has lost something. */
  static LostReplicaException lost(PartitionMetadata metadata, String fact) {
    return new LostReplicaException(
        "partition is lost: partition=%s-%d: %s"
            .formatted(metadata.topicName(), metadata.partition(), fact));
  }
}
