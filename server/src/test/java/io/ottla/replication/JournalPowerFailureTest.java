package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.MirroredDisk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.StartupSimulator.RecoveredReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates a power failure immediately after an entry is acked or a vote is granted. The simulated
 * disk can also lose directory entries that were not fsynced.
 */
@Tag("merge")
class JournalPowerFailureTest {
  private static final int POWER_FAILURES = 50;

  @TempDir Path directory;

  private final SimulatedDisk simulatedDisk = new SimulatedDisk();

  /** A snapshot of the disk at the first granted vote of each term. */
  private final Map<Long, SimulatedDisk> diskAtVote = new ConcurrentHashMap<>();

  /** The peer ids of the voter and the candidate of that vote, separated by a space. */
  private final Map<Long, String> votersByTerm = new ConcurrentHashMap<>();

  private TestCluster startCluster(Path root) throws Exception {
    simulatedDisk.createDirectories(root);
    for (Path ancestor = root.getParent(); ancestor != null; ancestor = ancestor.getParent()) {
      simulatedDisk.forceDirectory(ancestor);
    }
    JournalMirror.register(root, simulatedDisk, new SnapshotRecorder());
    TestCluster cluster = new TestCluster(root, 3, 1, TestCluster.withManualCheckpoints());
    cluster.disk = new MirroredDisk(simulatedDisk);
    // Make the broker directories durable first, as cluster creation does.
    for (int broker = 1; broker <= 3; broker++) {
      cluster.disk.createDirectories(cluster.brokerDirectory(broker));
    }
    simulatedDisk.forceDirectory(root);
    return cluster.startAll();
  }

  /** An index that a replica reported as fsynced, and a snapshot of the disk at that moment. */
  private record FsyncSnapshot(Path journal, long index, SimulatedDisk disk) {}

  private final Queue<FsyncSnapshot> fsyncSnapshots = new ConcurrentLinkedQueue<>();

  private final class SnapshotRecorder implements JournalMirror.DurabilityListener {
    @Override
    public void onFsync(Path journal, long index) {
      fsyncSnapshots.add(new FsyncSnapshot(journal, index, simulatedDisk.fork()));
    }

    @Override
    public void onTruncate(Path journal, long index) {}

    @Override
    public void onReplace(Path journal) {}

    @Override
    public void onVote(String group, String voter, long term, String candidate) {
      if (diskAtVote.putIfAbsent(term, simulatedDisk.fork()) == null) {
        votersByTerm.put(term, voter + " " + candidate);
      }
    }
  }

  @Test
  void committedEntriesSurvivePowerFailureAcrossSegmentRolls() throws Exception {
    Path root = directory.resolve("entries").toAbsolutePath();
    try (TestCluster cluster = startCluster(root)) {
      for (int i = 0; i < 30; i++) {
        // Roughly every fifth entry rolls a new segment.
        cluster.submitUntilApplied(1, i + "-" + "x".repeat(3_000));
        int leader = cluster.awaitLeader(1).brokerId();
        long index = cluster.brokers.get(leader).status(1).appliedIndex();
        SimulatedDisk diskAtAck = simulatedDisk.fork();
        for (int attempt = 0; attempt < 5; attempt++) {
          SimulatedDisk disk = diskAtAck.fork();
          disk.powerCycle(new Random(i * 100L + attempt));
          List<RecoveredReplica> replicas = restart(cluster, root, disk);
          assertThat(replicas).allSatisfy(replica -> assertThat(replica.loss()).isEmpty());
          assertThat(replicas.stream().filter(replica -> replica.endIndex() >= index).count())
              .as("entry %d, attempt %d, index %d", i, attempt, index)
              .isGreaterThanOrEqualTo(2);
        }
      }
    } finally {
      JournalMirror.unregister(root);
    }
  }

  @Test
  void entriesReportedAsFsyncedSurvivePowerFailure() throws Exception {
    Path root = directory.resolve("fsyncs").toAbsolutePath();
    try (TestCluster cluster = startCluster(root)) {
      for (int i = 0; i < 20; i++) {
        cluster.submitUntilApplied(1, i + "-" + "x".repeat(1_000));
      }
      assertThat(fsyncSnapshots).hasSizeGreaterThan(20);
      for (FsyncSnapshot snapshot : fsyncSnapshots) {
        SimulatedDisk disk = snapshot.disk();
        disk.powerCycle(new Random(snapshot.index()));
        assertThat(restart(cluster, root, disk))
            .filteredOn(replica ->
                snapshot.journal().startsWith(cluster.brokerDirectory(replica.brokerId())))
            .singleElement()
            .satisfies(
                replica -> assertThat(replica.endIndex()).isGreaterThanOrEqualTo(snapshot.index()));
      }
    } finally {
      JournalMirror.unregister(root);
    }
  }

  private static List<RecoveredReplica> restart(TestCluster cluster, Path root, SimulatedDisk disk)
      throws IOException {
    return new StartupSimulator(
            disk,
            cluster.network.clusterId(),
            cluster.network.groups(),
            id -> root.resolve("broker-" + id))
        .start(List.of(1, 2, 3));
  }

  @Test
  void grantedVoteSurvivesPowerFailure() throws Exception {
    Path root = directory.resolve("votes").toAbsolutePath();
    try (TestCluster cluster = startCluster(root)) {
      cluster.awaitLeader(1);
      for (long term : votersByTerm.keySet()) {
        for (int attempt = 0; attempt < POWER_FAILURES; attempt++) {
          SimulatedDisk disk = diskAtVote.get(term).fork();
          disk.powerCycle(new Random(attempt));
          for (RecoveredReplica replica : restart(cluster, root, disk)) {
            String peerId = cluster.network.peerId(replica.brokerId()).toString();
            if (votersByTerm.get(term).contains(peerId)) {
              assertThat(replica.term()).as("attempt %d", attempt).isGreaterThanOrEqualTo(term);
            }
          }
        }
      }
    } finally {
      JournalMirror.unregister(root);
    }
  }
}
