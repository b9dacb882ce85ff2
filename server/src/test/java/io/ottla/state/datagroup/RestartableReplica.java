package io.ottla.state.datagroup;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.partition.PartitionListener;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;

/**
 * A data group replica that restarts by restoring its last checkpoint and replaying an in-memory
 * journal.
 */
final class RestartableReplica {
  Path directory = Path.of("/broker");
  SimulatedDisk disk = new SimulatedDisk();
  DataGroupStateMachine stateMachine;
  OtherReplicas otherReplicas = OtherReplicas.NONE;
  int group = 1;
  byte[] checkpoint;
  int checkpointIndex;
  private final List<Entry> journal;

  RestartableReplica(List<Entry> journal) {
    this.journal = journal;
  }

  byte[] checkpoint() throws IOException {
    var capture = stateMachine.capture();
    capture.force();
    checkpoint = capture.state();
    checkpointIndex = journal.size();
    return checkpoint;
  }

  void simulatePowerFailure(Random random) throws IOException {
    disk.powerCycle(random);
    stateMachine = null;
    restart();
  }

  void restart() throws IOException {
    if (stateMachine != null) {
      stateMachine.close();
    }
    stateMachine =
        new DataGroupStateMachine(
            group,
            disk,
            PartitionDirectories.open(disk, directory),
            new OpenFileCache(10),
            PartitionListener.NONE,
            otherReplicas);
    stateMachine.restore(Optional.ofNullable(checkpoint));
    for (Entry entry : journal.subList(checkpointIndex, journal.size())) {
      stateMachine.apply(entry);
    }
  }

  /**
   * Prepares the next restart to use the parent's disk and its split checkpoint for the child
   * group.
   */
  void bootstrapFrom(RestartableReplica parent, int childGroup) throws IOException {
    disk = parent.disk;
    directory = Path.of("/child");
    parent
        .stateMachine
        .splitCheckpoints()
        .bootstrapChild(
            disk,
            disk::link,
            parent.group,
            parent.directory,
            new GroupSpec(childGroup, new UUID(0, childGroup), List.of(childGroup), childGroup),
            directory);
    checkpoint = parent.stateMachine.splitCheckpoints().childStates().get(childGroup);
  }
}
