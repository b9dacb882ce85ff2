package io.ottla.torture;

import io.ottla.testkit.MachineNetwork;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeFaults;
import io.ottla.torture.nodes.Probes;
import io.ottla.torture.nodes.Schedules;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Injects faults into a deployment of three or more nodes, each in its own network namespace:
 * killed, stopped and paused processes, network partitions, packet loss, slow links and lost disks.
 * Not thread-safe.
 *
 * <p>A fault of one node lasts until the other nodes have written to every partition of a topic.
 * The exceptions are pauses of up to three seconds, and faults that begin while another node is
 * still catching up.
 *
 * <p>A run also has 120 schedules. Before each fault, all clocks step to the end of a minute, so
 * that the fault meets the publishing. Some steps skip minutes, and some go back. Each time must be
 * found once: as its own event, or counted as missed.
 */
public final class MultiNodeScenario {

  /**
   * Delay between client requests. The history keeps every event in memory, and an hour of
   * unthrottled load would produce too many.
   */
  private static final Duration THINK_TIME = Duration.ofMillis(100);

  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(60);
  private static final long POLL_NANOS = 20_000_000;

  private final Run run;
  private final Duration timeLimit;
  private final int nodeCount;
  private final List<Long> failoverTimesNanos = new ArrayList<>();

  /**
   * Creates the scenario.
   *
   * @param timeLimit time after which no new fault is injected
   */
  public MultiNodeScenario(Run run, Duration timeLimit, int nodeCount) {
    this.nodeCount = nodeCount;
    this.run = run;
    this.timeLimit = timeLimit;
  }

  /**
   * Runs the scenario to completion and adds any anomalies to the run's findings.
   *
   * @return false if network namespaces cannot be set up on this machine
   */
  public boolean execute() throws IOException, InterruptedException {
    if (!MachineNetwork.isSupported()) {
      return false;
    }
    try (Workspace workspace = run.createWorkspace();
        MachineNetwork network = MachineNetwork.create(nodeCount);
        MultiNodeHarness harness =
            MultiNodeHarness.start(
                run,
                workspace.directory(),
                Machine.of(network, nodeCount),
                List.of(),
                Workload.Size.normal(),
                THINK_TIME.multipliedBy(nodeCount - 2))) {
      execute(network, harness);
    }
    return true;
  }

  private void execute(MachineNetwork network, MultiNodeHarness harness)
      throws IOException, InterruptedException {
    NodeFaults faults = new NodeFaults(run, network, harness.nodes());
    Schedules schedules = Schedules.create(run, faults, harness.node(1));
    long startedNanos = System.nanoTime();
    while (System.nanoTime() - startedNanos < timeLimit.toNanos()) {
      runRound(faults, schedules, harness);
    }
    schedules.verify(harness.node(1));
    harness.verify();
    faults.report();
    report();
    harness.report();
  }

  /** Injects one fault, reverts it, and waits until all nodes are ready again. */
  private void runRound(NodeFaults faults, Schedules schedules, MultiNodeHarness harness)
      throws IOException, InterruptedException {
    harness.probes().clearAcks();
    if (nodeCount > 3) {
      faults.drainAnother(harness.node(harness.awaitControllerId()));
    }
    int controller = harness.awaitControllerId();
    int victim = run.random().nextInt(2) == 0 ? controller : 1 + run.random().nextInt(nodeCount);
    schedules.approachNextTime(harness.node(controller));
    boolean wasLost = faults.injectRandom(harness.node(victim));
    if (wasLost && victim == controller) {
      recordFailover(harness.probes(), faults.faultNanos(), controller);
    }
    harness.awaitReady();
    harness.awaitProgress();
  }

  private void recordFailover(Probes probes, long faultNanos, int lostNode) {
    long deadline = System.nanoTime() + RECOVERY_TIMEOUT.toNanos();
    OptionalLong failoverNanos = probes.failoverNanos(faultNanos, lostNode);
    while (failoverNanos.isEmpty() && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(POLL_NANOS);
      failoverNanos = probes.failoverNanos(faultNanos, lostNode);
    }
    failoverNanos.ifPresentOrElse(
        failoverTimesNanos::add,
        () ->
            run.findings()
                .add(
                    Anomaly.NOT_RECOVERED,
                    "not all partitions resumed acking after node " + lostNode + " was lost"));
  }

  private void report() {
    List<Long> sorted = failoverTimesNanos.stream().sorted().toList();
    if (!sorted.isEmpty()) {
      Run.print(
          "time from controller loss to an ack on every partition: p50 %.2f s, p99 %.2f s, max"
              + " %.2f s, %d samples",
          sorted.get(sorted.size() / 2) / 1e9,
          sorted.get(sorted.size() * 99 / 100) / 1e9,
          sorted.getLast() / 1e9,
          sorted.size());
    }
  }
}
