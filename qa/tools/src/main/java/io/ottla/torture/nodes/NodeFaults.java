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

/** What can happen to the nodes of a deployment, each time by chance. One owner, the attacker. */
public final class NodeFaults {
  private static final Duration REPLACE_WITHIN = Duration.ofSeconds(60);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);
  private static final Duration YEAR = Duration.ofDays(365);
  private static final long POLL_NANOS = 200_000_000;

  private final Run run;
  private final MachineNetwork network;
  private final List<AttackedNode> nodes;
  private final Map<String, Integer> done = new TreeMap<>();
  private long droppedPackets;
  private long faultNanos;
  private final Set<Integer> drained = new TreeSet<>();

  public NodeFaults(Run run, MachineNetwork network, List<AttackedNode> nodes) {
    this.run = run;
    this.network = network;
    this.nodes = nodes;
  }

  /**
   * Makes one fault, and mends it.
   *
   * @return whether the others had to go on without this node
   */
  public boolean next(AttackedNode victim) throws IOException, InterruptedException {
    AttackedNode other = nodes.get(victim.id() % nodes.size());
    faultNanos = System.nanoTime();
    boolean isLost =
        switch (run.random().nextInt(14)) {
          case 0, 1, 2 -> kill(victim);
          case 3 -> stop(victim);
          case 4, 5 -> pause(victim);
          case 6, 7 -> cutOff(victim);
          case 8 -> cut(victim, other);
          case 9 -> losePackets(victim);
          case 10 -> slow(victim);
          case 11 -> killSeveral(victim);
          case 12 -> shiftClock(victim);
          default -> loseDisk(victim, other);
        };
    droppedPackets += network.heal();
    return isLost;
  }

  /** Returns when the last fault struck, by {@link System#nanoTime}. */
  public long faultNanos() {
    return faultNanos;
  }

  /**
   * Drains another node than before, so that brokers and votes are moving when the next fault
   * comes.
   */
  public void drainAnother(AttackedNode asked) throws IOException, InterruptedException {
    count("a node drained");
    try (Api api = new Api(asked.url(), Duration.ofSeconds(30))) {
      for (int node : List.copyOf(drained)) {
        if (api.delete("/node/" + node + "/drain").status() == 200) {
          drained.remove(node);
        }
      }
      int next = 1 + run.random().nextInt(nodes.size());
      drained.add(next);
      var _ = api.post("/node/" + next + "/drain", Api.object());
    }
  }

  private void count(String fault) {
    done.merge(fault, 1, Integer::sum);
  }

  private static void sleep(Duration time) {
    LockSupport.parkNanos(time.toNanos());
  }

  /** Sets a node's clock a year forward or back, and those of all others right. */
  private boolean shiftClock(AttackedNode victim) throws IOException {
    boolean isForward = run.random().nextBoolean();
    count(isForward ? "a clock a year fast" : "a clock a year slow");
    for (AttackedNode node : nodes) {
      node.shiftClock(Duration.ZERO);
    }
    victim.shiftClock(isForward ? YEAR : YEAR.negated());
    sleep(run.time(500, 3_000));
    return false;
  }

  private boolean kill(AttackedNode victim) throws IOException, InterruptedException {
    count("kill -9");
    victim.kill();
    sleep(run.time(500, 4_000));
    victim.launch();
    return true;
  }

  private boolean stop(AttackedNode victim) throws IOException, InterruptedException {
    count("SIGTERM");
    if (!victim.stop(STOP_LIMIT)) {
      run.findings().add(Anomaly.NOT_HEALED, "node " + victim.id() + " did not stop cleanly");
    }
    victim.launch();
    return false;
  }

  private boolean pause(AttackedNode victim) throws IOException, InterruptedException {
    boolean isLong = run.random().nextInt(10) == 0;
    count(isLong ? "SIGSTOP for a minute" : "SIGSTOP");
    victim.signal("STOP");
    sleep(isLong ? Duration.ofSeconds(60) : run.time(300, 8_000));
    victim.signal("CONT");
    return true;
  }

  private boolean cutOff(AttackedNode victim) throws IOException, InterruptedException {
    count("one node cut off");
    for (AttackedNode each : nodes) {
      if (each != victim) {
        network.blockInbound(victim.id(), each.id());
        network.blockInbound(each.id(), victim.id());
      }
    }
    sleep(run.time(1_000, 10_000));
    return true;
  }

  private boolean cut(AttackedNode victim, AttackedNode other)
      throws IOException, InterruptedException {
    boolean bothWays = run.random().nextBoolean();
    count(bothWays ? "two nodes cut from each other" : "one node deaf to another");
    network.blockInbound(victim.id(), other.id());
    if (bothWays) {
      network.blockInbound(other.id(), victim.id());
    }
    sleep(run.time(1_000, 10_000));
    return false;
  }

  private boolean losePackets(AttackedNode victim) throws IOException, InterruptedException {
    count("packets lost");
    network.injectPacketLoss(victim.id(), 2 + run.random().nextInt(30));
    sleep(run.time(1_000, 8_000));
    return false;
  }

  private boolean slow(AttackedNode victim) throws IOException, InterruptedException {
    count("a slow line");
    network.limitBandwidth(victim.id(), 500 + run.random().nextInt(4_000));
    sleep(run.time(1_000, 8_000));
    return false;
  }

  private boolean killSeveral(AttackedNode victim) throws IOException, InterruptedException {
    count("kill -9 of two or all");
    int killed = 2 + run.random().nextInt(nodes.size() - 1);
    for (int i = 0; i < killed; i++) {
      nodes.get((victim.id() - 1 + i) % nodes.size()).kill();
    }
    for (AttackedNode node : nodes) {
      if (!node.isRunning()) {
        node.launch();
      }
    }
    return false;
  }

  /**
   * Waits until nothing has moved for two seconds, and returns the nodes. A disk that is lost
   * beside a rebuild would be a second one.
   */
  public static JsonNode awaitRest(AttackedNode asked) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + REPLACE_WITHIN.multipliedBy(3).toNanos();
    try (Api api = new Api(asked.url(), Duration.ofSeconds(20))) {
      int calm = 0;
      while (true) {
        JsonNode all = api.get("/node").expect(200);
        calm =
            all.required("moves").isEmpty() && !all.findValuesAsString("in_sync").contains("false")
                ? calm + 1
                : 0;
        if (calm > 10) {
          return all.required("nodes");
        }
        if (System.nanoTime() - deadline > 0) {
          throw new IOException("brokers do not come to rest: " + all);
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
  }

  private boolean loseDisk(AttackedNode victim, AttackedNode asked)
      throws IOException, InterruptedException {
    count("a disk lost, and its node replaced");
    awaitRest(asked);
    faultNanos = System.nanoTime();
    victim.kill();
    victim.wipe();
    victim.launch();
    long deadline = System.nanoTime() + REPLACE_WITHIN.toNanos();
    try (Api api = new Api(asked.url(), Duration.ofSeconds(20))) {
      while (System.nanoTime() - deadline < 0) {
        if (api.post("/node/" + victim.id() + "/replace", Api.object()).status() == 200) {
          return true;
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    run.findings().add(Anomaly.NOT_HEALED, "node " + victim.id() + " was not replaced in time");
    return true;
  }

  /** Says what was done. */
  public void report() {
    done.forEach((fault, times) -> Run.say("%5d  %s", times, fault));
    Run.say("packets dropped: %,d", droppedPackets);
  }
}
