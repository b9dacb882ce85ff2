package io.ottla.torture;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;

/**
 * Runs one server with the bug-seeding agent under load, until an expected anomaly is found. The
 * steps are: crash one broker, kill and restart the server, and crash two brokers. Unless the run
 * ends early, the entire history is then verified. Immutable.
 *
 * @param agentOption JVM option that loads the agent; {@code DATA} is replaced by the data
 *     directory
 * @param eventsPerStep number of acknowledged events to wait for before each step, along with a few
 *     commits; the wait is limited to 20 seconds
 * @param expectedAnomalies anomalies that end the run early; others are only recorded
 */
public record SeededRun(
    long seed,
    Path directory,
    String agentOption,
    long eventsPerStep,
    Set<Anomaly> expectedAnomalies) {
  private static final Duration MAX_STEP_DURATION = Duration.ofSeconds(20);
  private static final int COMMITS_PER_STEP = 5;

  /**
   * The result of a run.
   *
   * @param log the server's output
   */
  public record Result(Findings findings, String log) {}

  /**
   * Runs the scenario to completion.
   *
   * @throws IOException if the run itself fails, which does not count as detecting the bug
   */
  public Result run() throws IOException, InterruptedException {
    Run run = Run.of(seed, directory, false);
    try (Workspace workspace = run.createWorkspace()) {
      run(run, workspace);
      return new Result(run.findings(), Files.readString(workspace.resolve("server.log")));
    }
  }

  private void run(Run run, Workspace workspace) throws IOException, InterruptedException {
    String option = agentOption.replace("DATA", workspace.resolve("data").toString());
    SingleNodeHarness loadedServer =
        SingleNodeHarness.start(run, workspace, Workload.Size.normal(), List.of(option));
    try {
      injectFaults(run, loadedServer);
    } finally {
      loadedServer.shutdown();
    }
  }

  private void injectFaults(Run run, SingleNodeHarness loadedServer)
      throws IOException, InterruptedException {
    if (awaitProgressOrAnomaly(run, loadedServer)) {
      return;
    }
    crash(loadedServer, 2);
    if (awaitProgressOrAnomaly(run, loadedServer)) {
      return;
    }
    loadedServer.server().kill();
    loadedServer.restart();
    if (awaitProgressOrAnomaly(run, loadedServer)) {
      return;
    }
    // After a single crash, failover may be so fast that no append fails. Without a majority, every
    // append fails.
    crash(loadedServer, 2);
    crash(loadedServer, 3);
    if (awaitProgressOrAnomaly(run, loadedServer)) {
      return;
    }
    post(loadedServer, 2, "start", Api.object()).expect(200);
    post(loadedServer, 3, "start", Api.object()).expect(200);
    loadedServer.verify();
  }

  private static void crash(SingleNodeHarness loadedServer, int broker)
      throws IOException, InterruptedException {
    requireStopped(
        broker,
        post(loadedServer, broker, "stop", Api.object().put("mode", "crash").put("force", true)));
  }

  private static Api.Reply post(
      SingleNodeHarness loadedServer, int broker, String action, JsonNode body)
      throws IOException, InterruptedException {
    String path = "/cluster/" + Workload.CLUSTER + "/brokers/" + broker + "/" + action;
    return loadedServer.workload().context().api().post(path, body);
  }

  /** Throws unless the response confirms that the given broker is stopped. */
  static void requireStopped(int broker, Api.Reply reply) throws IOException {
    JsonNode body = reply.expect(200);
    if (body.path("id").asInt(0) != broker || !body.path("state").asString("").equals("stopped")) {
      throw new IOException("broker " + broker + " is not stopped: " + body);
    }
  }

  /**
   * Waits for the events and commits of one step, or for an expected anomaly.
   *
   * @return true if an expected anomaly was found
   */
  private boolean awaitProgressOrAnomaly(Run run, SingleNodeHarness loadedServer) {
    long targetAcks = loadedServer.history().ackedCount() + eventsPerStep;
    long targetCommits = loadedServer.workload().commitCount() + COMMITS_PER_STEP;
    long deadlineNanos = System.nanoTime() + MAX_STEP_DURATION.toNanos();
    // There is no progress without a majority, or if the bug makes the server unresponsive.
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .until(() ->
            hasExpectedAnomaly(run)
                || System.nanoTime() - deadlineNanos > 0
                || (loadedServer.history().ackedCount() >= targetAcks
                    && loadedServer.workload().commitCount() >= targetCommits));
    return hasExpectedAnomaly(run);
  }

  private boolean hasExpectedAnomaly(Run run) {
    return run.findings().counts().keySet().stream().anyMatch(expectedAnomalies::contains);
  }
}
