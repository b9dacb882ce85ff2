package io.ottla.torture.combined;

import io.ottla.testkit.LoadPause;
import io.ottla.torture.combined.RestoredState.Rollback;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Verifies restores of the combined workload, in three phases. Not thread-safe.
 *
 * <ol>
 *   <li>The workload runs through a round of faults, with five restore points per second.
 *   <li>All disks are lost, and the cluster is restored to a few seconds earlier while its clients
 *       keep running. This is repeated.
 *   <li>A new server restores random points of the first two phases as drills. These need no
 *       process start, so most restores are of this kind.
 * </ol>
 */
final class Restores {
  private static final int RESTORES_PER_ROLLBACK = 40;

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
    this.directory = directory;
  }

  void execute(int nodeCount, int count) throws IOException, InterruptedException {
    Instant firstPoint;
    try (Deployment deployment = newDeployment("source");
        CombinedWorkload workload = new CombinedWorkload(run, deployment, ledger, coverage)) {
      deployment.start(nodeCount, ServerUnderTest.packaged(), List.of());
      workload.start();
      scenario.awaitProgress("before the first fault");
      firstPoint = deployment.backUp();
      scenario.injectFaults(deployment);
      while (rollbacks.size() < Math.ceilDiv(count, RESTORES_PER_ROLLBACK)
          && !scenario.hasFailed()) {
        workload.expectRestore();
        rollBack(deployment);
      }
      if (scenario.hasFailed()) {
        return;
      }
      workload.stopPublishers();
      FailoverClient client = deployment.newClient();
      scenario.await(() -> CombinedScenario.openTransactions(client));
      verify(client, deployment.backUp());
      scenario.await(() -> scenario.compareState(client));
    }
    drill(firstPoint, count - rollbacks.size());
  }

  private Deployment newDeployment(String name) {
    return new Deployment(
        run,
        directory.resolve(name),
        "--bucket=" + directory.resolve("bucket"),
        "--backup-interval=200ms");
  }

  private void rollBack(Deployment deployment) throws IOException, InterruptedException {
    Instant at = deployment.backUp().plus(run.randomDuration(0, 1_000));
    LoadPause.pause(run.randomDuration(2_000, 4_000));
    deployment.loseAllDisks();
    long lostAtMs = System.currentTimeMillis();
    Instant point = deployment.restore(at, false);
    Rollback rollback = new Rollback(point.toEpochMilli(), lostAtMs, System.currentTimeMillis());
    rollbacks.add(rollback);
    Run.print(
        "all disks lost: restored to %s in %d ms, discarding up to %d writes",
        point,
        rollback.restoredAtMs() - lostAtMs,
        ledger.history().stream()
            .filter(write -> rollback.mayHaveDiscarded(write, lostAtMs))
            .count());
    scenario.awaitCommits();
  }

  /** Restores the times of random writes, so that few drills select a period without activity. */
  private void drill(Instant firstPoint, int count) throws IOException, InterruptedException {
    List<Instant> times =
        ledger.history().stream()
            .map(TimedWrite::sentAtMs)
            .filter(sentAtMs -> sentAtMs != TimedWrite.NEVER)
            .map(Instant::ofEpochMilli)
            .filter(firstPoint::isBefore)
            .toList();
    Set<Integer> eventCounts = new HashSet<>();
    try (Deployment deployment = newDeployment("drills")) {
      deployment.startNodes(1, ServerUnderTest.packaged(), List.of());
      for (int drill = 1; drill <= count && !scenario.hasFailed(); drill++) {
        Instant point = deployment.restore(times.get(run.random().nextInt(times.size())), true);
        int events = verify(deployment.newClient(), point);
        eventCounts.add(events);
        Run.print("drill %d of %d: %,d events at %s", drill, count, events, point);
        if (!scenario.hasFailed()) {
          deployment.deleteCluster();
        }
      }
    }
    // Some drills select the same point, and more of them do so in a long run.
    if (!scenario.hasFailed() && eventCounts.size() < (int) Math.sqrt(count)) {
      run.findings().add(Anomaly.INCOMPLETE_RUN, "only " + eventCounts.size() + " drills differed");
    }
  }

  /**
   * Waits until the cluster's contents are valid for the time, and returns its number of events.
   */
  private int verify(FailoverClient client, Instant time) throws IOException, InterruptedException {
    AtomicInteger events = new AtomicInteger();
    scenario.await(
        () -> {
          RestoredState state = RestoredState.read(client);
          events.set(state.log().size());
          return state.verify(ledger.history(), time.toEpochMilli(), rollbacks);
        });
    return events.get();
  }
}
