package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.testkit.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecoveryTest {
  @TempDir Path directory;

  @Test
  @Tag("merge")
  void entriesAreAppliedExactlyOnceAcrossRandomCrashesAndRestarts() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    Set<String> rejected = new HashSet<>();
    List<String> acked = new ArrayList<>();
    int downBroker = 0;
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, TestReplicationSettings.create()).startAll()) {
      for (int step = 0; step < 7; step++) {
        int count = 20 + random.nextInt(60);
        for (int i = 0; i < count; i++) {
          String payload = step + "-" + i + "-" + "x".repeat(random.nextInt(2_000));
          switch (cluster.submit(1, payload)) {
            case ProposalOutcome.Applied applied -> acked.add(payload);
            case ProposalOutcome.NotAppended notAppended -> rejected.add(payload);
            case ProposalOutcome.Unknown unknown -> {}
          }
        }
        if (downBroker > 0) {
          cluster.start(downBroker, true);
          downBroker = 0;
        } else if (random.nextInt(4) == 0) {
          cluster.crashAll();
          for (int id = 1; id <= 3; id++) {
            cluster.start(id, true);
          }
        } else {
          downBroker = 1 + random.nextInt(3);
          if (random.nextBoolean()) {
            cluster.crash(downBroker);
          } else {
            cluster.stop(downBroker);
          }
        }
      }
      if (downBroker > 0) {
        cluster.start(downBroker, true);
      }

      cluster.submitUntilApplied(1, "last");

      cluster.awaitConvergence(1);
      List<String> payloads = cluster.state(1, 1).payloads();
      assertThat(payloads).as("seed %d", seed).doesNotHaveDuplicates().containsSubsequence(acked);
      assertThat(payloads).as("seed %d", seed).noneMatch(rejected::contains);
      assertThat(cluster.failures).as("seed %d", seed).isEmpty();
    }
  }

  /** Otherwise, a reader would see fewer entries than before the restart. */
  @Test
  void restartedReplicaIsNotUpToDateUntilReplayCompletes() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, TestCluster.withManualCheckpoints()).startAll()) {
      for (int i = 0; i < 20; i++) {
        cluster.submitUntilApplied(1, "before-" + i);
      }
      cluster.awaitConvergence(1);
      long appliedIndex = cluster.brokers.get(1).status(1).appliedIndex();
      cluster.crashAll();
      Semaphore applyPermits = new Semaphore(3 * 10);
      cluster.beforeApply = applyPermits::acquireUninterruptibly;

      List<ReplicaStatus> statusesDuringReplay;
      try {
        cluster.startConcurrently(List.of(1, 2, 3));
        Awaitility.await()
            .until(() ->
                cluster.brokers.values().stream()
                    .allMatch(broker -> broker.status(1).commitIndex() > appliedIndex));
        statusesDuringReplay =
            cluster.brokers.values().stream().map(broker -> broker.status(1)).toList();
      } finally {
        applyPermits.release(1_000);
      }

      assertThat(statusesDuringReplay)
          .filteredOn(ReplicaStatus::upToDate)
          .allMatch(status -> status.appliedIndex() >= appliedIndex);
      Awaitility.await()
          .until(() ->
              cluster.brokers.values().stream().allMatch(broker -> broker.status(1).upToDate()));
    }
  }
}
