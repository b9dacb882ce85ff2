package io.ottla.cluster.restore;

import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.copy.CopyContext;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A directory for the temporary files of a restore. Immutable.
 *
 * @param reserve the space that those files must leave free
 */
record ScratchDirectory(Disk disk, DiskReserve reserve, Path path) {
  /** Creates the directory if necessary, and throws unless this many further bytes fit into it. */
  void requireSpace(long sizeBytes) throws IOException {
    disk.createDirectories(path);
    new CopyContext(reserve::reserveBytes).requireSpace(disk.space(path), sizeBytes);
  }

  ScratchDirectory resolve(String name) {
    return new ScratchDirectory(disk, reserve, path.resolve(name));
  }
}
