package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.TestCluster;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.remote.Machines.Machine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica gets its files from another machine. */
class RemoteRebuildTest {
  private static final int ENTRIES = 60;

  /** A connection carries a piece of a file, and less than all files. */
  private static final long LIFE_BYTES = 300_000;

  @TempDir Path directory;
  private Machines machines;

  @BeforeEach
  void start() throws Exception {
    Duration patient = Duration.ofSeconds(3);
    machines = new Machines(directory, TestCluster.patient(patient), Duration.ofSeconds(1));
    machines.awaitPreferredLeader();
  }

  @AfterEach
  void end() throws Exception {
    machines.close();
  }

  /** Appends more than the journals keep for a machine that lags. */
  private void append(String name) throws Exception {
    Machine leader = machines.awaitPreferredLeader();
    long term = leader.network.group(Machines.GROUP).leadership().map(Leadership::term).orElse(0L);
    for (int i = 0; i < ENTRIES; i++) {
      String payload = name + i + "x".repeat(8_000);
      assertThat(
              Machines.soon(
                  leader.network.group(Machines.GROUP).submit(term, Machines.bytes(payload))))
          .isInstanceOf(RoundOutcome.Applied.class);
    }
  }

  @Test
  void aReplicaThatLagsBehindThePurgeIsRebuilt() throws Exception {
    append("first");
    machines.crash(3);
    append("second");

    machines.start(3, true);

    assertThat(machines.awaitAgreement()).hasSize(2 * ENTRIES);
    assertThat(machines.machine(3).broker.rebuildsBegun()).isPositive();
  }

  @Test
  void aReplicaWhoseDirectoryIsGoneIsRebuiltThoughConnectionsAreCut() throws Exception {
    append("first");
    machines.crash(3);
    new SystemDisk().deleteTree(machines.brokerDirectory(3));
    List<Cable> cables = List.of(machines.cable(3, 1), machines.cable(3, 2));
    cables.forEach(cable -> cable.wearOutAfter(LIFE_BYTES));

    machines.start(3, true);

    Awaitility.await()
        .atMost(Duration.ofSeconds(40))
        .until(() -> machines.machine(3).broker.status(Machines.GROUP).running());
    assertThat(cables.stream().mapToInt(Cable::worn).sum()).isPositive();
    cables.forEach(cable -> cable.wearOutAfter(Long.MAX_VALUE));
    append("second");
    assertThat(machines.awaitAgreement()).hasSize(2 * ENTRIES);
    assertThat(machines.failures).isEmpty();
  }
}
