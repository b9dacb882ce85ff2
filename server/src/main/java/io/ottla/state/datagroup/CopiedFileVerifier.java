package io.ottla.state.datagroup;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FileLinker;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.datagroup.PartitionDirectories.OwnedDirectory;
import io.ottla.storage.log.LogRepair.ScrubResult;
import io.ottla.storage.log.OfflineSegments;
import io.ottla.storage.log.RepairSource;
import io.ottla.storage.segment.LogFile;
import io.ottla.storage.segment.SegmentNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies every batch in the segments that a replica rebuild copies from another broker, and finds
 * the local segments that it can reuse. Not thread-safe; each rebuild uses its own instance.
 *
 * <p>A corrupt batch is repaired from this replica's old files or from another replica. If there is
 * no intact copy, the batch is kept and a warning is logged: a replica with the same corruption as
 * all others is better than no replica, and reads of the batch still fail their checksum.
 */
final class CopiedFileVerifier implements FileCheck {
  private static final Logger LOG = LoggerFactory.getLogger(CopiedFileVerifier.class);

  private final DataGroupStateMachine stateMachine;
  private final Disk disk;
  private final List<DataGroupCheckpoint.PartitionCheckpoint> checkpoints;
  private final OtherReplicas otherReplicas;
  private final int group;

  /** The group's partition directories on this broker when the copy began. */
  private final List<OwnedDirectory> oldDirectories;

  /** The checkpoint's partitions, by each name that their directory may have on the source. */
  private final Map<String, List<PartitionMetadata>> partitionsByName = new HashMap<>();

  private final Map<PartitionMetadata, Path> oldPaths = new HashMap<>();

  /**
   * Creates a verifier for the files that a checkpoint references.
   *
   * @param stateMachine the state machine of the replica being rebuilt
   */
  CopiedFileVerifier(
      DataGroupStateMachine stateMachine,
      Disk disk,
      List<DataGroupCheckpoint.PartitionCheckpoint> checkpoints,
      OtherReplicas otherReplicas,
      int group)
      throws IOException {
    this.stateMachine = stateMachine;
    this.disk = disk;
    this.checkpoints = checkpoints;
    this.otherReplicas = otherReplicas;
    this.group = group;
    this.oldDirectories = stateMachine.directories().ownedBy(group);
    for (DataGroupCheckpoint.PartitionCheckpoint checkpoint : checkpoints) {
      for (String name : PartitionDirectories.possibleNames(checkpoint.metadata())) {
        partitionsByName.computeIfAbsent(name, _ -> new ArrayList<>()).add(checkpoint.metadata());
      }
    }
    for (OwnedDirectory directory : oldDirectories) {
      oldPaths.put(directory.metadata(), stateMachine.directories().path(directory.name()));
    }
  }

  @Override
  public void verifyCopy(PinnedFile file, Path copy) throws IOException {
    if (copy.getFileName().toString().equals(PartitionMetadata.FILE_NAME)) {
      if (PartitionMetadata.read(disk, copy.getParent()).isEmpty()) {
        LOG.warn("copied file is corrupt: file={} reason=invalid partition metadata", file.path());
      }
      return;
    }
    Optional<DataGroupCheckpoint.PartitionCheckpoint> checkpoint = findCheckpoint(copy.getParent());
    if (checkpoint.isEmpty()) {
      LOG.warn(
          "copied file was not verified: file={} reason=no matching partition in the checkpoint",
          file.path());
      return;
    }
    UUID topicId = checkpoint.get().metadata().topicId();
    int partition = checkpoint.get().metadata().partition();
    RepairSource replicaSource =
        new PeerRepairSource(stateMachine, otherReplicas, topicId, partition);
    List<RepairSource> repairSources = new ArrayList<>();
    for (OwnedDirectory oldDirectory : oldDirectories) {
      if (oldDirectory.metadata().equals(checkpoint.get().metadata())) {
        Path directory = stateMachine.directories().path(oldDirectory.name());
        repairSources.add(OfflineSegments.asRepairSource(disk, directory, checkpoint.get().log()));
      }
    }
    repairSources.add(replicaSource);
    ScrubResult result =
        OfflineSegments.verifyAndRepair(
            disk, copy, checkpoint.get().log(), RepairSource.anyOf(repairSources));
    if (result.corruptCount() > result.repairedCount()) {
      LOG.warn(
          "copied file is corrupt: file={} corrupt={} repaired={}",
          file.path(),
          result.corruptCount(),
          result.repairedCount());
    }
  }

  @Override
  public Optional<Path> localVersion(PinnedFile file) throws IOException {
    String name = file.path().getFileName().toString();
    Optional<Path> path =
        partitionOf(file).map(oldPaths::get).map(directory -> directory.resolve(name));
    // Abort indexes are small, and verifying one may truncate it.
    boolean isReusable =
        name.endsWith(SegmentNames.LOG_SUFFIX) && path.isPresent() && disk.exists(path.get());
    return isReusable ? path : Optional.empty();
  }

  @Override
  public long contentId(PinnedFile file) {
    return partitionOf(file).map(PartitionMetadata::contentId).orElse(0L);
  }

  /** Returns the partition of a source file, or empty if its directory name is ambiguous. */
  private Optional<PartitionMetadata> partitionOf(PinnedFile file) {
    List<PartitionMetadata> candidates =
        partitionsByName.getOrDefault(file.path().getParent().getFileName().toString(), List.of());
    return candidates.size() == 1 ? Optional.of(candidates.getFirst()) : Optional.empty();
  }

  /**
   * Links a segment's indexes. They are validated when they are loaded, and rebuilt if incomplete.
   */
  @Override
  public void linkDerivedFiles(PinnedFile file, Path copy, FileLinker linker) throws IOException {
    Optional<Path> segment = localVersion(file);
    if (segment.isEmpty()) {
      return;
    }
    for (String suffix :
        List.of(SegmentNames.OFFSET_INDEX_SUFFIX, SegmentNames.TIME_INDEX_SUFFIX)) {
      String name = SegmentNames.stem(copy).orElseThrow() + suffix;
      Path index = segment.get().resolveSibling(name);
      if (disk.exists(index)) {
        linker.link(index, copy.resolveSibling(name));
      }
    }
  }

  /** Returns the segments removed by retention, compaction or the deletion of their partition. */
  @Override
  public List<Path> obsoleteFiles() throws IOException {
    Map<PartitionMetadata, Set<Path>> retainedNames = new HashMap<>();
    for (DataGroupCheckpoint.PartitionCheckpoint checkpoint : checkpoints) {
      retainedNames.put(
          checkpoint.metadata(),
          checkpoint.log().files().stream().map(LogFile::path).collect(Collectors.toSet()));
    }
    List<Path> obsolete = new ArrayList<>();
    // Scan again, because another group may have taken a name that the replica has released.
    for (OwnedDirectory directory : stateMachine.directories().ownedBy(group)) {
      Set<Path> retained = retainedNames.getOrDefault(directory.metadata(), Set.of());
      for (Path path : disk.list(stateMachine.directories().path(directory.name()))) {
        if (path.toString().endsWith(SegmentNames.LOG_SUFFIX)
            && !retained.contains(path.getFileName())) {
          obsolete.add(path);
        }
      }
    }
    return obsolete;
  }

  /**
   * Returns the destination of a copied directory. It keeps its name, unless another group on this
   * broker uses that name, in which case it gets a qualified one. A directory that matches no
   * partition in the checkpoint is never renamed.
   */
  @Override
  public Path targetDirectory(Path directory) throws IOException {
    String name = directory.getFileName().toString();
    for (DataGroupCheckpoint.PartitionCheckpoint checkpoint : checkpoints) {
      if (PartitionDirectories.possibleNames(checkpoint.metadata()).contains(name)) {
        return stateMachine.directories().reserveForCopy(name, checkpoint.metadata());
      }
    }
    return directory;
  }

  /**
   * Returns the checkpoint of the partition that owns a directory. Relies on the metadata file
   * being copied before the segments.
   */
  private Optional<DataGroupCheckpoint.PartitionCheckpoint> findCheckpoint(Path directory)
      throws IOException {
    Optional<PartitionMetadata> metadata = PartitionMetadata.read(disk, directory);
    String name = directory.getFileName().toString();
    for (DataGroupCheckpoint.PartitionCheckpoint checkpoint : checkpoints) {
      PartitionMetadata expected = checkpoint.metadata();
      boolean matches =
          metadata.isPresent()
              ? metadata.get().id().equals(expected.id())
              : PartitionDirectories.possibleNames(expected).contains(name);
      if (matches) {
        return Optional.of(checkpoint);
      }
    }
    return Optional.empty();
  }
}
