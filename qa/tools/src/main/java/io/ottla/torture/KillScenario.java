package io.ottla.torture;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Kills a server under load with {@code kill -9} at random times: while it is serving, during
 * startup and recovery, and while one of its brokers is down. Not thread-safe.
 */
public final class KillScenario {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final Run run;
  private final int minKills;
  private final long minEvents;
  private final Duration timeLimit;
  private int servingKills;
  private int startupKills;
  private int brokerCrashes;

  /**
   * The conditions under which the scenario ends.
   *
   * @param minKills minimum number of kills
   * @param minEvents minimum number of acknowledged events
   * @param timeLimit time after which no new round starts
   */
  public record Goal(int minKills, long minEvents, Duration timeLimit) {}

  public KillScenario(Run run, Goal goal) {
    this.run = run;
    this.minKills = goal.minKills();
    this.minEvents = goal.minEvents();
    this.timeLimit = goal.timeLimit();
  }

  /** Runs the scenario to completion and adds any anomalies to the run's findings. */
  public void execute() throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      SingleNodeHarness harness =
          SingleNodeHarness.start(run, workspace, Workload.Size.normal(), List.of());
      try {
        long deadline = System.nanoTime() + timeLimit.toNanos();
        while (System.nanoTime() < deadline && !isGoalReached(harness)) {
          runRound(harness);
        }
        harness.verify();
        if (!isGoalReached(harness)) {
          run.findings()
              .add(
                  Anomaly.INCOMPLETE_RUN,
                  "reached only %d of %d kills and %,d of %,d acked events within %s"
                      .formatted(
                          servingKills + startupKills,
                          minKills,
                          harness.history().ackedCount(),
                          minEvents,
                          timeLimit));
        }
        Run.print(
            "kill -9: %d while serving, %d during startup or recovery; %d broker crashes",
            servingKills, startupKills, brokerCrashes);
        harness.report();
      } finally {
        harness.shutdown();
      }
    }
  }

  private boolean isGoalReached(SingleNodeHarness harness) {
    return servingKills + startupKills >= minKills && harness.history().ackedCount() >= minEvents;
  }

  /**
   * Waits until this round's fraction of the events is acknowledged, and then kills the server one
   * or more times.
   */
  private void runRound(SingleNodeHarness harness) throws IOException, InterruptedException {
    int totalKills = servingKills + startupKills;
    long ackTarget = totalKills < minKills ? minEvents * (totalKills + 1) / minKills : minEvents;
    harness.workload().context().throttleAfter(ackTarget + minEvents / minKills);
    if (!harness.awaitAcked(Math.max(ackTarget, harness.history().ackedCount() + 1), TIMEOUT)) {
      Run.print("kill %d: only %,d events are acked", totalKills, harness.history().ackedCount());
    }
    boolean crash = run.random().nextInt(10) == 0;
    if (crash) {
      crashBroker(harness);
    }
    if (run.random().nextInt(3) > 0) {
      harness.awaitAcked(Long.MAX_VALUE, run.randomDuration(0, 700));
    }
    harness.kill();
    servingKills++;
    while (run.random().nextInt(5) == 0) {
      startupKills += harness.server().killWhileStarting(run.randomDuration(50, 3_000)) ? 1 : 0;
    }
    harness.restart();
    if (servingKills % 10 == 0) {
      Run.print(
          "%d kills, %,d events acked, ready after %.1f s",
          servingKills + startupKills,
          harness.history().ackedCount(),
          Run.seconds(harness.startupTimes().getLast()));
    }
  }

  /**
   * Crashes a broker to simulate a machine failure. Half of the time, restarts it before the server
   * is killed.
   */
  private void crashBroker(SingleNodeHarness harness) throws IOException, InterruptedException {
    int brokerId = 1 + run.random().nextInt(run.brokers());
    String brokerPath = "/cluster/" + Workload.CLUSTER + "/brokers/" + brokerId;
    Api api = harness.workload().context().api();
    Api.Reply reply = api.post(brokerPath + "/stop?force=true", Api.object().put("mode", "crash"));
    if (reply.status() != 200) {
      run.findings().add(Anomaly.UNEXPECTED_RESPONSE, brokerPath + "/stop: " + reply);
      return;
    }
    brokerCrashes++;
    harness.awaitAcked(Long.MAX_VALUE, run.randomDuration(200, 3_000));
    if (run.random().nextBoolean()) {
      api.post(brokerPath + "/start", Api.object());
      harness.awaitAcked(Long.MAX_VALUE, run.randomDuration(0, 1_500));
    }
  }
}
