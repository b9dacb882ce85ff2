package io.ottla.torture.combined;

import io.ottla.driver.PackagedServer;
import io.ottla.testkit.LoadPause;
import io.ottla.torture.combined.Coverage.Feature;
import io.ottla.torture.combined.Deployment.Fault;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Uses event ids, delays, queues, webhooks and both kinds of transactions on the same topics, while
 * brokers crash and nodes are killed or paused. The run ends at the first anomaly. Not thread-safe.
 *
 * <p>Each round injects every kind of fault briefly. It then injects one that leaves a majority
 * running, and keeps it in place until all clients have made progress. A fault of fixed duration
 * would hide a stall that ends with the fault.
 */
public final class CombinedScenario {
  /** Covers an election, a transaction timeout and a webhook's lease, on a busy machine. */
  private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(2);

  private static final int RESTORES_PER_ROLLBACK = 40;
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final List<Feature> PUBLISHING =
      List.of(Feature.PUBLISH_WITH_ID, Feature.TRANSACTION_WITH_KEY, Feature.KAFKA_COMMIT);
  private static final List<Feature> PROCESSING =
      List.of(
          Feature.TRANSACTION_WITH_LEASE,
          Feature.TRANSACTION_WITH_CURSOR,
          Feature.KAFKA_COMMIT_WITH_OFFSETS);

  private final Run run;
  private final Duration timeLimit;
  private final int nodeCount;
  private final Coverage coverage = new Coverage();
  private final Ledger ledger;
  private final Map<Fault, Integer> faultCounts = new EnumMap<>(Fault.class);

  private interface Disruption {
    void applyTo(Deployment deployment) throws IOException, InterruptedException;
  }

  interface Check {
    List<Violation> violations() throws IOException, InterruptedException;
  }

  /**
   * Creates the scenario.
   *
   * @param timeLimit time after which no new round starts; the first round always runs
   * @param nodeCount 1 or 3
   */
  public CombinedScenario(Run run, Duration timeLimit, int nodeCount) {
    this.run = run;
    this.timeLimit = timeLimit;
    this.nodeCount = nodeCount;
    this.ledger = new Ledger(run.findings(), coverage);
  }

  /** Runs the scenario to completion and adds any anomalies to the run's findings. */
  public void execute() throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      execute(workspace.directory(), List.of());
    }
  }

  /**
   * Like {@link #execute()}, but leaves each node's files in {@code directory/node-ID}.
   *
   * @param jvmOptions JVM options to append to the nodes' defaults
   */
  public void execute(Path directory, List<String> jvmOptions)
      throws IOException, InterruptedException {
    runWorkload(directory, ServerUnderTest.packaged(), jvmOptions, this::injectFaults);
  }

  /**
   * Runs the workload during planned restarts instead of faults.
   *
   * @param olderBuild the build to upgrade from; empty to restart the current build
   */
  public void executeRollingRestart(Optional<PackagedServer> olderBuild)
      throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      runWorkload(
          workspace.directory(),
          olderBuild.orElseGet(ServerUnderTest::packaged),
          List.of(),
          deployment -> {
            try (RollingRestart restart = RollingRestart.prepare(run, deployment, nodeCount)) {
              if (olderBuild.isPresent()) {
                restart.upgradeFrom(olderBuild.get(), this::awaitProgress);
              } else {
                restart.repeatFor(timeLimit, this::awaitProgress);
              }
            }
          });
    }
  }

  /** Runs the workload with a bucket, and then verifies the given number of restores. */
  public void executeRestores(int count) throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      new Restores(run, this, ledger, coverage, workspace.directory())
          .execute(nodeCount, count, Math.ceilDiv(count, RESTORES_PER_ROLLBACK), List.of());
    }
  }

  /**
   * Like {@link #executeRestores}, but loses no disks, and leaves each node's files in {@code
   * directory/source/node-ID}.
   *
   * @param jvmOptions JVM options to append to the defaults of the nodes that run the workload
   */
  public void executeDrills(int count, Path directory, List<String> jvmOptions)
      throws IOException, InterruptedException {
    new Restores(run, this, ledger, coverage, directory).execute(nodeCount, count, 0, jvmOptions);
  }

  private void runWorkload(
      Path directory, PackagedServer build, List<String> jvmOptions, Disruption disruption)
      throws IOException, InterruptedException {
    try (Deployment deployment = new Deployment(run, directory)) {
      deployment.start(nodeCount, build, jvmOptions);
      try (CombinedWorkload workload = new CombinedWorkload(run, deployment, ledger, coverage)) {
        workload.start();
        awaitProgress("before the first fault");
        disruption.applyTo(deployment);
        await(() -> missingSince(Map.of(), List.of(Feature.values()), Anomaly.INCOMPLETE_RUN));
        if (!hasFailed()) {
          workload.stopPublishers();
          FailoverClient client = deployment.newClient();
          await(() -> openTransactions(client));
          await(() -> FinalState.read(client).verify(ledger));
          await(() -> AttemptLogCheck.verify(client, ledger));
          await(() -> compareState(client));
        }
      }
      if (!hasFailed()) {
        deployment.stopAndCompareReplicas();
      }
    }
    Run.print("%,d jobs; faults: %s", ledger.committedJobs().size(), faultCounts);
    coverage.snapshot().forEach((feature, count) -> Run.print("%,9d %s", count, feature));
  }

  boolean hasFailed() {
    return !run.findings().isEmpty();
  }

  void injectFaults(Deployment deployment) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeLimit.toNanos();
    List<Fault> lastingFaults = shuffled(deployment.minorityFaults());
    do {
      for (Fault fault : shuffled(List.of(Fault.values()))) {
        injectAndRevert(deployment, fault, false);
      }
      injectAndRevert(deployment, lastingFaults.getFirst(), true);
      Collections.rotate(lastingFaults, 1);
    } while (!hasFailed() && System.nanoTime() - deadline < 0);
  }

  private List<Fault> shuffled(List<Fault> faults) {
    List<Fault> copy = new ArrayList<>(faults);
    Collections.shuffle(copy, run.random());
    return copy;
  }

  private void injectAndRevert(Deployment deployment, Fault fault, boolean lastsUntilProgress)
      throws IOException, InterruptedException {
    if (hasFailed()) {
      return;
    }
    LoadPause.pause(run.randomDuration(1_000, 5_000));
    int broker = 1 + run.random().nextInt(Deployment.BROKERS);
    deployment.inject(fault, broker);
    faultCounts.merge(fault, 1, Integer::sum);
    LoadPause.pause(run.randomDuration(200, fault == Fault.PAUSE ? 12_000 : 3_000));
    if (lastsUntilProgress) {
      awaitProgress("during " + fault + " of broker " + broker);
    }
    deployment.revert(fault, broker);
  }

  /**
   * Waits until each kind of publish has succeeded again, all jobs up to then have been delivered,
   * and each kind of processing transaction has committed again.
   */
  void awaitProgress(String phase) throws IOException, InterruptedException {
    long startedNanos = System.nanoTime();
    Map<Feature, Long> before = coverage.snapshot();
    await(() -> missingSince(before, PUBLISHING, Anomaly.NOT_RECOVERED));
    List<Event> jobs = ledger.committedJobs();
    await(() ->
        ledger.undelivered(jobs).stream().map(line -> new Violation(Anomaly.STALL, line)).toList());
    await(() -> missingSince(before, PROCESSING, Anomaly.STALL));
    Run.print(
        "%s: %s after %.1f s, at %,d jobs",
        phase,
        hasFailed() ? "failed" : "all clients made progress",
        (System.nanoTime() - startedNanos) / 1e9,
        jobs.size());
  }

  /** Waits until each kind of publish and of processing transaction has succeeded again. */
  void awaitCommits() throws IOException, InterruptedException {
    Map<Feature, Long> before = coverage.snapshot();
    await(() -> missingSince(before, PUBLISHING, Anomaly.NOT_RECOVERED));
    await(() -> missingSince(before, PROCESSING, Anomaly.STALL));
  }

  private List<Violation> missingSince(
      Map<Feature, Long> snapshot, List<Feature> features, Anomaly anomaly) {
    return coverage.missingSince(snapshot, features).stream()
        .map(feature -> new Violation(anomaly, "timed out waiting for " + feature))
        .toList();
  }

  static List<Violation> openTransactions(FailoverClient client)
      throws IOException, InterruptedException {
    return client
        .get("/transaction")
        .expect(200)
        .required("transactions")
        .valueStream()
        .map(transaction -> new Violation(Anomaly.STALL, "still open: " + transaction))
        .toList();
  }

  /** Records divergent replicas at once, and returns those that could not be compared yet. */
  List<Violation> compareState(FailoverClient client) throws IOException, InterruptedException {
    List<Violation> incomplete = new ArrayList<>();
    String path = "/cluster/" + Deployment.CLUSTER + "/check?timeout_ms=1";
    for (var group : client.get(path).expect(200).required("groups")) {
      if (!group.required("differing").isEmpty()) {
        run.findings().add(Anomaly.DIVERGENCE, "the replicas have different state: " + group);
      } else if (!group.required("missing").isEmpty()) {
        incomplete.add(new Violation(Anomaly.NOT_RECOVERED, "not compared: " + group));
      }
    }
    return incomplete;
  }

  /** Repeats a check until it passes or the run has failed. Reports its violations on timeout. */
  void await(Check check) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + PROGRESS_TIMEOUT.toNanos();
    while (!hasFailed()) {
      List<Violation> violations = check.violations();
      if (violations.isEmpty() || System.nanoTime() - deadline > 0) {
        violations.forEach(
            violation -> run.findings().add(violation.anomaly(), violation.detail()));
        return;
      }
      LoadPause.pause(POLL_INTERVAL);
    }
  }
}
