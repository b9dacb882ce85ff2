package io.ottla.cluster.directory.identity;

import io.ottla.platform.disk.Disk;
import io.ottla.state.datagroup.PartitionDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An incomplete copy of a broker, stored next to the broker's directory. Stateless. */
public final class PartialCopy {
  private static final Logger LOG = LoggerFactory.getLogger(PartialCopy.class);

  private PartialCopy() {}

  /** Returns the path of the copy for the reassignment, rebuild or split with this id. */
  public static Path path(Path brokerDirectory, long moveId) {
    return brokerDirectory.resolveSibling(brokerDirectory.getFileName() + ".partial-" + moveId);
  }

  /** Returns whether a rebuild has recorded a failed fsync, so that the copy may not be durable. */
  public static boolean hasFailedFsync(Disk disk, Path copy) throws IOException {
    for (Path staging : disk.list(copy.resolve("rebuild"))) {
      if (disk.exists(staging.resolve("files.failed"))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Moves the partition files of a copy, if it exists, into an empty broker directory, and deletes
   * the rest. The rebuild of each replica compares these files with its source, and fetches only
   * what differs.
   *
   * <p>Invariant: no journal, vote, checkpoint or commit marker is moved. They may predate entries
   * that the broker has since acknowledged on another node.
   */
  static void reuseForRebuild(Disk disk, Path brokerDirectory, long rebuildId) {
    Path copy = path(brokerDirectory, rebuildId);
    try {
      if (disk.exists(copy)) {
        movePartitions(disk, copy, brokerDirectory);
      }
    } catch (IOException e) {
      LOG.warn("failed to reuse a partial copy, fetching its files again: path={}", copy, e);
    }
  }

  private static void movePartitions(Disk disk, Path copy, Path brokerDirectory)
      throws IOException {
    for (Path staging : disk.list(copy.resolve("rebuild"))) {
      moveIfExists(
          disk, staging.resolve("files"), brokerDirectory.resolve(copy.relativize(staging)));
    }
    // No replica could reuse a partition whose metadata has not arrived, so it would be
    // quarantined.
    Set<Path> owned = PartitionDirectories.readGroups(disk, copy).keySet();
    for (Path partition : disk.list(copy.resolve("topics"))) {
      if (!owned.contains(copy.relativize(partition))) {
        disk.deleteTree(partition);
      }
    }
    moveIfExists(disk, copy.resolve("topics"), brokerDirectory);
    disk.deleteTree(copy);
  }

  private static void moveIfExists(Disk disk, Path path, Path newParent) throws IOException {
    if (disk.exists(path)) {
      disk.createDirectories(newParent);
      disk.rename(path, newParent.resolve(path.getFileName()));
    }
  }
}
