package io.ottla.torture;

import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Pauses a server under load with SIGSTOP and later resumes it, to simulate a suspended machine.
 * Not thread-safe.
 */
public final class PauseScenario {
  private static final Duration TIME_BETWEEN_PAUSES = Duration.ofSeconds(3);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration FIRST_ACK_TIMEOUT = Duration.ofSeconds(30);

  private final Run run;
  private final List<Duration> pauses;

  public PauseScenario(Run run, List<Duration> pauses) {
    this.run = run;
    this.pauses = List.copyOf(pauses);
  }

  /**
   * Runs the scenario to completion and adds any anomalies to the run's findings.
   *
   * @return false if this machine has no {@code kill} command or no {@code /proc}
   */
  public boolean execute() throws IOException, InterruptedException {
    boolean canSignal =
        Files.isExecutable(Path.of("/bin/kill")) || Files.isExecutable(Path.of("/usr/bin/kill"));
    if (!canSignal || !Files.isReadable(Path.of("/proc/self/stat"))) {
      return false;
    }
    try (Workspace workspace = run.createWorkspace()) {
      SingleNodeHarness harness =
          SingleNodeHarness.start(run, workspace, Workload.Size.normal(), List.of());
      try {
        for (Duration pause : pauses) {
          harness.awaitAcked(Long.MAX_VALUE, TIME_BETWEEN_PAUSES);
          pause(harness, pause);
        }
        harness.awaitAcked(Long.MAX_VALUE, TIME_BETWEEN_PAUSES);
        harness.verify();
        Run.print("pauses: %d", pauses.size());
        harness.report();
      } finally {
        harness.shutdown();
      }
    }
    return true;
  }

  private void pause(SingleNodeHarness harness, Duration duration)
      throws IOException, InterruptedException {
    long pid = harness.server().pid();
    signal("-STOP", pid);
    try {
      if (!awaitStopped(Path.of("/proc/" + pid + "/stat"))) {
        run.findings().add(Anomaly.UNEXPECTED_RESPONSE, "the process did not stop on SIGSTOP");
      }
      harness.awaitAcked(Long.MAX_VALUE, duration);
    } finally {
      signal("-CONT", pid);
    }
    long ackedBefore = harness.history().ackedCount();
    long startedNanos = System.nanoTime();
    if (!harness.awaitAcked(ackedBefore + 1, FIRST_ACK_TIMEOUT)) {
      run.findings()
          .add(Anomaly.NOT_RECOVERED, "no events were acked after a pause of " + duration);
    }
    Run.print(
        "paused for %d s; first ack %.2f s after resuming",
        duration.toSeconds(), (System.nanoTime() - startedNanos) / 1e9);
  }

  /**
   * Waits until the process is in the stopped state, since the signal takes a moment to reach the
   * threads of a busy process. Returns false on timeout.
   */
  private static boolean awaitStopped(Path statFile) throws IOException {
    long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
    while (!Files.readString(statFile).contains(") T ")) {
      if (System.nanoTime() > deadline) {
        return false;
      }
      LockSupport.parkNanos(5_000_000);
    }
    return true;
  }

  private static void signal(String name, long pid) throws IOException, InterruptedException {
    int exitCode =
        new ProcessBuilder("kill", name, Long.toString(pid)).inheritIO().start().waitFor();
    if (exitCode != 0) {
      throw new IOException("kill " + name + " " + pid + " exited with code " + exitCode);
    }
  }
}
