package io.ottla.state.partition;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;

/** A store that starts again from its last checkpoint and the journal. */
final class ReplayedStore {
  Path directory = Path.of("/broker");
  SimulatedDisk disk = new SimulatedDisk();
  final ProducerMemory memory = ProducerMemory.unlimited();
  DataGroupStateMachine store;
  int group = 1;
  byte[] checkpoint;
  int checkpointIndex;
  private final List<Entry> journal;

  ReplayedStore(List<Entry> journal) {
    this.journal = journal;
  }

  byte[] checkpoint() throws IOException {
    var capture = store.capture();
    capture.force();
    checkpoint = capture.state();
    checkpointIndex = journal.size();
    return checkpoint;
  }

  void cutPower(Random random) throws IOException {
    disk.powerCycle(random);
    store = null;
    restart();
  }

  void restart() throws IOException {
    if (store != null) {
      store.close();
    }
    store =
        new DataGroupStateMachine(
            group,
            disk,
            PartitionDirectories.open(disk, directory),
            new OpenFileCache(10),
            PartitionListener.NONE,
            memory,
            OtherReplicas.NONE);
    store.restore(Optional.ofNullable(checkpoint));
    for (Entry entry : journal.subList(checkpointIndex, journal.size())) {
      store.apply(entry);
    }
  }

  /** Has the next start begin with a seed of the parent, on its disk. */
  void sproutFrom(ReplayedStore parent, int child) throws IOException {
    disk = parent.disk;
    directory = Path.of("/child");
    parent
        .store
        .seeds()
        .plant(
            disk,
            parent.group,
            parent.directory,
            new GroupSpec(child, new UUID(0, child), List.of(child), child),
            directory);
    checkpoint = parent.store.seeds().states().get(child);
  }
}
