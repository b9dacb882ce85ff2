package io.ottla.torture;

import io.ottla.testkit.MachineNetwork;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.load.Workload;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeFaults;
import io.ottla.torture.nodes.Probes;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;

/**
 * An attack on a deployment of three nodes, each on a machine of its own: processes are killed,
 * stopped and paused, networks are cut, lossy and slow, and disks are lost. One owner.
 */
public final class NodesAttack {

  /**
   * The pause of the clients between requests. The attacker remembers each event, and an hour
   * without pauses would be too many.
   */
  private static final Duration REST = Duration.ofMillis(100);

  private static final Duration HEAL_WITHIN = Duration.ofSeconds(60);
  private static final long POLL_NANOS = 20_000_000;

  private final Run run;
  private final Duration time;
  private final int nodes;
  private final List<Long> failoversNanos = new ArrayList<>();

  /**
   * @param time no fault is begun after it
   */
  public NodesAttack(Run run, Duration time, int nodes) {
    this.nodes = nodes;
    this.run = run;
    this.time = time;
  }

  /**
   * Runs the attack to its end and adds every anomaly to the run's findings.
   *
   * @return false if this machine cannot be divided into several
   */
  public boolean attack() throws IOException, InterruptedException {
    if (!MachineNetwork.isSupported()) {
      return false;
    }
    try (Workspace workspace = run.workspace();
        MachineNetwork network = MachineNetwork.create(nodes);
        LoadedNodes loaded =
            LoadedNodes.start(
                run,
                workspace.directory(),
                Machine.of(network, nodes),
                List.of(),
                Workload.Size.normal(),
                REST.multipliedBy(nodes - 2))) {
      attack(network, loaded);
    }
    return true;
  }

  private void attack(MachineNetwork network, LoadedNodes loaded)
      throws IOException, InterruptedException {
    NodeFaults faults = new NodeFaults(run, network, loaded.nodes());
    long startedNanos = System.nanoTime();
    while (System.nanoTime() - startedNanos < time.toNanos()) {
      round(faults, loaded);
    }
    loaded.judge();
    faults.report();
    report();
    loaded.report();
  }

  /** Makes one fault, mends it, and waits until all nodes are ready again. */
  private void round(NodeFaults faults, LoadedNodes loaded)
      throws IOException, InterruptedException {
    loaded.probes().forget();
    if (nodes > 3) {
      faults.drainAnother(loaded.node(loaded.leading()));
    }
    LockSupport.parkNanos(run.time(200, 1_500).toNanos());
    int leading = loaded.leading();
    int victim = run.random().nextInt(2) == 0 ? leading : 1 + run.random().nextInt(nodes);
    boolean wasLost = faults.next(loaded.node(victim));
    if (wasLost && victim == leading) {
      failedOver(loaded.probes(), faults.faultNanos(), leading);
    }
    loaded.awaitReady();
    loaded.awaitProgress();
  }

  private void failedOver(Probes probes, long faultNanos, int lost) {
    long deadline = System.nanoTime() + HEAL_WITHIN.toNanos();
    OptionalLong next = probes.nextAckNanos(faultNanos, lost);
    while (next.isEmpty() && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(POLL_NANOS);
      next = probes.nextAckNanos(faultNanos, lost);
    }
    next.ifPresentOrElse(
        failoversNanos::add,
        () ->
            run.findings()
                .add(Anomaly.NOT_HEALED, "nothing is acked after node " + lost + " was lost"));
  }

  private void report() {
    List<Long> sorted = failoversNanos.stream().sorted().toList();
    if (!sorted.isEmpty()) {
      Run.say(
          "acks of all partitions after the leading node was lost: p50 %.2f s, p99 %.2f s, max"
              + " %.2f s, of %d",
          sorted.get(sorted.size() / 2) / 1e9,
          sorted.get(sorted.size() * 99 / 100) / 1e9,
          sorted.getLast() / 1e9,
          sorted.size());
    }
  }
}
