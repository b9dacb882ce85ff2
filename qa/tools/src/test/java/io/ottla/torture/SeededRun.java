package io.ottla.torture;

import io.ottla.testkit.Api;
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
import org.awaitility.core.ConditionTimeoutException;
import tools.jackson.databind.JsonNode;

/**
 * A server with an agent in it, under load until an anomaly is found that is looked for: a broker
 * is crashed, the server is killed once, and then two brokers are crashed. In the end everything is
 * judged. Immutable.
 *
 * @param agentOption Java's option that brings the agent; {@code DATA} stands for the data
 *     directory
 * @param events how many are acked before each next step, and some commits, or 20 s go by
 * @param sought the anomalies that end it early; others are noted only
 */
public record SeededRun(
    long seed, Path directory, String agentOption, long events, Set<Anomaly> sought) {
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final int COMMITS = 5;

  /**
   * What came of it.
   *
   * @param log what the server printed
   */
  public record Ended(Findings findings, String log) {}

  /**
   * Runs to its end.
   *
   * @throws IOException what the run itself met, not the checker: that convicts no bug
   */
  public Ended run() throws IOException, InterruptedException {
    Run run = Run.of(seed, directory, false);
    try (Workspace workspace = run.workspace()) {
      run(run, workspace);
      return new Ended(run.findings(), Files.readString(workspace.resolve("server.log")));
    }
  }

  private void run(Run run, Workspace workspace) throws IOException, InterruptedException {
    String option = agentOption.replace("DATA", workspace.resolve("data").toString());
    LoadedServer loaded =
        LoadedServer.start(run, workspace, Workload.Size.normal(), List.of(option));
    try {
      attack(run, loaded);
    } finally {
      loaded.end();
    }
  }

  private void attack(Run run, LoadedServer loaded) throws IOException, InterruptedException {
    if (found(run, loaded)) {
      return;
    }
    crash(loaded, 2);
    if (found(run, loaded)) {
      return;
    }
    loaded.server().kill();
    loaded.restart();
    if (found(run, loaded)) {
      return;
    }
    // After one crash a new leader may come so soon that no append fails. Without a majority, all
    // do.
    crash(loaded, 2);
    crash(loaded, 3);
    if (found(run, loaded)) {
      return;
    }
    post(loaded, 2, "start", Api.object()).expect(200);
    post(loaded, 3, "start", Api.object()).expect(200);
    loaded.judge();
  }

  private static void crash(LoadedServer loaded, int broker)
      throws IOException, InterruptedException {
    requireStopped(broker, post(loaded, broker, "stop", Api.object().put("mode", "crash")));
  }

  private static Api.Reply post(LoadedServer loaded, int broker, String action, JsonNode body)
      throws IOException, InterruptedException {
    String path = "/cluster/" + Workload.CLUSTER + "/brokers/" + broker + "/" + action;
    return loaded.workload().site().api().post(path, body);
  }

  /** Looks that the answer says that this broker is stopped. */
  static void requireStopped(int broker, Api.Reply reply) throws IOException {
    JsonNode body = reply.expect(200);
    if (body.path("id").asInt(0) != broker || !body.path("state").asString("").equals("stopped")) {
      throw new IOException("broker " + broker + " is not stopped: " + body);
    }
  }

  /** Waits for a step's events and commits, or for an anomaly that is sought. */
  private boolean found(Run run, LoadedServer loaded) {
    long acked = loaded.history().ackedCount() + events;
    long commits = loaded.workload().commitCount() + COMMITS;
    try {
      Awaitility.await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(10))
          .until(
              () ->
                  isFound(run)
                      || (loaded.history().ackedCount() >= acked
                          && loaded.workload().commitCount() >= commits));
    } catch (ConditionTimeoutException e) {
      // A server with a bug may stop answering. The next step looks for anomalies all the same.
    }
    return isFound(run);
  }

  private boolean isFound(Run run) {
    return run.findings().counts().keySet().stream().anyMatch(sought::contains);
  }
}
