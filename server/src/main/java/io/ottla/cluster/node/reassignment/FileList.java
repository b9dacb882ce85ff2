package io.ottla.cluster.node.reassignment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.copy.TransferFile;
import io.ottla.state.datagroup.PartitionMetadata;
import io.ottla.storage.segment.SegmentNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A list of files to transfer, with their local paths. One thread builds it; afterwards any thread
 * may read it.
 */
final class FileList {
  /**
   * A file that was modified more recently than this may change again without a new modification
   * time.
   */
  private static final Duration MTIME_GRANULARITY = Duration.ofSeconds(2);

  private final Disk disk;
  private final List<Path> localPaths = new ArrayList<>();
  private final List<TransferFile> files = new ArrayList<>();

  FileList(Disk disk) {
    this.disk = disk;
  }

  /** Adds a directory without its contents. */
  void addDirectory(Path path, Path destination) {
    localPaths.add(path);
    files.add(new TransferFile(destination, TransferFile.DIRECTORY, 0, 0));
  }

  /**
   * Adds a file, or a directory recursively. The receiving node stores it at {@code destination}.
   */
  void addTree(Path path, Path destination) throws IOException {
    addTree(path, destination, 0);
  }

  private void addTree(Path path, Path destination, long parentPartitionId) throws IOException {
    if (disk.isDirectory(path)) {
      addDirectory(path, destination);
      long partitionId = partitionId(path);
      for (Path child : disk.list(path)) {
        try {
          addTree(child, destination.resolve(child.getFileName().toString()), partitionId);
        } catch (NoSuchFileException e) {
          // The running broker has deleted or renamed the file. The next file list reflects that.
        }
      }
    } else {
      long appendOnlyId = SegmentNames.isUncompactedLog(path) ? parentPartitionId : 0;
      long version =
          disk.lastModified(path)
              .filter(Instant.now().minus(MTIME_GRANULARITY)::isAfter)
              .map(Instant::toEpochMilli)
              .orElse(0L);
      files.add(new TransferFile(destination, disk.sizeBytes(path), version, appendOnlyId));
      localPaths.add(path);
    }
  }

  /** Returns the content id of the partition in a directory, or 0 if it holds none. */
  private long partitionId(Path directory) throws IOException {
    return PartitionMetadata.read(disk, directory).map(PartitionMetadata::contentId).orElse(0L);
  }

  List<TransferFile> files() {
    return List.copyOf(files);
  }

  int read(int fileIndex, ByteBuffer target, long positionBytes) throws IOException {
    if (fileIndex < 0 || fileIndex >= files.size() || files.get(fileIndex).isDirectory()) {
      throw new IOException("the file list has no file at index " + fileIndex);
    }
    try (DiskFile file = disk.open(localPaths.get(fileIndex), Disk.OpenMode.READ)) {
      return file.read(target, positionBytes);
    }
  }
}
