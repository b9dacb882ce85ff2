package io.ottla.cluster.reassignment;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A list of files to transfer, with their local paths. One thread builds it; afterwards any thread
 * may read it.
 */
final class TransferManifest {
  /**
   * A file that was modified more recently than this may change again without a new modification
   * time.
   */
  private static final Duration MTIME_GRANULARITY = Duration.ofSeconds(2);

  private final Disk disk;
  private final List<Path> localPaths = new ArrayList<>();
  private final List<TransferFile> files = new ArrayList<>();

  TransferManifest(Disk disk) {
    this.disk = disk;
  }

  /** Adds a directory without its contents. */
  void addDirectory(Path path, Path destination) {
    localPaths.add(path);
    files.add(new TransferFile(destination, TransferFile.DIRECTORY, 0));
  }

  /**
   * Adds a file, or a directory recursively. The receiving node stores it at {@code destination}.
   */
  void addTree(Path path, Path destination) throws IOException {
    if (isDirectory(disk, path)) {
      addDirectory(path, destination);
      for (Path child : disk.list(path)) {
        addTree(child, destination.resolve(child.getFileName().toString()));
      }
    } else {
      long version =
          disk.lastModified(path)
              .filter(Instant.now().minus(MTIME_GRANULARITY)::isAfter)
              .map(Instant::toEpochMilli)
              .orElse(0L);
      files.add(new TransferFile(destination, disk.sizeBytes(path), version));
      localPaths.add(path);
    }
  }

  static boolean isDirectory(Disk disk, Path path) throws IOException {
    try {
      var _ = disk.list(path);
      return true;
    } catch (NotDirectoryException e) {
      return false;
    }
  }

  List<TransferFile> files() {
    return List.copyOf(files);
  }

  int read(int fileIndex, ByteBuffer target, long positionBytes) throws IOException {
    if (fileIndex < 0 || fileIndex >= files.size() || files.get(fileIndex).isDirectory()) {
      throw new IOException("the manifest has no file at index " + fileIndex);
    }
    try (DiskFile file = disk.open(localPaths.get(fileIndex), Disk.OpenMode.READ)) {
      return file.read(target, positionBytes);
    }
  }
}
