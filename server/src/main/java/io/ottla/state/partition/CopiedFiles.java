package io.ottla.state.partition;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.partition.PartitionDirectories.Owned;
import io.ottla.storage.log.LogRepair.ScrubResult;
import io.ottla.storage.log.OfflineSegments;
import io.ottla.storage.log.RepairSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies each batch of each segment that a store copies from another broker. A damaged batch is
 * replaced from this replica's own old files or from another replica. If none of them has it whole,
 * the damaged batch stays and is logged. A copy with damage that all replicas share is better than
 * none, and the batch's checksum still refuses it. An instance has one owner, for one rebuild.
 */
final class CopiedFiles implements FileCheck {
  private static final Logger LOG = LoggerFactory.getLogger(CopiedFiles.class);

  private final DataGroupStateMachine store;
  private final Disk disk;
  private final List<StoreCheckpoint.PartitionCheckpoint> parts;
  private final OtherReplicas others;
  private final List<Owned> old;

  /**
   * Creates a check of the files that a checkpoint names.
   *
   * @param store the replica that is being rebuilt
   * @param old the directories that this broker has had of the group so far
   */
  CopiedFiles(
      DataGroupStateMachine store,
      Disk disk,
      List<StoreCheckpoint.PartitionCheckpoint> parts,
      OtherReplicas others,
      List<Owned> old) {
    this.store = store;
    this.disk = disk;
    this.parts = parts;
    this.others = others;
    this.old = old;
  }

  @Override
  public void verifyCopy(PinnedFile file, Path copy) throws IOException {
    if (copy.getFileName().toString().equals(PartitionMetadata.FILE_NAME)) {
      if (PartitionMetadata.read(disk, copy.getParent()).isEmpty()) {
        LOG.warn("copied damage: file={} reason=no partition's metadata", file.path());
      }
      return;
    }
    Optional<StoreCheckpoint.PartitionCheckpoint> part = partOf(copy.getParent());
    if (part.isEmpty()) {
      LOG.warn("copied unseen: file={} reason=nobody knows whose it is", file.path());
      return;
    }
    UUID topicId = part.get().metadata().topicId();
    int partition = part.get().metadata().partition();
    RepairSource copies = new ReplicaCopies(store, others, topicId, partition);
    List<RepairSource> all = new ArrayList<>();
    for (Owned own : old) {
      if (own.metadata().equals(part.get().metadata())) {
        Path directory = store.directories().path(own.name());
        all.add(OfflineSegments.asRepairSource(disk, directory, part.get().log()));
      }
    }
    all.add(copies);
    ScrubResult verified =
        OfflineSegments.verifyAndRepair(disk, copy, part.get().log(), RepairSource.anyOf(all));
    if (verified.corruptCount() > verified.repairedCount()) {
      LOG.warn(
          "copied damage: file={} damaged={} repaired={}",
          file.path(),
          verified.corruptCount(),
          verified.repairedCount());
    }
  }

  /**
   * Returns the directory with its own name, or with a longer name while another group of this
   * broker has that one. A directory whose name belongs to no partition of the checkpoint keeps its
   * name.
   */
  @Override
  public Path targetDirectory(Path directory) throws IOException {
    String name = directory.getFileName().toString();
    for (StoreCheckpoint.PartitionCheckpoint part : parts) {
      if (PartitionDirectories.names(part.metadata()).contains(name)) {
        return store.directories().claimToArrive(name, part.metadata());
      }
    }
    return directory;
  }

  /**
   * Returns the partition that a directory belongs to. The directory's metadata was copied before
   * its segments.
   */
  private Optional<StoreCheckpoint.PartitionCheckpoint> partOf(Path directory) throws IOException {
    Optional<PartitionMetadata> metadata = PartitionMetadata.read(disk, directory);
    String name = directory.getFileName().toString();
    for (StoreCheckpoint.PartitionCheckpoint part : parts) {
      PartitionMetadata wanted = part.metadata();
      boolean isIt =
          metadata.isPresent()
              ? metadata.get().id().equals(wanted.id())
              : PartitionDirectories.names(wanted).contains(name);
      if (isIt) {
        return Optional.of(part);
      }
    }
    return Optional.empty();
  }
}
