package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.journal.JournalNames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Makes the votes of one broker's replicas durable. Ratis renames a file for each vote, but never
 * forces its name. Thread-safe.
 */
final class DurableVotes {
  private final Disk disk;

  /**
   * The groups with a vote that was forced since the start, together with the names of its
   * directories.
   */
  private final Set<Integer> placed = ConcurrentHashMap.newKeySet();

  DurableVotes(Disk disk) {
    this.disk = disk;
  }

  /**
   * Makes the replica's latest vote durable before it returns. The first vote may come before the
   * names of the replica's directories are forced, so those are forced, too.
   */
  void force(int group, Path journal) throws IOException {
    if (placed.contains(group)) {
      disk.forceDirectory(journal);
    } else {
      JournalNames.forcePlace(disk, journal);
      placed.add(group);
    }
  }
}
