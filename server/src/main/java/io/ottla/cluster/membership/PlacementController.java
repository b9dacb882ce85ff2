package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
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
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes in new nodes, and has brokers move as {@link Placement} says. It works while this node
 * leads the deployment. One thread takes the steps; any may ask for a placement.
 */
final class PlacementController {
  private static final Logger LOG = LoggerFactory.getLogger(PlacementController.class);

  private static final Duration AWAY_AFTER = Duration.ofSeconds(10);

  private final Nodes nodes;
  private final NodeStatusPoller watch;
  private final Duration lostAfter;

  /**
   * When each node was last heard. Time in which this node did not lead, or stood still, does not
   * count.
   */
  private final Map<Integer, Long> heardNanos = new ConcurrentHashMap<>();

  private final ReassignmentMonitor steps = new ReassignmentMonitor();

  private long stepNanos = System.nanoTime();

  PlacementController(Nodes nodes, NodeStatusPoller watch, Duration lostAfter) {
    this.nodes = nodes;
    this.watch = watch;
    this.lostAfter = lostAfter;
  }

  void step() {
    if (!nodes.isLeading() || System.nanoTime() - stepNanos > AWAY_AFTER.toNanos() / 2) {
      heardNanos.clear();
    }
    stepNanos = System.nanoTime();
    if (!nodes.isLeading() || !nodes.isWhole() || nodes.count() < ClusterLayout.CELL_BROKERS) {
      return;
    }
    Placement placement = placement();
    Optional<TopologyCommand> change =
        newcomer()
            .or(() -> steps.due(nodes.view().topology(), placement::canSpareSeeds, stepNanos))
            .or(placement::next);
    try {
      if (change.isPresent()) {
        nodes.change(change.get());
        LOG.info("topology changed: change={}", change.get());
      }
    } catch (IOException e) {
      LOG.debug("topology not changed: change={}", change, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** While a node is missing, a new one may be meant to take its place. A person says so then. */
  private Optional<TopologyCommand> newcomer() {
    Map<Integer, NodeStatus> members = watch.members();
    NodeFile file = nodes.file();
    return watch.all().stream()
        .filter(
            word ->
                !word.isMember()
                    && !file.nodes().contains(word.uuid())
                    && word.growth().equals(MigrationStatus.NONE))
        .filter(word -> !Collections.disjoint(word.join(), watch.addressesIn(file.deploymentId())))
        .filter(word -> word.view().reads() >= nodes.view().topology().formatLevel())
        .filter(_ -> members.keySet().containsAll(nodes.ids()) && nodes.count() < Nodes.MOST)
        .findFirst()
        .map(word -> new AddNode(file.nodes().size() + 1, word.uuid()));
  }

  Placement placement() {
    DeploymentView view = nodes.view();
    Topology topology = view.topology();
    Map<Integer, NodeStatus> words = watch.members();
    Map<Integer, SeenNode> seen = new TreeMap<>();
    for (int node : nodes.file().ids()) {
      if (!topology.removed().contains(node)) {
        seen.put(node, seen(node, Optional.ofNullable(words.get(node))));
      }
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

  private SeenNode seen(int node, Optional<NodeStatus> word) {
    long nowNanos = System.nanoTime();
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
