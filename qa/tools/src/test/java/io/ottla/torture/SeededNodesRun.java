package io.ottla.torture;

import io.ottla.testkit.LoadPause;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeUnderTest;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;

/**
 * Runs three local nodes with the bug-seeding agent under load, until an expected anomaly is found.
 * Every third round, starting with the first, pauses the controller until another node takes over;
 * the other rounds kill and restart it. Unless the run ends early, the entire history is then
 * verified. Immutable.
 *
 * @param jvmOptions JVM options that load the agent with its fault and its bug
 * @param expectedAnomalies anomalies that end the run early; others are only recorded
 */
public record SeededNodesRun(
    long seed, Path directory, List<String> jvmOptions, Set<Anomaly> expectedAnomalies) {
  private static final int NODES = 3;
  private static final int ROUNDS = 5;
  private static final int ROUNDS_PER_PAUSE = 3;

  /**
   * A workload without pauses, so that there are always in-flight requests whose responses can be
   * lost.
   */
  private static final Workload.Size WORKLOAD_SIZE = new Workload.Size(6, 1, 1);

  private static final Duration MAX_PAUSE = Duration.ofSeconds(20);

  /**
   * Runs the scenario to completion.
   *
   * @throws IOException if the run itself fails, which does not count as detecting the bug
   */
  public SeededRun.Result run() throws IOException, InterruptedException {
    Run run = Run.of(seed, directory, false);
    try (Workspace workspace = run.createWorkspace()) {
      StringBuilder logs = new StringBuilder();
      try (MultiNodeHarness deployment =
          MultiNodeHarness.start(
              run,
              workspace.directory(),
              Machine.onLoopback(NODES),
              jvmOptions,
              WORKLOAD_SIZE,
              Duration.ZERO)) {
        injectFaults(run, deployment);
        deployment.report();
        for (NodeUnderTest node : deployment.nodes()) {
          logs.append(Files.readString(node.log()));
        }
      }
      return new SeededRun.Result(run.findings(), logs.toString());
    }
  }

  private void injectFaults(Run run, MultiNodeHarness deployment)
      throws IOException, InterruptedException {
    for (int round = 0; round < ROUNDS; round++) {
      deployment.awaitReady();
      deployment.awaitProgress();
      if (hasExpectedAnomaly(run)) {
        return;
      }
      LoadPause.pause(run.randomDuration(200, 800));
      NodeUnderTest controller = deployment.node(deployment.awaitControllerId());
      if (round % ROUNDS_PER_PAUSE == 0) {
        pauseUntilFailover(deployment, controller);
      } else {
        controller.kill();
        controller.launch();
      }
    }
    deployment.awaitReady();
    if (!hasExpectedAnomaly(run)) {
      deployment.verify();
    }
  }

  /** Suspends a node until another node has acknowledged an event, or at most for MAX_PAUSE. */
  private static void pauseUntilFailover(MultiNodeHarness deployment, NodeUnderTest node)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    node.signal("STOP");
    // The other nodes may be unable to make progress without this one. It is then resumed anyway.
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .until(() ->
            deployment.probes().failoverNanos(startNanos, node.id()).isPresent()
                || System.nanoTime() - startNanos > MAX_PAUSE.toNanos());
    LoadPause.pause(Duration.ofSeconds(1));
    node.signal("CONT");
  }

  private boolean hasExpectedAnomaly(Run run) {
    return run.findings().counts().keySet().stream().anyMatch(expectedAnomalies::contains);
  }
}
