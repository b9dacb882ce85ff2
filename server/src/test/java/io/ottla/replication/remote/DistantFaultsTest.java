package io.ottla.replication.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.remote.Machines.Machine;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three machines under one fault after the other, while a writer on each appends whenever that
 * machine believes to lead. {@code -Dottla.faults.runs=N} makes N runs, each with the next seed.
 */
class DistantFaultsTest {
  private static final int RUNS = Integer.getInteger("ottla.faults.runs", 1);
  private static final int FAULTS = RUNS == 1 ? 5 : 10;

  @TempDir Path directory;

  @Test
  void whatIsAckedStaysOnceAndInOrder() throws Exception {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    long acked = 0;
    for (int run = 0; run < RUNS; run++) {
      try (Run each = new Run(directory.resolve("" + run), seed + run)) {
        acked += each.go();
      }
    }
    System.out.printf("%d runs from seed %d: %d entries acked, 0 anomalies%n", RUNS, seed, acked);
  }

  /** One run with its own cluster. */
  private static final class Run implements AutoCloseable {
    private final long seed;
    private final Random random;
    private final Machines machines;
    private final List<String> acked = new CopyOnWriteArrayList<>();
    private final List<String> refused = new CopyOnWriteArrayList<>();
    private final List<String> anomalies = new CopyOnWriteArrayList<>();
    private final AtomicLong lastAcked = new AtomicLong(-1);
    private final AtomicInteger written = new AtomicInteger();
    private final Semaphore progress = new Semaphore(0);
    private final List<Thread> writers = new ArrayList<>();
    private volatile boolean over;

    Run(Path directory, long seed) throws Exception {
      this.seed = seed;
      this.random = new Random(seed);
      this.machines =
          new Machines(directory, ReplicationSettings.forTests(), Duration.ofMillis(400));
    }

    int go() throws Exception {
      machines.awaitPreferredLeader();
      for (int id : Machines.ALL) {
        writers.add(Thread.ofVirtual().start(() -> write(id)));
      }
      for (int fault = 0; fault < FAULTS; fault++) {
        awaitProgress(random.nextInt(10), 1_000);
        fault();
      }
      awaitProgress(5, 10_000);
      over = true;
      for (Thread writer : writers) {
        writer.join();
      }
      check();
      return acked.size();
    }

    /** Waits until so many more entries are acked, or for so long. */
    private void awaitProgress(int entries, int mostMillis) throws InterruptedException {
      progress.drainPermits();
      var _ = progress.tryAcquire(entries, mostMillis, TimeUnit.MILLISECONDS);
    }

    private void fault() throws Exception {
      int id = random.nextInt(3) + 1;
      int other = id % 3 + 1;
      int entries = random.nextInt(1, 20);
      int millis = random.nextInt(50, 1_500);
      switch (random.nextInt(7)) {
        case 0 -> {
          machines.isolate(id, true);
          awaitProgress(entries, millis);
          machines.isolate(id, false);
        }
        case 1 -> {
          machines.cable(id, other).hang(true);
          machines.cable(other, id).hang(true);
          awaitProgress(entries, millis);
          machines.cable(id, other).hang(false);
          machines.cable(other, id).hang(false);
        }
        case 2 -> {
          machines.cable(id, other).answers.hang(true);
          awaitProgress(entries, millis);
          machines.cable(id, other).answers.hang(false);
        }
        case 3 -> {
          for (int i = 0; i < 10; i++) {
            machines.cable(id, other).cut();
            awaitProgress(1, 50);
          }
        }
        case 4 -> {
          machines.disk.hang(machines.brokerDirectory(id));
          awaitProgress(entries, millis);
          machines.disk.letGo();
        }
        case 5 -> {
          machines.disk.hang(machines.brokerDirectory(id));
          machines.isolate(other, true);
          awaitProgress(entries, millis);
          machines.disk.letGo();
          machines.isolate(other, false);
        }
        default -> {
          machines.crash(id);
          awaitProgress(entries, millis);
          machines.start(id, true);
        }
      }
    }

    /** Appends one entry after the other, whenever this machine believes to lead. */
    private void write(int id) {
      while (!over) {
        Machine machine = machines.machine(id);
        Optional<Leadership> leader = machines.ledBy(id);
        if (machine == null || leader.isEmpty()) {
          Awaitility.await()
              .pollInterval(Duration.ofMillis(5))
              .forever()
              .until(() -> over || machines.ledBy(id).isPresent());
          continue;
        }
        String payload = id + "-" + written.incrementAndGet();
        long before = lastAcked.get();
        ReplicationGroup group = machine.network.group(Machines.GROUP);
        try {
          switch (Machines.soon(group.submit(leader.get().term(), Machines.bytes(payload)))) {
            case RoundOutcome.Applied applied -> {
              acked.add(payload);
              progress.release();
              lastAcked.accumulateAndGet(applied.index(), Math::max);
              if (applied.index() <= before) {
                anomalies.add(payload + " at " + applied.index() + " begun after " + before);
              }
            }
            case RoundOutcome.NotAppended _ -> refused.add(payload);
            case RoundOutcome.Unknown _ -> {}
          }
        } catch (Exception e) {
          anomalies.add(payload + " has no outcome: " + e);
        }
      }
    }

    private void check() {
      List<String> entries = machines.awaitAgreement();
      assertThat(anomalies).as("seed=%d", seed).isEmpty();
      assertThat(entries).as("seed=%d", seed).doesNotHaveDuplicates().containsAll(acked);
      assertThat(entries)
          .as("seed=%d, entries that were answered as not appended", seed)
          .doesNotContainAnyElementsOf(refused.isEmpty() ? List.of("") : refused);
      assertThat(machines.failures).as("seed=%d", seed).isEmpty();
    }

    @Override
    public void close() throws IOException {
      over = true;
      machines.close();
    }
  }
}
