package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.remote.Machines.Machine;
import io.ottla.replication.transport.FastFailover;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica has lost its journal, and the leader that answers it has been replaced unawares. */
class DeposedSourceTest {
  private static final int DEPOSED = 1;
  private static final int LEADER = 2;
  private static final int LOST = 3;

  @TempDir Path directory;

  @Test
  void aReplicaIsNotRebuiltFromALeaderThatLacksWhatItAcked() throws Exception {
    Duration patient = Duration.ofSeconds(6);
    try (Machines machines =
        new Machines(directory, TestCluster.patient(patient), Duration.ofSeconds(1))) {
      machines.awaitPreferredLeader();
      submit(machines, DEPOSED, "first");
      machines.awaitAgreement();
      machines.isolate(DEPOSED, true);
      Machine next = machines.machine(LEADER);
      FastFailover.begin(
          next.network, next.network.spec(Machines.GROUP), next.network.peerId(DEPOSED));
      submit(machines, LEADER, "acked");

      machines.crash(LOST);
      loseAllButTheVote(machines, next);
      machines.isolate(LEADER, true);
      machines.cable(DEPOSED, LOST).hang(false);
      machines.cable(LOST, DEPOSED).hang(false);
      machines.start(LOST, true);

      Awaitility.await()
          .during(Duration.ofSeconds(2))
          .until(() -> !machines.machine(LOST).broker.status(Machines.GROUP).running());
      machines.isolate(LEADER, false);
      machines.isolate(DEPOSED, false);
      assertThat(machines.awaitAgreement()).contains("first", "acked");
    }
  }

  /** Submits until it is applied, as a busy machine may lose a leader meanwhile. */
  private static void submit(Machines machines, int id, String payload) {
    Awaitility.await()
        .until(
            () -> {
              Optional<Leadership> led = machines.ledBy(id);
              return led.isPresent()
                  && Machines.soon(
                          machines
                              .machine(id)
                              .network
                              .group(Machines.GROUP)
                              .submit(led.get().term(), Machines.bytes(payload)))
                      instanceof RoundOutcome.Applied;
            });
  }

  private static void loseAllButTheVote(Machines machines, Machine any) throws IOException {
    SystemDisk disk = new SystemDisk();
    Path broker = machines.brokerDirectory(LOST);
    Path vote =
        new ReplicaFiles(broker, any.network.spec(Machines.GROUP)).journal().resolve(VoteFile.NAME);
    byte[] kept = disk.readAll(vote);
    disk.deleteTree(broker);
    disk.createDirectories(vote.getParent());
    disk.writeDurably(vote, kept);
  }
}
