package io.ottla.cluster.membership;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.NodeCapacity;
import io.ottla.cluster.placement.Placement;
import io.ottla.cluster.placement.Placement.Presence;
import io.ottla.cluster.placement.Placement.SeenBroker;
import io.ottla.cluster.placement.Placement.SeenNode;
import io.ottla.cluster.placement.ReassignmentMonitor;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.cluster.placement.TopologyCommand.AddNode;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides when the controller admits a node or reassigns a broker, by the rules of {@link
 * Placement}. Does no I/O and reads no clock. One thread calls {@link #step}; any thread may call
 * {@link #placement}.
 */
final class PlacementController {

  private static final Duration AWAY_AFTER = Duration.ofSeconds(10);

  private final Duration lostAfter;

  /**
   * When each node was last heard. Time in which this node did not lead, or stood still, does not
   * count.
   */
  private final Map<Integer, Long> heardNanos = new ConcurrentHashMap<>();

  private final ReassignmentMonitor steps = new ReassignmentMonitor();

  private long stepNanos;

  /**
   * The input of one step.
   *
   * @param isInSync whether {@code view} has caught up with the controller quorum
   * @param allIds every node id that was ever assigned, including those of removed nodes
   * @param statuses the status of each member that responds, by id
   * @param waiting the nodes that wait to join a deployment
   * @param addresses the peer addresses of this deployment's members
   */
  record Observation(
      boolean isController,
      boolean isInSync,
      DeploymentView view,
      List<Integer> allIds,
      Map<Integer, NodeStatus> statuses,
      List<NodeStatus> waiting,
      List<String> addresses) {
    List<Integer> activeIds() {
      return allIds.stream().filter(node -> !view.topology().removed().contains(node)).toList();
    }
  }

  PlacementController(Duration lostAfter, long nowNanos) {
    this.lostAfter = lostAfter;
    this.stepNanos = nowNanos;
  }

  /**
   * Returns the next command to submit. Empty if there is nothing to do, or if this node is not an
   * in-sync controller.
   *
   * @param nowNanos the time of the observation, on a monotonic clock
   */
  Optional<TopologyCommand> step(Observation observed, long nowNanos) {
    if (!observed.isController() || nowNanos - stepNanos > AWAY_AFTER.toNanos() / 2) {
      heardNanos.clear();
    }
    stepNanos = nowNanos;
    if (!observed.isController()
        || !observed.isInSync()
        || observed.activeIds().size() < ClusterLayout.CELL_BROKERS) {
      return Optional.empty();
    }
    Placement placement = placement(observed, nowNanos);
    return newcomer(observed)
        .or(() -> steps.due(observed.view().topology(), placement::canSpareSeeds, nowNanos))
        .or(placement::next);
  }

  /** While a node is missing, a new one may be meant to take its place. A person says so then. */
  private static Optional<TopologyCommand> newcomer(Observation observed) {
    List<Integer> ids = observed.activeIds();
    if (!observed.statuses().keySet().containsAll(ids) || ids.size() >= Membership.MOST) {
      return Optional.empty();
    }
    return observed.waiting().stream()
        .filter(status -> status.growth().equals(MigrationStatus.NONE))
        .filter(status -> !Collections.disjoint(status.join(), observed.addresses()))
        .filter(status -> status.view().reads() >= observed.view().topology().formatLevel())
        .findFirst()
        .map(status -> new AddNode(observed.allIds().size() + 1, status.uuid()));
  }

  Placement placement(Observation observed, long nowNanos) {
    DeploymentView view = observed.view();
    Topology topology = view.topology();
    Map<Integer, NodeStatus> words = observed.statuses();
    Map<Integer, SeenNode> seen = new TreeMap<>();
    for (int node : observed.activeIds()) {
      seen.put(node, seen(node, Optional.ofNullable(words.get(node)), nowNanos));
    }
    Map<BrokerName, SeenBroker> brokers = new LinkedHashMap<>();
    for (BrokerName name : view.brokers()) {
      BrokerAssignment home = topology.home(name);
      Optional<NodeStatus> word = Optional.ofNullable(words.get(home.node()));
      Optional<SeenBroker> said =
          name.cluster().equals(BrokerName.VOTERS)
              ? word.map(
                  one ->
                      new SeenBroker(
                          one.view().wholeVote().equals(OptionalLong.of(home.since())), 0))
              : word.flatMap(one -> one.brokers().broker(name, home))
                  .map(one -> new SeenBroker(one.isWhole(), one.bytes()));
      brokers.put(name, said.orElse(new SeenBroker(false, 0)));
    }
    return new Placement(topology, seen, brokers);
  }

  private SeenNode seen(int node, Optional<NodeStatus> word, long nowNanos) {
    NodeCapacity room = word.map(one -> one.brokers().room()).orElse(NodeCapacity.UNKNOWN);
    if (word.isPresent()) {
      heardNanos.put(node, nowNanos);
      return new SeenNode(room.equals(NodeCapacity.UNKNOWN) ? Presence.SILENT : Presence.UP, room);
    }
    long silentNanos = nowNanos - heardNanos.computeIfAbsent(node, _ -> nowNanos);
    return new SeenNode(
        silentNanos > lostAfter.toNanos()
            ? Presence.LOST
            : silentNanos > AWAY_AFTER.toNanos() ? Presence.AWAY : Presence.SILENT,
        room);
  }
}
