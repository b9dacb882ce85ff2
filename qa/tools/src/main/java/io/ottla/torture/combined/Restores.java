package io.ottla.torture.combined;

import io.ottla.driver.BucketDirectories;
import io.ottla.testkit.LoadPause;
import io.ottla.torture.combined.RestoredState.Rollback;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Verifies restores of the combined workload, in three phases. Not thread-safe.
 *
 * <ol>
 *   <li>The workload runs through rounds of faults, with up to five restore points per second.
 *       Tiered storage causes frequent snapshots.
 *   <li>All disks are lost, and the cluster is restored to a few seconds earlier while its clients
 *       keep running. This is repeated.
 *   <li>A new server restores random points of the first two phases as drills. These need no
 *       process start, so most restores are of this kind.
 * </ol>
 */
final class Restores {

  private static final int RESTORES_PER_FAULT_ROUND = 50;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** How long a restored cluster may take to complete the transactions that were decided. */
  private static final Duration COMPLETION_TIMEOUT = Duration.ofSeconds(30);

  private final Run run;
  private final CombinedScenario scenario;
  private final Ledger ledger;
  private final Coverage coverage;
  private final Path directory;
  private final List<Rollback> rollbacks = new ArrayList<>();

  Restores(Run run, CombinedScenario scenario, Ledger ledger, Coverage coverage, Path directory) {
    this.run = run;
    this.scenario = scenario;
    this.ledger = ledger;
    this.coverage = coverage;
    this.directory = directory.toAbsolutePath();
  }

  /**
   * Verifies {@code count} restores, of which {@code rollbackCount} follow the loss of all disks.
   */
  void execute(int nodeCount, int count, int rollbackCount, List<String> jvmOptions)
      throws IOException, InterruptedException {
    BucketDirectories.initialize(directory.resolve("bucket"));
    List<String> sourceOptions = new ArrayList<>(jvmOptions);
    if (nodeCount > 1) {
      sourceOptions.add(CutDelayAgent.jvmOption(directory));
    }
    Instant firstPoint;
    try (Deployment deployment = newDeployment("source");
        CombinedWorkload workload = new CombinedWorkload(run, deployment, ledger, coverage)) {
      deployment.start(nodeCount, ServerUnderTest.packaged(), sourceOptions);
      workload.start();
      scenario.awaitProgress("before the first fault");
      if (nodeCount > 1) {
        workload.startChainPublisher();
      }
      long firstNumber = deployment.createRestorePoint();
      firstPoint = Instant.now();
      for (int round = 0; round < count / RESTORES_PER_FAULT_ROUND; round++) {
        scenario.injectFaults(deployment);
      }
      while (rollbacks.size() < rollbackCount && !scenario.hasFailed()) {
        workload.expectRestore();
        rollBack(deployment);
      }
      if (scenario.hasFailed()) {
        return;
      }
      // Each drill needs a restore point of its own.
      while (deployment.createRestorePoint() < firstNumber + count * 3L / 2) {
        LoadPause.pause(POLL_INTERVAL);
      }
      workload.stopPublishers();
      FailoverClient client = deployment.newClient();
      scenario.await(() -> CombinedScenario.openTransactions(client));
      requireDiscardedWrites(verify(client, Instant.now()));
      scenario.await(() -> scenario.compareState(client));
    }
    if (!scenario.hasFailed()) {
      drill(firstPoint, count - rollbacks.size());
    }
  }

  private Deployment newDeployment(String name) {
    return new Deployment(
        run,
        directory.resolve(name),
        "--bucket=" + directory.resolve("bucket"),
        "--backup-interval=200ms",
        "--tiering-local-retention=5s");
  }

  private void rollBack(Deployment deployment) throws IOException, InterruptedException {
    deployment.createRestorePoint();
    Instant at = Instant.now().plus(run.randomDuration(0, 1_000));
    LoadPause.pause(run.randomDuration(2_000, 3_000));
    scenario.awaitCommits();
    deployment.loseAllDisks();
    long lostAtMs = System.currentTimeMillis();
    Instant point = deployment.restore(at, false);
    Rollback rollback = new Rollback(point.toEpochMilli(), lostAtMs, System.currentTimeMillis());
    rollbacks.add(rollback);
    Run.print("all disks lost: restored to %s in %d ms", point, rollback.restoredAtMs() - lostAtMs);
    scenario.awaitCommits();
  }

  /** Clients that outlive a restore prove nothing unless it has discarded some of their writes. */
  private void requireDiscardedWrites(RestoredState state) {
    Set<String> stored = state.log().stream().map(Observation::name).collect(Collectors.toSet());
    long discarded =
        ledger.committedWrites().stream()
            .filter(write -> !stored.contains(write.events().getFirst().name()))
            .count();
    Run.print(
        "the clients outlived %d restores, which discarded %d confirmed writes",
        rollbacks.size(), discarded);
    if (discarded == 0 && !rollbacks.isEmpty()) {
      run.findings().add(Anomaly.INCOMPLETE_RUN, "no restore discarded a confirmed write");
    }
  }

  /** Restores the times of random writes, so that few drills select a period without activity. */
  private void drill(Instant firstPoint, int count) throws IOException, InterruptedException {
    List<Instant> times = selectTimes(firstPoint, count);
    Set<Integer> eventCounts = new HashSet<>();
    Set<Instant> points = new HashSet<>();
    try (Deployment deployment = newDeployment("drills")) {
      deployment.startNodes(1, ServerUnderTest.packaged(), List.of());
      Instant latest = Instant.MAX;
      for (int drill = 1; drill <= count && !scenario.hasFailed(); drill++) {
        Instant at = Collections.min(List.of(times.get(drill - 1), latest));
        Instant point = deployment.restore(at, true);
        points.add(point);
        // Excludes this restore point from the next drill, unless no earlier one is left.
        latest = Collections.max(List.of(point.minusMillis(1), firstPoint));
        int events = verify(deployment.newClient(), point).log().size();
        eventCounts.add(events);
        Run.print("drill %d of %d: %,d events at %s", drill, count, events, point);
        if (!scenario.hasFailed()) {
          deployment.deleteCluster();
        }
      }
    }
    Run.print("the drills restored %d different points", points.size());
    if (!scenario.hasFailed() && eventCounts.size() < (int) Math.sqrt(count)) {
      run.findings().add(Anomaly.INCOMPLETE_RUN, "only " + eventCounts.size() + " drills differed");
    }
  }

  /** Returns the times at which random writes were sent, latest first. */
  private List<Instant> selectTimes(Instant firstPoint, int count) {
    List<Instant> times =
        ledger.history().stream()
            .map(TimedWrite::sentAtMs)
            .filter(sentAtMs -> sentAtMs != TimedWrite.NEVER)
            .map(Instant::ofEpochMilli)
            .filter(firstPoint::isBefore)
            .toList();
    return run.random()
        .ints(count, 0, times.size())
        .mapToObj(times::get)
        .sorted(Comparator.reverseOrder())
        .toList();
  }

  /** Waits until the cluster's contents are valid for the time, and returns them. */
  private RestoredState verify(FailoverClient client, Instant time)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + COMPLETION_TIMEOUT.toNanos();
    while (true) {
      boolean isLastAttempt = System.nanoTime() - deadline > 0;
      RestoredState state = RestoredState.read(client);
      List<Violation> violations = state.verify(ledger.history(), time.toEpochMilli(), rollbacks);
      if (violations.isEmpty() || isLastAttempt) {
        violations.forEach(violation ->
            run.findings().add(violation.anomaly(), "at " + time + ": " + violation.detail()));
        return state;
      }
      LoadPause.pause(POLL_INTERVAL);
    }
  }
}
