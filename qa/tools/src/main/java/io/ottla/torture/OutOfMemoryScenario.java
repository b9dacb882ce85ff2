package io.ottla.torture;

import io.ottla.torture.heap.HeapFiller;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;

/**
 * Fills the heap of a server under load until an allocation fails. The process must exit
 * immediately, and all acknowledged events must survive the restart. Not thread-safe.
 */
public final class OutOfMemoryScenario {
  /** The JVM's exit code under {@code -XX:+ExitOnOutOfMemoryError}. */
  private static final int OOM_EXIT_CODE = 3;

  private static final int EVENTS = 2_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);

  private final Run run;
  private final int fillCount;

  /**
   * Creates the scenario.
   *
   * @param fillCount number of times to fill the heap
   */
  public OutOfMemoryScenario(Run run, int fillCount) {
    this.run = run;
    this.fillCount = fillCount;
  }

  /** Runs the scenario to completion and adds any anomalies to the run's findings. */
  public void execute() throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      HeapFiller heapFiller = HeapFiller.create(workspace.directory());
      SingleNodeHarness harness =
          SingleNodeHarness.start(run, workspace, Workload.Size.normal(), heapFiller.jvmOptions());
      try {
        for (int i = 0; i < fillCount; i++) {
          exhaustHeapAndRestart(harness, heapFiller);
        }
        harness.awaitAcked(harness.history().ackedCount() + EVENTS, TIMEOUT);
        harness.verify();
        long filled = HeapFiller.countFills(Files.readString(harness.server().log()));
        if (filled != fillCount) {
          run.findings()
              .add(
                  Anomaly.INCOMPLETE_RUN,
                  "the heap was filled " + filled + " times, expected " + fillCount);
        }
        Run.print("heap filled: %d times", filled);
        harness.report();
      } finally {
        harness.shutdown();
      }
    }
  }

  private void exhaustHeapAndRestart(SingleNodeHarness harness, HeapFiller heapFiller)
      throws IOException, InterruptedException {
    harness.awaitAcked(harness.history().ackedCount() + EVENTS, TIMEOUT);
    harness.awaitAcked(Long.MAX_VALUE, run.randomDuration(0, 700));
    heapFiller.fill();
    Optional<Integer> exitCode = harness.server().awaitExit(EXIT_TIMEOUT);
    heapFiller.reset();
    if (!exitCode.equals(Optional.of(OOM_EXIT_CODE))) {
      run.findings()
          .add(
              Anomaly.INCOMPLETE_RUN,
              "the server did not exit with the out-of-memory code: " + exitCode);
      harness.server().kill();
    }
    harness.restart();
  }
}
