package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.driver.PackagedServer;
import io.ottla.testkit.LoadPause;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import java.io.IOException;
import java.time.Duration;
import tools.jackson.databind.JsonNode;

/**
 * Restarts the nodes one at a time, as the operations guide describes, and prints the slowest
 * acknowledgement during each stop and each start. Not thread-safe.
 */
final class RollingRestart implements AutoCloseable {
  /** Time after each step during which its effect on latency is still measured. */
  private static final Duration OBSERVATION_TIME = Duration.ofSeconds(2);

  private final Run run;
  private final Deployment deployment;
  private final int nodeCount;
  private final LatencyProbes probes;

  /** Blocks until all clients of the workload have made progress. */
  interface ProgressCheck {
    void await(String phase) throws IOException, InterruptedException;
  }

  private RollingRestart(Run run, Deployment deployment, int nodeCount, LatencyProbes probes) {
    this.run = run;
    this.deployment = deployment;
    this.nodeCount = nodeCount;
    this.probes = probes;
  }

  /** Starts the probes, and prints their latency without a restart. */
  static RollingRestart prepare(Run run, Deployment deployment, int nodeCount)
      throws IOException, InterruptedException {
    RollingRestart restart =
        new RollingRestart(run, deployment, nodeCount, LatencyProbes.start(run, deployment));
    restart.printLatency("baseline");
    return restart;
  }

  /** Restarts all nodes at least once. No new round starts after the time limit. */
  void repeatFor(Duration timeLimit, ProgressCheck progress)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeLimit.toNanos();
    do {
      restartAll("restart", ServerUnderTest.packaged(), progress);
    } while (run.findings().isEmpty() && System.nanoTime() - deadline < 0);
  }

  /** Upgrades the nodes, downgrades them, upgrades them again, and raises the feature level. */
  void upgradeFrom(PackagedServer olderBuild, ProgressCheck progress)
      throws IOException, InterruptedException {
    FailoverClient client = deployment.newClient();
    int initialLevel = client.get("/feature").expect(200).required("level").asInt();
    restartAll("upgrade", ServerUnderTest.packaged(), progress);
    restartAll("downgrade", olderBuild, progress);
    restartAll("second upgrade", ServerUnderTest.packaged(), progress);

    JsonNode features = client.get("/feature").expect(200);
    if (features.required("level").asInt() != initialLevel) {
      run.findings()
          .add(Anomaly.UNEXPECTED_RESPONSE, "the feature level changed by itself: " + features);
    }
    int level = features.required("available_level").asInt();
    client.post("/feature/upgrade", Api.object().put("level", level)).expect(200);
    progress.await("at feature level " + level);
  }

  private void restartAll(String name, PackagedServer build, ProgressCheck progress)
      throws IOException, InterruptedException {
    for (int node = 1; node <= nodeCount && run.findings().isEmpty(); node++) {
      deployment.stop(node);
      printLatency("stop of node " + node);
      deployment.restart(node, build);
      progress.await("after the " + name + " of node " + node);
      printLatency("start of node " + node);
    }
  }

  private void printLatency(String step) throws InterruptedException {
    LoadPause.pause(OBSERVATION_TIME);
    Run.print("%s: slowest acknowledgement: %s", step, probes.describeAndReset());
  }

  @Override
  public void close() {
    probes.close();
  }
}
