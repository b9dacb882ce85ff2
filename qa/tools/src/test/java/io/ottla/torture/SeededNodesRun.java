package io.ottla.torture;

import io.ottla.testkit.LoadPause;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.nodes.AttackedNode;
import io.ottla.torture.nodes.Machine;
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

/**
 * Three nodes on this machine with an agent in each, under load until an anomaly is found that is
 * looked for. The leading node stands still until another one leads, and goes on; the next two are
 * killed. In the end everything is judged. Immutable.
 *
 * @param jvmOptions Java's options that bring the agent, with its fault and its bug
 * @param sought the anomalies that end it early; others are noted only
 */
public record SeededNodesRun(
    long seed, Path directory, List<String> jvmOptions, Set<Anomaly> sought) {
  private static final int NODES = 3;
  private static final int ROUNDS = 5;
  private static final int STILL_ONE_IN = 3;

  /** Without pauses, there are always requests whose answers can be lost. */
  private static final Workload.Size SIZE = new Workload.Size(6, 1, 1);

  private static final Duration MOST_STILL = Duration.ofSeconds(20);

  /**
   * Runs to its end.
   *
   * @throws IOException what the run itself met, not the checker: that convicts no bug
   */
  public SeededRun.Ended run() throws IOException, InterruptedException {
    Run run = Run.of(seed, directory, false);
    try (Workspace workspace = run.workspace()) {
      StringBuilder printed = new StringBuilder();
      try (LoadedNodes loaded =
          LoadedNodes.start(
              run, workspace.directory(), Machine.here(NODES), jvmOptions, SIZE, Duration.ZERO)) {
        attack(run, loaded);
        loaded.report();
        for (AttackedNode node : loaded.nodes()) {
          printed.append(Files.readString(node.log()));
        }
      }
      return new SeededRun.Ended(run.findings(), printed.toString());
    }
  }

  private void attack(Run run, LoadedNodes loaded) throws IOException, InterruptedException {
    for (int round = 0; round < ROUNDS; round++) {
      loaded.awaitReady();
      loaded.awaitProgress();
      if (isFound(run)) {
        return;
      }
      LoadPause.pause(run.time(200, 800));
      AttackedNode leading = loaded.node(loaded.leading());
      if (round % STILL_ONE_IN == 0) {
        standStill(loaded, leading);
      } else {
        leading.kill();
        leading.launch();
      }
    }
    loaded.awaitReady();
    if (!isFound(run)) {
      loaded.judge();
    }
  }

  /** Lets a node go on only when others have acked an event without it. */
  private static void standStill(LoadedNodes loaded, AttackedNode node)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    node.signal("STOP");
    try {
      Awaitility.await()
          .atMost(MOST_STILL)
          .pollInterval(Duration.ofMillis(10))
          .until(() -> loaded.probes().nextAckNanos(startNanos, node.id()).isPresent());
    } catch (ConditionTimeoutException e) {
      // The others may need the node. It goes on all the same.
    }
    LoadPause.pause(Duration.ofSeconds(1));
    node.signal("CONT");
  }

  private boolean isFound(Run run) {
    return run.findings().counts().keySet().stream().anyMatch(sought::contains);
  }
}
