package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.journal.JournalSyncer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Makes the votes of one broker's replicas durable. Ratis stores each vote by renaming a file, but
 * does not fsync the directory. Thread-safe.
 */
final class DurableVotes {
  private final Disk disk;

  /**
   * The groups for which a vote has been fsynced since startup, including the parent directories.
   */
  private final Set<Integer> syncedGroups = ConcurrentHashMap.newKeySet();

  DurableVotes(Disk disk) {
    this.disk = disk;
  }

  /**
   * Blocks until the replica's latest vote is durable. The first vote may be cast before the
   * replica's directories are durable, so it also fsyncs the parent directories.
   */
  void fsync(int group, Path journal) throws IOException {
    if (syncedGroups.contains(group)) {
      disk.forceDirectory(journal);
    } else {
      JournalSyncer.syncDirectories(disk, journal);
      syncedGroups.add(group);
    }
  }
}
