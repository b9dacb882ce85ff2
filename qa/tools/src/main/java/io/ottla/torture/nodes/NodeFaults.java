package io.ottla.torture.nodes;

import io.ottla.testkit.Api;
import io.ottla.testkit.MachineNetwork;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;

/** Injects random faults into the nodes of a deployment. Confined to the fault injection thread. */
public final class NodeFaults {
  private static final Duration REPLACE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration YEAR = Duration.ofDays(365);
  private static final long POLL_NANOS = 200_000_000;

  private final Run run;
  private final MachineNetwork network;
  private final List<NodeUnderTest> nodes;
  private final Map<String, Integer> faultCounts = new TreeMap<>();
  private long droppedPackets;
  private long faultNanos;
  private final Set<Integer> drained = new TreeSet<>();

  public NodeFaults(Run run, MachineNetwork network, List<NodeUnderTest> nodes) {
    this.run = run;
    this.network = network;
    this.nodes = nodes;
  }

  /**
   * Injects one random fault and then reverts it. A clock shift stays in effect until the next one.
   *
   * @return whether the other nodes had to fail over from the victim
   */
  public boolean injectRandom(NodeUnderTest victim) throws IOException, InterruptedException {
    NodeUnderTest other = nodes.get(victim.id() % nodes.size());
    faultNanos = System.nanoTime();
    boolean isLost =
        switch (run.random().nextInt(14)) {
          case 0, 1, 2 -> kill(victim);
          case 3 -> stop(victim);
          case 4, 5 -> pause(victim);
          case 6, 7 -> isolate(victim);
          case 8 -> partitionPair(victim, other);
          case 9 -> dropPackets(victim);
          case 10 -> throttleLink(victim);
          case 11 -> killSeveral(victim);
          case 12 -> shiftClock(victim);
          default -> loseDisk(victim, other);
        };
    droppedPackets += network.heal();
    return isLost;
  }

  /** Returns the {@link System#nanoTime} at which the last fault was injected. */
  public long faultNanos() {
    return faultNanos;
  }

  /**
   * Cancels earlier drains and drains a random node, so that brokers and voters are being
   * reassigned when the next fault is injected.
   */
  public void drainAnother(NodeUnderTest contactNode) throws IOException, InterruptedException {
    recordFault("node drained");
    try (Api api = new Api(contactNode.url(), Duration.ofSeconds(30))) {
      for (int node : List.copyOf(drained)) {
        if (api.delete("/node/" + node + "/drain").status() == 200) {
          drained.remove(node);
        }
      }
      int nodeToDrain = 1 + run.random().nextInt(nodes.size());
      drained.add(nodeToDrain);
      var _ = api.post("/node/" + nodeToDrain + "/drain", Api.object());
    }
  }

  private void recordFault(String fault) {
    faultCounts.merge(fault, 1, Integer::sum);
  }

  private static void sleep(Duration duration) {
    LockSupport.parkNanos(duration.toNanos());
  }

  /** Shifts the victim's clock a year forward or back, and resets the clocks of all other nodes. */
  private boolean shiftClock(NodeUnderTest victim) throws IOException {
    boolean isForward = run.random().nextBoolean();
    recordFault(isForward ? "clock one year ahead" : "clock one year behind");
    for (NodeUnderTest node : nodes) {
      node.shiftClock(Duration.ZERO);
    }
    victim.shiftClock(isForward ? YEAR : YEAR.negated());
    sleep(run.randomDuration(500, 3_000));
    return false;
  }

  private boolean kill(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("kill -9");
    victim.kill();
    sleep(run.randomDuration(500, 4_000));
    victim.launch();
    return true;
  }

  private boolean stop(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("SIGTERM");
    if (!victim.stop(STOP_TIMEOUT)) {
      run.findings().add(Anomaly.NOT_RECOVERED, "node " + victim.id() + " did not stop cleanly");
    }
    victim.launch();
    return false;
  }

  private boolean pause(NodeUnderTest victim) throws IOException, InterruptedException {
    boolean isLong = run.random().nextInt(10) == 0;
    recordFault(isLong ? "SIGSTOP for a minute" : "SIGSTOP");
    victim.signal("STOP");
    sleep(isLong ? Duration.ofSeconds(60) : run.randomDuration(300, 8_000));
    victim.signal("CONT");
    return true;
  }

  private boolean isolate(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("node isolated");
    for (NodeUnderTest node : nodes) {
      if (node != victim) {
        network.blockInbound(victim.id(), node.id());
        network.blockInbound(node.id(), victim.id());
      }
    }
    sleep(run.randomDuration(1_000, 10_000));
    return true;
  }

  private boolean partitionPair(NodeUnderTest victim, NodeUnderTest other)
      throws IOException, InterruptedException {
    boolean bothWays = run.random().nextBoolean();
    recordFault(
        bothWays ? "two-way partition between two nodes" : "one-way partition between two nodes");
    network.blockInbound(victim.id(), other.id());
    if (bothWays) {
      network.blockInbound(other.id(), victim.id());
    }
    sleep(run.randomDuration(1_000, 10_000));
    return false;
  }

  private boolean dropPackets(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("packet loss");
    network.injectPacketLoss(victim.id(), 2 + run.random().nextInt(30));
    sleep(run.randomDuration(1_000, 8_000));
    return false;
  }

  private boolean throttleLink(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("slow link");
    network.limitBandwidth(victim.id(), 500 + run.random().nextInt(4_000));
    sleep(run.randomDuration(1_000, 8_000));
    return false;
  }

  private boolean killSeveral(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("kill -9 of several nodes");
    int killCount = 2 + run.random().nextInt(nodes.size() - 1);
    for (int i = 0; i < killCount; i++) {
      nodes.get((victim.id() - 1 + i) % nodes.size()).kill();
    }
    for (NodeUnderTest node : nodes) {
      if (!node.isRunning()) {
        node.launch();
      }
    }
    return false;
  }

  /**
   * Waits until all brokers have been in sync, with no reassignments, for two seconds. Losing a
   * disk during a rebuild would amount to a double failure.
   *
   * @return the {@code nodes} array of {@code GET /node}
   */
  public static JsonNode awaitStable(NodeUnderTest contactNode)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + REPLACE_TIMEOUT.multipliedBy(3).toNanos();
    try (Api api = new Api(contactNode.url(), Duration.ofSeconds(20))) {
      int stablePolls = 0;
      while (true) {
        JsonNode status = api.get("/node").expect(200);
        stablePolls =
            status.required("moves").isEmpty()
                    && !status.findValuesAsString("in_sync").contains("false")
                ? stablePolls + 1
                : 0;
        if (stablePolls > 10) {
          return status.required("nodes");
        }
        if (System.nanoTime() - deadline > 0) {
          throw new IOException("brokers did not stabilize: " + status);
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
  }

  private boolean loseDisk(NodeUnderTest victim, NodeUnderTest contactNode)
      throws IOException, InterruptedException {
    recordFault("disk lost and node replaced");
    awaitStable(contactNode);
    faultNanos = System.nanoTime();
    victim.kill();
    victim.wipe();
    victim.launch();
    long deadline = System.nanoTime() + REPLACE_TIMEOUT.toNanos();
    try (Api api = new Api(contactNode.url(), Duration.ofSeconds(20))) {
      while (System.nanoTime() - deadline < 0) {
        if (api.post("/node/" + victim.id() + "/replace", Api.object()).status() == 200) {
          return true;
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    run.findings().add(Anomaly.NOT_RECOVERED, "node " + victim.id() + " was not replaced in time");
    return true;
  }

  /** Prints the number of injected faults by kind. */
  public void report() {
    faultCounts.forEach((fault, times) -> Run.print("%5d  %s", times, fault));
    Run.print("packets dropped: %,d", droppedPackets);
  }
}
