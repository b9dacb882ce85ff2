package io.ottla.broker.store;

import io.ottla.broker.sequence.ProducerMemory;
import io.ottla.disk.ForgetfulDisk;
import io.ottla.log.segment.OpenFiles;
import io.ottla.replication.group.Entry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** A store that starts again from its last checkpoint and the journal. */
final class ReplayedStore {
  final ForgetfulDisk disk = new ForgetfulDisk();
  final ProducerMemory memory = ProducerMemory.unlimited();
  PartitionStore store;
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
    disk.powerCut(random);
    store = null;
    restart();
  }

  void restart() throws IOException {
    if (store != null) {
      store.close();
    }
    store =
        new PartitionStore(
            1,
            disk,
            PartitionDirectories.open(disk, Path.of("/broker")),
            new OpenFiles(10),
            PartitionListener.NONE,
            memory,
            OtherReplicas.NONE);
    store.restore(Optional.ofNullable(checkpoint));
    for (Entry entry : journal.subList(checkpointIndex, journal.size())) {
      store.apply(entry);
    }
  }
}
