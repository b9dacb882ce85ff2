package io.ottla.replication.rebuild;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalSyncer;
import io.ottla.replication.journal.VoteFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Creates the replicas of a broker that joins existing groups, or groups that start from existing
 * state. On disk, they look like freshly rebuilt replicas. Stateless.
 */
public final class ReplicaBootstrap {
  private ReplicaBootstrap() {}

  /**
   * Durably writes the replicas. Every member of a group must be bootstrapped exactly once, with
   * the same state, term and index.
   *
   * @param brokerDirectory the broker directory, which must already contain the files that the
   *     checkpoints reference
   */
  public static void write(
      Disk disk, Path brokerDirectory, int brokerId, Map<GroupSpec, Checkpoint> initialCheckpoints)
      throws IOException {
    try (AckWatermarks watermarks = AckWatermarks.open(disk, brokerDirectory, brokerId)) {
      for (Map.Entry<GroupSpec, Checkpoint> entry : initialCheckpoints.entrySet()) {
        ReplicaFiles files = new ReplicaFiles(brokerDirectory, entry.getKey());
        Checkpoint checkpoint = entry.getValue();
        new CheckpointStore(disk, files.checkpoints(), checkpoint.group()).write(checkpoint);
        writeJournal(disk, files, checkpoint.term());
        watermarks.recordRebuild(checkpoint.group(), checkpoint.termIndex());
      }
    }
  }

  /**
   * Durably writes replicas that have no entries, but vote. This gives up the entries that only the
   * broker's previous replicas and one other member had.
   *
   * @param term a term higher than any in which the broker has voted
   */
  public static void writeEmpty(
      Disk disk, Path brokerDirectory, int brokerId, List<GroupSpec> groups, long term)
      throws IOException {
    try (AckWatermarks watermarks = AckWatermarks.open(disk, brokerDirectory, brokerId)) {
      for (GroupSpec group : groups) {
        writeJournal(disk, new ReplicaFiles(brokerDirectory, group), term);
        watermarks.recordRebuild(group.id(), TermIndex.INITIAL_VALUE);
      }
    }
  }

  private static void writeJournal(Disk disk, ReplicaFiles files, long term) throws IOException {
    disk.createDirectories(files.journal());
    VoteFile.writeUnvoted(disk, files.journal(), term);
    JournalSyncer.syncDirectories(disk, files.journal());
  }
}
