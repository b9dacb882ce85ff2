package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.remote.RemoteTestCluster.TestNode;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects a sequence of random faults into three nodes, while a writer on each node appends
 * whenever that node acts as the leader. Pass {@code -Dottla.faults.runs=N} for N runs with
 * consecutive seeds.
 */
@Tag("merge")
class RemoteFaultsTest {
  private static final int RUNS = Integer.getInteger("ottla.faults.runs", 1);
  private static final int FAULTS = RUNS == 1 ? 5 : 10;

  @TempDir Path directory;

  @Test
  void ackedEntriesAreKeptExactlyOnceAndInOrder() throws Exception {
    long seed = Seeds.current();
    long ackedCount = 0;
    for (int run = 0; run < RUNS; run++) {
      try (TestRun testRun = new TestRun(directory.resolve("" + run), seed + run)) {
        ackedCount += testRun.execute();
      }
    }
    System.out.printf(
        "%d runs from seed %d: %d entries acked, 0 anomalies%n", RUNS, seed, ackedCount);
  }

  /** One run with its own cluster. */
  private static final class TestRun implements AutoCloseable {
    private final long seed;
    private final Random random;
    private final RemoteTestCluster cluster;
    private final List<String> acked = new CopyOnWriteArrayList<>();
    private final List<String> rejected = new CopyOnWriteArrayList<>();
    private final List<String> anomalies = new CopyOnWriteArrayList<>();
    private final AtomicLong lastAckedIndex = new AtomicLong(-1);
    private final AtomicInteger payloadCounter = new AtomicInteger();
    private final Semaphore progress = new Semaphore(0);
    private final List<Thread> writers = new ArrayList<>();
    private volatile boolean stopped;

    TestRun(Path directory, long seed) throws Exception {
      this.seed = seed;
      this.random = new Random(seed);
      this.cluster =
          new RemoteTestCluster(
              directory, TestReplicationSettings.create(), Duration.ofMillis(400));
    }

    int execute() throws Exception {
      cluster.awaitPreferredLeader();
      for (int id : RemoteTestCluster.NODE_IDS) {
        writers.add(Thread.ofVirtual().start(() -> runWriter(id)));
      }
      for (int fault = 0; fault < FAULTS; fault++) {
        awaitProgress(random.nextInt(10), 1_000);
        injectRandomFault();
      }
      awaitProgress(5, 10_000);
      stopped = true;
      for (Thread writer : writers) {
        writer.join();
      }
      verify();
      return acked.size();
    }

    /** Waits until the given number of additional entries is acked or the timeout expires. */
    private void awaitProgress(int entries, int timeoutMillis) throws InterruptedException {
      progress.drainPermits();
      var _ = progress.tryAcquire(entries, timeoutMillis, TimeUnit.MILLISECONDS);
    }

    private void injectRandomFault() throws Exception {
      int id = random.nextInt(3) + 1;
      int other = id % 3 + 1;
      int entries = random.nextInt(1, 20);
      int durationMillis = random.nextInt(50, 1_500);
      switch (random.nextInt(7)) {
        case 0 -> {
          cluster.setIsolated(id, true);
          awaitProgress(entries, durationMillis);
          cluster.setIsolated(id, false);
        }
        case 1 -> {
          cluster.proxy(id, other).setBlocked(true);
          cluster.proxy(other, id).setBlocked(true);
          awaitProgress(entries, durationMillis);
          cluster.proxy(id, other).setBlocked(false);
          cluster.proxy(other, id).setBlocked(false);
        }
        case 2 -> {
          cluster.proxy(id, other).responses.setBlocked(true);
          awaitProgress(entries, durationMillis);
          cluster.proxy(id, other).responses.setBlocked(false);
        }
        case 3 -> {
          for (int i = 0; i < 10; i++) {
            cluster.proxy(id, other).disconnectAll();
            awaitProgress(1, 50);
          }
        }
        case 4 -> {
          cluster.disk.hang(cluster.brokerDirectory(id));
          awaitProgress(entries, durationMillis);
          cluster.disk.resume();
        }
        case 5 -> {
          cluster.disk.hang(cluster.brokerDirectory(id));
          cluster.setIsolated(other, true);
          awaitProgress(entries, durationMillis);
          cluster.disk.resume();
          cluster.setIsolated(other, false);
        }
        default -> {
          cluster.crash(id);
          awaitProgress(entries, durationMillis);
          cluster.start(id, true);
        }
      }
    }

    /** Appends entries one at a time whenever the node acts as the leader, even a stale one. */
    private void runWriter(int id) {
      while (!stopped) {
        TestNode node = cluster.node(id);
        Optional<Leadership> leader = cluster.leadershipOf(id);
        if (node == null || leader.isEmpty()) {
          Awaitility.await()
              .pollInterval(Duration.ofMillis(5))
              .forever()
              .until(() -> stopped || cluster.leadershipOf(id).isPresent());
          continue;
        }
        String payload = id + "-" + payloadCounter.incrementAndGet();
        long previouslyAckedIndex = lastAckedIndex.get();
        ReplicationGroup group = node.network.group(RemoteTestCluster.GROUP);
        try {
          switch (RemoteTestCluster.awaitResult(
              group.submit(leader.get().term(), RemoteTestCluster.bytes(payload)))) {
            case ProposalOutcome.Applied applied -> {
              acked.add(payload);
              progress.release();
              lastAckedIndex.accumulateAndGet(applied.index(), Math::max);
              if (applied.index() <= previouslyAckedIndex) {
                anomalies.add(
                    payload
                        + " has index "
                        + applied.index()
                        + " but was submitted after the ack of index "
                        + previouslyAckedIndex);
              }
            }
            case ProposalOutcome.NotAppended _ -> rejected.add(payload);
            case ProposalOutcome.Unknown _ -> {}
          }
        } catch (Exception e) {
          anomalies.add(payload + " has no outcome: " + e);
        }
      }
    }

    private void verify() {
      List<String> entries = cluster.awaitConvergence();
      assertThat(anomalies).as("seed=%d", seed).isEmpty();
      assertThat(entries).as("seed=%d", seed).doesNotHaveDuplicates().containsAll(acked);
      assertThat(entries)
          .as("seed=%d, entries reported as not appended", seed)
          .doesNotContainAnyElementsOf(rejected.isEmpty() ? List.of("") : rejected);
      assertThat(cluster.failures).as("seed=%d", seed).isEmpty();
    }

    @Override
    public void close() throws IOException {
      stopped = true;
      cluster.close();
    }
  }
}
