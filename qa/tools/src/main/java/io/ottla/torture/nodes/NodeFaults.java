package io.ottla.torture.nodes;

import io.ottla.driver.Api;
import io.ottla.testkit.MachineNetwork;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;

/**
 * Injects random faults into the nodes of a deployment. Confined to the fault injection thread.
 *
 * <p>If the other nodes are in sync, a fault of one node is reverted only after they have written
 * to every partition of {@link Probes#TOPIC}, which must exist. Brief pauses are exempt, so that
 * they can end during an election.
 */
public final class NodeFaults {
  private static final Duration REPLACE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration BRIEF_PAUSE = Duration.ofSeconds(3);
  private static final Duration YEAR = Duration.ofDays(365);
  private static final long POLL_NANOS = 200_000_000;

  private final Run run;
  private final MachineNetwork network;
  private final List<NodeUnderTest> nodes;
  private final Map<String, Integer> faultCounts = new TreeMap<>();
  private Duration commonClockShift = Duration.ZERO;
  private Map<Integer, Duration> clockErrors = Map.of();
  private long droppedPackets;
  private long faultNanos;
  private boolean isProgressRequired;
  private int faultsWithProgress;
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
   * @throws IOException if the other nodes make no progress during the fault
   */
  public boolean injectRandom(NodeUnderTest victim) throws IOException, InterruptedException {
    NodeUnderTest other = nodes.get(victim.id() % nodes.size());
    isProgressRequired = areOthersInSync(victim);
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

  private List<NodeUnderTest> others(NodeUnderTest victim) {
    return nodes.stream().filter(node -> node != victim).toList();
  }

  private boolean areOthersInSync(NodeUnderTest victim) throws InterruptedException {
    for (NodeUnderTest node : others(victim)) {
      if (!node.isInSync()) {
        return false;
      }
    }
    return true;
  }

  /** Waits until a node other than the victim has written to every partition. */
  private void awaitProgress(NodeUnderTest victim) throws IOException, InterruptedException {
    if (!isProgressRequired) {
      return;
    }
    List<NodeUnderTest> others = others(victim);
    long deadline = System.nanoTime() + PROGRESS_TIMEOUT.toNanos();
    for (int attempt = 0; ; attempt++) {
      try {
        writeToAllPartitions(others.get(attempt % others.size()));
        faultsWithProgress++;
        return;
      } catch (IOException e) {
        if (System.nanoTime() - deadline > 0) {
          throw new IOException("no progress during a fault of node " + victim.id() + ": " + e, e);
        }
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  private static void writeToAllPartitions(NodeUnderTest node)
      throws IOException, InterruptedException {
    try (Api api = new Api(node.url(), Duration.ofSeconds(20))) {
      int partitions =
          api.get("/topic/" + Probes.TOPIC).expect(200).required("partition_details").size();
      for (int partition = 0; partition < partitions; partition++) {
        api.post(
                "/events",
                Api.object().put("topic", Probes.TOPIC).put("partition", partition).put("value", 1))
            .expect(201);
      }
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
    clockErrors = Map.of(victim.id(), isForward ? YEAR : YEAR.negated());
    setClocks();
    sleep(run.randomDuration(500, 3_000));
    return false;
  }

  /** Steps the clocks of all nodes by the same amount, which may be negative. */
  void stepAllClocks(Duration step) throws IOException {
    commonClockShift = commonClockShift.plus(step);
    setClocks();
  }

  /** Returns the time that all clocks show, except for at most one. */
  Instant majorityClock() {
    return Instant.now().plus(commonClockShift);
  }

  private void setClocks() throws IOException {
    for (NodeUnderTest node : nodes) {
      node.shiftClock(commonClockShift.plus(clockErrors.getOrDefault(node.id(), Duration.ZERO)));
    }
  }

  private boolean kill(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("kill -9");
    victim.kill();
    sleep(run.randomDuration(500, 4_000));
    awaitProgress(victim);
    victim.launch();
    return true;
  }

  private boolean stop(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("SIGTERM");
    if (!victim.stop(STOP_TIMEOUT)) {
      run.findings().add(Anomaly.NOT_RECOVERED, "node " + victim.id() + " did not stop cleanly");
    }
    awaitProgress(victim);
    victim.launch();
    return false;
  }

  private boolean pause(NodeUnderTest victim) throws IOException, InterruptedException {
    boolean isLong = run.random().nextInt(10) == 0;
    recordFault(isLong ? "SIGSTOP for a minute" : "SIGSTOP");
    victim.signal("STOP");
    Duration duration = isLong ? Duration.ofSeconds(60) : run.randomDuration(300, 8_000);
    sleep(duration);
    if (duration.compareTo(BRIEF_PAUSE) > 0) {
      awaitProgress(victim);
    }
    victim.signal("CONT");
    return true;
  }

  private boolean isolate(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("node isolated");
    network.isolate(victim.id());
    sleep(run.randomDuration(1_000, 10_000));
    awaitProgress(victim);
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
    awaitProgress(victim);
    return false;
  }

  private boolean dropPackets(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("packet loss");
    network.injectPacketLoss(victim.id(), 2 + run.random().nextInt(30));
    sleep(run.randomDuration(1_000, 8_000));
    awaitProgress(victim);
    return false;
  }

  private boolean throttleLink(NodeUnderTest victim) throws IOException, InterruptedException {
    recordFault("slow link");
    network.limitBandwidth(victim.id(), 500 + run.random().nextInt(4_000));
    sleep(run.randomDuration(1_000, 8_000));
    awaitProgress(victim);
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
   * Waits until all brokers have been in sync, with no reassignments, for two seconds.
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

  /** Losing a disk while another node is being rebuilt would amount to a double failure. */
  private void awaitOthersInSync(NodeUnderTest victim) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + REPLACE_TIMEOUT.multipliedBy(3).toNanos();
    while (!areOthersInSync(victim)) {
      if (System.nanoTime() - deadline > 0) {
        throw new IOException("the nodes other than " + victim.id() + " did not get in sync");
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    isProgressRequired = true;
  }

  private boolean loseDisk(NodeUnderTest victim, NodeUnderTest contactNode)
      throws IOException, InterruptedException {
    recordFault("disk lost and node replaced");
    awaitOthersInSync(victim);
    faultNanos = System.nanoTime();
    victim.kill();
    victim.wipe();
    awaitProgress(victim);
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
    Run.print("faults that lasted until all partitions were written to: %d", faultsWithProgress);
    Run.print("packets dropped: %,d", droppedPackets);
  }
}
