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

/** One list of an offer, and where its files are here. One thread fills it; then any may read. */
final class TransferManifest {
  /** A file that was written more recently may change again without a new time. */
  private static final Duration SETTLED = Duration.ofSeconds(2);

  private final Disk disk;
  private final List<Path> paths = new ArrayList<>();
  private final List<TransferFile> files = new ArrayList<>();

  TransferManifest(Disk disk) {
    this.disk = disk;
  }

  /** Adds a directory without what it holds. */
  void addDirectory(Path path, Path place) {
    paths.add(path);
    files.add(new TransferFile(place, TransferFile.DIRECTORY, 0));
  }

  /**
   * Adds a file, or a directory with all that it holds. The other node gets it at {@code place}.
   */
  void addTree(Path path, Path place) throws IOException {
    if (isDirectory(disk, path)) {
      addDirectory(path, place);
      for (Path child : disk.list(path)) {
        addTree(child, place.resolve(child.getFileName().toString()));
      }
    } else {
      long stamp =
          disk.lastModified(path)
              .filter(Instant.now().minus(SETTLED)::isAfter)
              .map(Instant::toEpochMilli)
              .orElse(0L);
      files.add(new TransferFile(place, disk.sizeBytes(path), stamp));
      paths.add(path);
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

  int read(int file, ByteBuffer target, long positionBytes) throws IOException {
    if (file < 0 || file >= files.size() || files.get(file).isDirectory()) {
      throw new IOException("there is no file " + file);
    }
    try (DiskFile open = disk.open(paths.get(file), Disk.OpenMode.READ)) {
      return open.read(target, positionBytes);
    }
  }
}
