package io.ottla.state.datagroup;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.FileLinker;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.datagroup.PartitionDirectories.OwnedDirectory;
import io.ottla.storage.segment.LogFile;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The files and the checkpointed state of a data group whose state machine is closed. A restore
 * creates its replicas from them. Not thread-safe.
 */
public final class OfflineDataGroup {
  private final Disk disk;
  private final Map<PartitionMetadata, Path> directories;
  private DataGroupCheckpoint checkpoint;

  /** Downloads offloaded segments. */
  @FunctionalInterface
  public interface Downloader {
    /** Creates and fsyncs a file with the first {@code sizeBytes} of an object. */
    void download(RemoteSegment object, long sizeBytes, Path file) throws IOException;
  }

  private OfflineDataGroup(
      Disk disk, Map<PartitionMetadata, Path> directories, DataGroupCheckpoint checkpoint) {
    this.disk = disk;
    this.directories = directories;
    this.checkpoint = checkpoint;
  }

  /** Fsyncs the files of a state machine, deletes the obsolete ones, and closes it. */
  public static OfflineDataGroup close(Disk disk, int group, DataGroupStateMachine stateMachine)
      throws IOException {
    try (stateMachine) {
      ReplicatedState.Capture capture = stateMachine.capture();
      capture.force();
      capture.obsoleteFiles().release();
      Map<PartitionMetadata, Path> directories = new HashMap<>();
      for (OwnedDirectory owned : stateMachine.directories().ownedBy(group)) {
        directories.put(owned.metadata(), stateMachine.directories().path(owned.name()));
      }
      return new OfflineDataGroup(
          disk, directories, DataGroupCheckpoint.read(group, capture.state()));
    }
  }

  /** Returns the serialized state, for a checkpoint. */
  public byte[] state() {
    return checkpoint.toBytes();
  }

  /** Returns the objects of the offloaded segments. */
  public List<RemoteSegment> offloadedSegments() {
    return checkpoint.partitions().stream()
        .flatMap(partition -> partition.log().remoteSegments().values().stream())
        .toList();
  }

  /** Returns the size of the local files, without the indexes that can be rebuilt. */
  public long localBytes() {
    return checkpoint.partitions().stream()
        .flatMap(partition -> partition.log().files().stream())
        .mapToLong(LogFile::lengthBytes)
        .sum();
  }

  /** Makes all offloaded segments local, so that the state no longer depends on their bucket. */
  public void downloadOffloadedSegments(Downloader downloader) throws IOException {

    for (DataGroupCheckpoint.PartitionCheckpoint partition : checkpoint.partitions()) {
      for (SegmentSummary segment : partition.log().segments()) {
        RemoteSegment object = partition.log().remoteSegments().get(segment.baseOffset());
        if (object != null) {
          Path file =
              directoryOf(partition)
                  .resolve(SegmentNames.fileName(segment, SegmentNames.LOG_SUFFIX));
          disk.delete(file);
          downloader.download(object, segment.sizeBytes(), file);
        }
      }
    }
    checkpoint =
        checkpoint.withLogs(
            checkpoint.partitions().stream()
                .map(partition -> partition.log().withoutRemoteSegments())
                .toList());
  }

  /**
   * Durably adds the partitions to a broker directory.
   *
   * @param linker creates each file. Replicas must not share files, so only one may use hard links
   * @return the files that {@link #state} references, relative to that directory
   */
  public List<PinnedFile> copyTo(Path brokerDirectory, FileLinker linker) throws IOException {
    PartitionDirectories target = PartitionDirectories.open(disk, brokerDirectory);
    List<PinnedFile> files = new ArrayList<>();
    for (DataGroupCheckpoint.PartitionCheckpoint partition : checkpoint.partitions()) {
      String name = target.reserveName(partition.metadata());
      disk.createDirectories(target.path(name));
      List<LogFile> logFiles = new ArrayList<>(partition.log().files());
      logFiles.addFirst(
          new LogFile(Path.of(PartitionMetadata.FILE_NAME), partition.metadata().toBytes().length));
      for (LogFile file : logFiles) {
        files.add(
            new PinnedFile(target.relativePath(name).resolve(file.path()), file.lengthBytes()));
      }
      for (Path file : disk.list(directoryOf(partition))) {
        linker.link(file, target.path(name).resolve(file.getFileName()));
      }
      disk.forceDirectory(target.path(name));
    }
    target.sync();
    return files;
  }

  private Path directoryOf(DataGroupCheckpoint.PartitionCheckpoint partition) {
    return Objects.requireNonNull(directories.get(partition.metadata()));
  }
}
