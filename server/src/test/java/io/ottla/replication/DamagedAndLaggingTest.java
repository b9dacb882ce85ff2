package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.journal.AckWatermarks;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests elections when one broker's disk is damaged and another broker lags. These two form a
 * majority that lacks acked entries, so they must not elect a leader without the third, intact
 * replica.
 */
@Tag("merge")
class DamagedAndLaggingTest {
  private static final int ROUNDS = Integer.getInteger("ottla.rounds", 1);

  @TempDir Path directory;
  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<String> acked = new ArrayList<>();

  @FunctionalInterface
  private interface DiskFault {
    void inject(ReplicaDamage damage) throws IOException;
  }

  private void write(TestCluster cluster, String prefix, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      String payload = prefix + "-" + i + "-" + "x".repeat(1_000);
      cluster.submitUntilApplied(1, payload);
      acked.add(payload);
    }
  }

  private static void awaitAckWatermark(TestCluster cluster, int id) {
    long appliedIndex = cluster.brokers.get(id).status(1).appliedIndex();
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          try (AckWatermarks watermarks =
              AckWatermarks.open(cluster.disk, cluster.brokerDirectory(id), 100 + id)) {
            return watermarks
                    .forGroup(cluster.network.spec(1).id())
                    .orElseThrow()
                    .lastDurable()
                    .getIndex()
                >= appliedIndex;
          }
        });
  }

  /**
   * Starts a cluster in which brokers 1 and 2 have all acked entries, while broker 3 is down and
   * lags.
   */
  private TestCluster startWithLaggingBroker(int round) throws Exception {
    acked.clear();
    TestCluster cluster =
        new TestCluster(
                directory.resolve("round-" + round), 3, 1, TestCluster.withManualCheckpoints())
            .startAll();
    write(cluster, "first", 10);
    cluster.awaitConvergence(1);
    cluster.crash(3);
    write(cluster, "away", 10);
    cluster.brokers.get(1).checkpoint(1);
    write(cluster, "then", 10);
    return cluster;
  }

  private void assertNothingIsLost(TestCluster cluster) throws Exception {
    write(cluster, "after", 3);
    cluster.awaitConvergence(1);
    for (int id = 1; id <= 3; id++) {
      assertThat(cluster.state(id, 1).payloads())
          .as("seed %d broker %d", seed, id)
          .containsExactlyElementsOf(acked);
    }
    assertThat(cluster.failures).as("seed %d", seed).isEmpty();
  }

  private void assertFullRestartLosesNothing(DiskFault fault) throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      try (TestCluster cluster = startWithLaggingBroker(round)) {
        cluster.crashAll();
        fault.inject(new ReplicaDamage(cluster, 1));
        List<Integer> startOrder = new ArrayList<>(List.of(1, 2, 3));
        Collections.shuffle(startOrder, random);

        cluster.startConcurrently(startOrder);

        assertNothingIsLost(cluster);
      }
    }
  }

  /** Asserts that the group has no leader until broker 2, which has all acked entries, is back. */
  private void assertElectionWaitsForIntactReplica(DiskFault fault) throws Exception {
    try (TestCluster cluster = startWithLaggingBroker(0)) {
      awaitAckWatermark(cluster, 1);
      cluster.crashAll();
      fault.inject(new ReplicaDamage(cluster, 1));

      cluster.startConcurrently(List.of(1, 3));

      assertNoLeader(cluster);
      cluster.start(2, true);
      assertNothingIsLost(cluster);
    }
  }

  private static void assertNoLeader(TestCluster cluster) {
    Awaitility.await()
        .during(Duration.ofMillis(1_200))
        .until(() -> cluster.network.group(1).leadership().isEmpty());
  }

  private static void deleteJournalAndCheckpoints(ReplicaDamage damage) throws IOException {
    damage.deleteJournalFiles();
    damage.deleteCheckpoints();
  }

  @Test
  void brokerRestoredFromStaleCopyDoesNotElectStaleLeader() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      try (TestCluster cluster =
          new TestCluster(
                  directory.resolve("round-" + round), 3, 1, TestCluster.withManualCheckpoints())
              .startAll()) {
        acked.clear();
        write(cluster, "first", 10);
        cluster.awaitConvergence(1);
        cluster.crashAll();
        Path staleCopy = directory.resolve("copy");
        ReplicaDamage.copyDirectory(cluster.brokerDirectory(1), staleCopy);
        cluster.startConcurrently(List.of(1, 2, 3));
        write(cluster, "then", 3);
        cluster.crash(3);
        write(cluster, "away", 20);
        cluster.crashAll();
        ReplicaDamage.copyDirectory(staleCopy, cluster.brokerDirectory(1));
        List<Integer> startOrder = new ArrayList<>(List.of(1, 2, 3));
        Collections.shuffle(startOrder, random);

        cluster.startConcurrently(startOrder);

        assertNothingIsLost(cluster);
      }
    }
  }

  @Test
  void replicaWithoutJournalAndCheckpointsDoesNotElectStaleLeader() throws Exception {
    assertFullRestartLosesNothing(DamagedAndLaggingTest::deleteJournalAndCheckpoints);
  }

  @Test
  void replicaWithZeroedJournalTailDoesNotElectStaleLeader() throws Exception {
    assertFullRestartLosesNothing(damage -> damage.zeroTail(3_000));
  }

  @Test
  void electionWaitsForIntactReplicaAfterLossOfJournalAndCheckpoints() throws Exception {
    assertElectionWaitsForIntactReplica(DamagedAndLaggingTest::deleteJournalAndCheckpoints);
  }

  @Test
  void electionWaitsForIntactReplicaAfterLossOfJournalFiles() throws Exception {
    assertElectionWaitsForIntactReplica(ReplicaDamage::deleteJournalFiles);
  }

  @Test
  void electionWaitsForIntactReplicaAfterLossOfJournalDirectory() throws Exception {
    assertElectionWaitsForIntactReplica(ReplicaDamage::deleteJournalDirectory);
  }

  @Test
  void electionWaitsForIntactReplicaAfterJournalTailIsZeroed() throws Exception {
    assertElectionWaitsForIntactReplica(damage -> damage.zeroTail(3_000));
  }

  @Test
  void replicaWithoutAckWatermarkVotesOnlyWhenAllMembersAreUp() throws Exception {
    assertElectionWaitsForIntactReplica(damage -> {
      damage.zeroTail(3_000);
      Files.delete(damage.ackWatermarkFile());
    });
  }

  @Test
  void groupStaysOfflineWhenTwoReplicasLoseTheirData() throws Exception {
    try (TestCluster cluster = startWithLaggingBroker(0)) {
      cluster.start(3, true);
      cluster.awaitConvergence(1);
      cluster.crashAll();
      deleteJournalAndCheckpoints(new ReplicaDamage(cluster, 1));
      deleteJournalAndCheckpoints(new ReplicaDamage(cluster, 2));

      cluster.startConcurrently(List.of(1, 2, 3));

      assertNoLeader(cluster);
      assertThat(cluster.brokers.get(1).status(1).running()).isFalse();
      assertThat(cluster.brokers.get(2).status(1).running()).isFalse();
      assertThat(cluster.brokers.get(3).status(1).running()).isTrue();
    }
  }

  @Test
  void clusterRestartsWithoutAckWatermarkFiles() throws Exception {
    try (TestCluster cluster = startWithLaggingBroker(0)) {
      cluster.crashAll();
      for (int id = 1; id <= 3; id++) {
        Files.delete(new ReplicaDamage(cluster, id).ackWatermarkFile());
      }

      cluster.startConcurrently(List.of(3, 2, 1));

      assertNothingIsLost(cluster);
      awaitAckWatermark(cluster, 1);
      awaitAckWatermark(cluster, 3);
    }
  }

  @Test
  void randomDamageToOneReplicaWhileAnotherLagsLosesNoAckedEntry() throws Exception {
    int rounds = Integer.getInteger("ottla.rounds", 2);
    for (int round = 0; round < rounds; round++) {
      try (TestCluster cluster = startWithLaggingBroker(round)) {
        cluster.crashAll();
        List<String> faults = injectRandomFaults(new ReplicaDamage(cluster, 1));
        List<Integer> startOrder = new ArrayList<>(List.of(1, 2, 3));
        Collections.shuffle(startOrder, random);

        cluster.startConcurrently(startOrder);

        try {
          assertNothingIsLost(cluster);
        } catch (Exception | AssertionError e) {
          throw new AssertionError("seed " + seed + " round " + round + ": " + faults, e);
        }
      }
    }
  }

  private List<String> injectRandomFaults(ReplicaDamage damage) throws IOException {
    List<String> faults = new ArrayList<>();
    for (int remaining = 1 + random.nextInt(3); remaining > 0; remaining--) {
      switch (random.nextInt(6)) {
        case 0 -> faults.add(ReplicaDamage.damageRandomly(damage.ackWatermarkFile(), random));
        case 1 -> faults.add(ReplicaDamage.damageRandomly(damage.voteFile(), random));
        case 2 -> {
          damage.zeroTail(1 + random.nextInt(5_000));
          faults.add("zeroed tail");
        }
        case 3 -> {
          damage.deleteJournalFiles();
          faults.add("deleted all journal files");
        }
        default -> {
          List<Path> files = damage.journalFiles();
          if (!files.isEmpty()) {
            faults.add(
                ReplicaDamage.damageRandomly(files.get(random.nextInt(files.size())), random));
          }
        }
      }
    }
    return faults;
  }
}
