package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.api.ReplicationSettings;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rounds that are on their way while their leader loses its leadership, or its broker. */
class InterruptedRoundTest {
  private static final int SUBMITTERS = 8;
  private static final int ROUNDS_BETWEEN = 50;

  @TempDir Path directory;

  private final AtomicBoolean ended = new AtomicBoolean();
  private final Map<String, RoundOutcome> outcomes = new ConcurrentHashMap<>();

  /** Completed at the next change of leadership. */
  private final AtomicReference<CompletableFuture<Void>> change =
      new AtomicReference<>(new CompletableFuture<>());

  private void leadershipChanged() {
    change.getAndSet(new CompletableFuture<>()).complete(null);
  }

  /** Something that happens to a cluster while it gets rounds. */
  private interface Interruption {
    void happenTo(TestCluster cluster) throws Exception;
  }

  @Test
  void theOtherReplicasTellWhatBecameOfThem() throws Exception {
    interrupt(this::moveLeadership);

    assertThat(outcomes.values()).noneMatch(RoundOutcome.Unknown.class::isInstance);
  }

  @Test
  void noneIsLostWhenALeaderIsRebuiltAndTheNextLeaderEnds() throws Exception {
    interrupt(this::rebuildLeaders);
  }

  private void interrupt(Interruption interruption) throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, 1, ReplicationSettings.forTests()).startAll()) {
      cluster.awaitPreferredLeader(1);
      cluster.network.group(1).onLeadershipChange(this::leadershipChanged);
      List<Thread> submitters = new ArrayList<>();
      for (int i = 0; i < SUBMITTERS; i++) {
        String name = "submitter-" + i;
        submitters.add(Thread.startVirtualThread(() -> submit(cluster, name)));
      }

      try {
        interruption.happenTo(cluster);
      } finally {
        ended.set(true);
        leadershipChanged();
        for (Thread submitter : submitters) {
          submitter.join();
        }
      }

      cluster.submitUntilApplied(1, "last");
      cluster.awaitEqual(1);
      judge(cluster.state(1, 1).payloads());
    }
  }

  private void moveLeadership(TestCluster cluster) throws Exception {
    for (boolean clean : new boolean[] {false, true, false, true}) {
      awaitRounds();
      int leader = cluster.awaitLeader(1).brokerId();
      if (clean) {
        cluster.stop(leader);
      } else {
        cluster.crash(leader);
      }
      awaitRounds();
      cluster.start(leader, true);
      cluster.awaitPreferredLeader(1);
    }
  }

  private void rebuildLeaders(TestCluster cluster) throws Exception {
    for (int i = 0; i < 3; i++) {
      awaitRounds();
      int rebuilt = cluster.awaitLeader(1).brokerId();
      RegisterState before = cluster.state(rebuilt, 1);
      Awaitility.await()
          .pollInterval(Duration.ofMillis(1))
          .until(
              () -> isRebuilt(cluster.brokers.get(rebuilt), cluster.state(rebuilt, 1) != before));
      int next = cluster.awaitLeader(1).brokerId();
      cluster.crash(next);
      awaitRounds();
      cluster.start(next, true);
    }
  }

  /** Asks for the rebuild again if it has not begun, because the one before had not ended. */
  private static boolean isRebuilt(RaftBroker broker, boolean hasNewState) {
    if (!hasNewState) {
      broker.rebuild(1);
    }
    return hasNewState && broker.status(1).running();
  }

  private void awaitRounds() {
    int before = outcomes.size();
    Awaitility.await().until(() -> outcomes.size() > before + ROUNDS_BETWEEN);
  }

  private void submit(TestCluster cluster, String name) {
    ReplicationGroup group = cluster.network.group(1);
    for (int i = 0; !ended.get(); i++) {
      CompletableFuture<Void> next = change.get();
      Optional<Leadership> leader = group.leadership();
      if (leader.isEmpty()) {
        next.join();
        continue;
      }
      String payload = name + "-" + i;
      ByteBuffer bytes = ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8));
      outcomes.put(payload, group.submit(leader.get().term(), bytes).join());
    }
  }

  /** What was said to be applied is there once, and what was not is not. */
  private void judge(List<String> found) {
    Set<String> present = new HashSet<>(found);
    assertThat(found).hasSize(present.size());
    outcomes.forEach(
        (payload, outcome) -> {
          if (!(outcome instanceof RoundOutcome.Unknown)) {
            assertThat(present.contains(payload))
                .as("%s: %s", payload, outcome)
                .isEqualTo(outcome instanceof RoundOutcome.Applied);
          }
        });
  }
}
