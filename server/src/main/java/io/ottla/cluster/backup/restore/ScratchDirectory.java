package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.FileDownloader;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.copy.CopyContext;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A directory for the temporary files of a restore. Immutable.
 *
 * @param reserve the space that those files must leave free
 * @param downloader writes the downloaded ones
 * @param keptBytes the size of earlier downloads on its disk, which that downloader replaces
 */
record ScratchDirectory(
    Disk disk, DiskReserve reserve, Path path, FileDownloader downloader, long keptBytes) {
  ScratchDirectory(Disk disk, DiskReserve reserve, Path path) {
    this(disk, reserve, path, FileDownloader.DIRECT, 0);
  }

  /** Creates the directory if necessary, and throws unless this many further bytes fit into it. */
  void requireSpace(long sizeBytes) throws IOException {
    disk.createDirectories(path);
    new CopyContext(reserve::reserveBytes).requireSpace(disk.space(path), sizeBytes);
  }

  /** Like {@link #requireSpace}, for files that may have been kept. */
  void requireSpaceForDownloads(long sizeBytes) throws IOException {
    requireSpace(Math.max(0, sizeBytes - keptBytes));
  }

  ScratchDirectory resolve(String name) {
    return new ScratchDirectory(disk, reserve, path.resolve(name), downloader, keptBytes);
  }

  /** Returns this directory for a restore that uses and keeps the downloads on its disk. */
  ScratchDirectory keeping(KeptDownloads downloads, RestoreChain chain) throws IOException {
    return new ScratchDirectory(disk, reserve, path, downloads, downloads.begin(chain));
  }
}
