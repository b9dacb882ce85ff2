package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.testkit.LoadPause;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests proposals that are in flight when their leader steps down or its broker stops. */
@Tag("merge")
class InterruptedProposalTest {
  private static final int SUBMITTERS = 8;
  private static final int PROPOSALS_BETWEEN_FAULTS = 50;
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(2);

  @TempDir Path directory;

  private final AtomicBoolean stopped = new AtomicBoolean();
  private final Map<String, ProposalOutcome> outcomes = new ConcurrentHashMap<>();

  /** Completes on the next leadership change. */
  private final AtomicReference<CompletableFuture<Void>> nextLeadershipChange =
      new AtomicReference<>(new CompletableFuture<>());

  private void onLeadershipChange() {
    nextLeadershipChange.getAndSet(new CompletableFuture<>()).complete(null);
  }

  /** Faults to inject while proposals are being submitted. */
  private interface FaultScenario {
    void run(TestCluster cluster) throws Exception;
  }

  @Test
  void survivingReplicasResolveInFlightProposals() throws Exception {
    runUnderLoad(this::restartLeaders);

    assertThat(outcomes.values()).noneMatch(ProposalOutcome.Unknown.class::isInstance);
  }

  @Test
  void noProposalIsLostWhenLeaderIsRebuiltAndNextLeaderCrashes() throws Exception {
    runUnderLoad(this::rebuildLeaders);
  }

  private void runUnderLoad(FaultScenario scenario) throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, TestReplicationSettings.create()).startAll()) {
      cluster.awaitPreferredLeader(1);
      cluster.network.group(1).onLeadershipChange(this::onLeadershipChange);
      List<Thread> submitters = new ArrayList<>();
      for (int i = 0; i < SUBMITTERS; i++) {
        String name = "submitter-" + i;
        submitters.add(Thread.startVirtualThread(() -> submitUntilStopped(cluster, name)));
      }

      try {
        scenario.run(cluster);
      } finally {
        stopped.set(true);
        onLeadershipChange();
        for (Thread submitter : submitters) {
          submitter.join();
        }
      }

      cluster.submitUntilApplied(1, "last");
      cluster.awaitConvergence(1);
      verifyOutcomes(cluster.state(1, 1).payloads());
    }
  }

  private void restartLeaders(TestCluster cluster) throws Exception {
    for (boolean cleanShutdown : new boolean[] {false, true, false, true}) {
      awaitMoreProposals();
      int leader = cluster.awaitLeader(1).brokerId();
      if (cleanShutdown) {
        cluster.stop(leader);
      } else {
        cluster.crash(leader);
      }
      awaitMoreProposals();
      cluster.start(leader, true);
      cluster.awaitPreferredLeader(1);
    }
  }

  private void rebuildLeaders(TestCluster cluster) throws Exception {
    for (int i = 0; i < 3; i++) {
      awaitMoreProposals();
      int rebuiltBroker = cluster.awaitLeader(1).brokerId();
      RegisterState oldState = cluster.state(rebuiltBroker, 1);
      Awaitility.await()
          .pollInterval(Duration.ofMillis(1))
          .until(() ->
              pollRebuild(
                  cluster.brokers.get(rebuiltBroker), cluster.state(rebuiltBroker, 1) != oldState));
      int nextLeader = cluster.awaitLeader(1).brokerId();
      cluster.crash(nextLeader);
      awaitMoreProposals();
      cluster.start(nextLeader, true);
    }
  }

  /**
   * Returns whether the rebuild has finished. Repeats the request until the replica has a new
   * state, because requests are ignored while the previous rebuild is still running.
   */
  private static boolean pollRebuild(RaftBroker broker, boolean hasNewState) {
    if (!hasNewState) {
      broker.rebuild(1);
    }
    return hasNewState && broker.status(1).running();
  }

  private void awaitMoreProposals() {
    int initialCount = outcomes.size();
    Awaitility.await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> outcomes.size() > initialCount + PROPOSALS_BETWEEN_FAULTS);
  }

  private void submitUntilStopped(TestCluster cluster, String name) {
    ReplicationGroup group = cluster.network.group(1);
    for (int i = 0; !stopped.get(); i++) {
      CompletableFuture<Void> leadershipChange = nextLeadershipChange.get();
      Optional<Leadership> leader = group.leadership();
      if (leader.isEmpty()) {
        leadershipChange.join();
        continue;
      }
      String payload = name + "-" + i;
      ByteBuffer bytes = ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8));
      ProposalOutcome outcome = group.submit(leader.get().term(), bytes).join();
      outcomes.put(payload, outcome);
      if (outcome instanceof ProposalOutcome.NotAppended) {
        // A leader rejects proposals immediately throughout a leadership transfer.
        Uninterruptibles.await(() -> LoadPause.pause(RETRY_BACKOFF));
      }
    }
  }

  /**
   * Verifies that proposals reported as applied are present exactly once, and that those reported
   * as not appended are absent.
   */
  private void verifyOutcomes(List<String> appliedPayloads) {
    Set<String> distinctPayloads = new HashSet<>(appliedPayloads);
    assertThat(appliedPayloads).hasSize(distinctPayloads.size());
    outcomes.forEach((payload, outcome) -> {
      if (!(outcome instanceof ProposalOutcome.Unknown)) {
        assertThat(distinctPayloads.contains(payload))
            .as("%s: %s", payload, outcome)
            .isEqualTo(outcome instanceof ProposalOutcome.Applied);
      }
    });
  }
}
