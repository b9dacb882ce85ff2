package io.ottla.replication.rebuild;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalNames;
import io.ottla.replication.journal.VoteFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/**
 * Writes the replicas of a new broker whose groups begin with a state. They look as if they were
 * just rebuilt. Stateless.
 */
public final class ReplicaBootstrap {
  private ReplicaBootstrap() {}

  /**
   * Writes the replicas durably. All members of a group must get the same state at the same place,
   * and each only once.
   *
   * @param broker the broker's directory, which has the checkpoints' files already
   */
  public static void write(Disk disk, Path broker, int brokerId, Map<GroupSpec, Checkpoint> first)
      throws IOException {
    try (AckWatermarks notes = AckWatermarks.open(disk, broker, brokerId)) {
      for (Map.Entry<GroupSpec, Checkpoint> each : first.entrySet()) {
        ReplicaFiles files = new ReplicaFiles(broker, each.getKey());
        Checkpoint checkpoint = each.getValue();
        new CheckpointStore(disk, files.checkpoints(), checkpoint.group()).write(checkpoint);
        disk.createDirectories(files.journal());
        VoteFile.writeUnvoted(disk, files.journal(), checkpoint.term());
        JournalNames.forcePlace(disk, files.journal());
        notes.rebuilt(checkpoint.group(), checkpoint.place());
      }
    }
  }
}
