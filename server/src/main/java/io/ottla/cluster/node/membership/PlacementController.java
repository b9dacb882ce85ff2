package io.ottla.cluster.node.membership;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.BrokersStatus.LocalBrokerStatus;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.NodeCapacity;
import io.ottla.cluster.node.placement.ObservedDeployment;
import io.ottla.cluster.node.placement.ObservedDeployment.Health;
import io.ottla.cluster.node.placement.ObservedDeployment.Liveness;
import io.ottla.cluster.node.placement.ObservedDeployment.ObservedBroker;
import io.ottla.cluster.node.placement.ObservedDeployment.ObservedNode;
import io.ottla.cluster.node.placement.Placement;
import io.ottla.cluster.node.placement.ReassignmentBackoff;
import io.ottla.cluster.node.placement.ReassignmentMonitor;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.node.placement.TopologyCommand.AddNode;
import io.ottla.cluster.node.placement.TopologyCommand.BeginReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.BeginVoterMove;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides when the controller admits a node or reassigns a broker, by the rules of {@link
 * Placement}. Does no I/O and reads no clock. One thread calls {@link #runOnce}; any thread may
 * call the other methods.
 */
final class PlacementController {

  private static final Duration DOWN_AFTER = Duration.ofSeconds(10);
  private static final Duration STALE_AFTER = Duration.ofSeconds(10);

  private final Duration lostAfter;

  /**
   * When each unavailable node was first observed as such. Cleared while this node is not the
   * controller and after a process pause, so that such periods do not count as downtime of other
   * nodes.
   */
  private final Map<Integer, Long> unreachableSinceNanos = new ConcurrentHashMap<>();

  /**
   * The nodes that have yet to apply a view. Cleared together with {@code unreachableSinceNanos}.
   */
  private final Map<Integer, Lag> lags = new ConcurrentHashMap<>();

  private final ReassignmentBackoff backoff = new ReassignmentBackoff();
  private final ReassignmentMonitor reassignmentMonitor = new ReassignmentMonitor();

  private long lastRunNanos;

  /** The index of a view that a node had not applied, and when that was first observed. */
  private record Lag(long viewIndex, long sinceNanos) {}

  /**
   * The input of one step.
   *
   * @param isInSync whether {@code view} has caught up with the controller quorum
   * @param allIds every node id that was ever assigned, including those of removed nodes
   * @param statuses the status of each member that responds, by id
   * @param waitingToJoin the nodes that wait to join a deployment
   * @param memberAddresses the peer addresses of this deployment's members
   */
  record Observation(
      boolean isController,
      boolean isInSync,
      DeploymentView view,
      List<Integer> allIds,
      Map<Integer, NodeStatus> statuses,
      List<NodeStatus> waitingToJoin,
      List<String> memberAddresses) {
    List<Integer> activeIds() {
      return allIds.stream().filter(node -> !view.topology().removed().contains(node)).toList();
    }
  }

  PlacementController(Duration lostAfter, long nowNanos) {
    this.lostAfter = lostAfter;
    this.lastRunNanos = nowNanos;
  }

  /**
   * Returns the next command to submit. Empty if there is nothing to do, or if this node is not an
   * in-sync controller.
   *
   * @param nowNanos the time of the observation, on a monotonic clock
   */
  Optional<TopologyCommand> runOnce(Observation observed, long nowNanos) {
    if (!observed.isController() || nowNanos - lastRunNanos > DOWN_AFTER.toNanos() / 2) {
      unreachableSinceNanos.clear();
      lags.clear();
    }
    lastRunNanos = nowNanos;
    backoff.update(observed.view().topology(), nowNanos);
    if (!observed.isController() || !observed.isInSync()) {
      return Optional.empty();
    }
    Placement placement = placement(observed, nowNanos);
    Optional<TopologyCommand> command =
        findNodeToAdd(observed)
            .or(() ->
                reassignmentMonitor.nextCommand(observed.view().topology(), placement, nowNanos))
            .or(placement::nextCommand)
            .filter(next -> canSubmit(next, observed));
    command.ifPresent(backoff::onCommand);
    return command;
  }

  /** Returns whether no timeout or move is pending, so that only a change requires another step. */
  boolean isSettled(Observation observed) {
    Topology topology = observed.view().topology();
    return observed.isInSync()
        && topology.featureLevel() != FeatureLevel.UNSET
        && topology.movesInProgress().isEmpty()
        && observed.activeIds().stream()
            .allMatch(node -> observed.statuses().containsKey(node) && !lags.containsKey(node));
  }

  /**
   * Returns false for the start of a move until its target and the rest of its cell have applied
   * the current view. A node that cannot persist views is only reported as stale after a delay.
   */
  private static boolean canSubmit(TopologyCommand command, Observation observed) {
    return switch (command) {
      case BeginVoterMove begin -> haveAppliedView(begin.name(), begin.to(), observed);
      case BeginReassignment begin -> haveAppliedView(begin.name(), begin.to(), observed);
      default -> true;
    };
  }

  private static boolean haveAppliedView(BrokerName name, int target, Observation observed) {
    DeploymentView view = observed.view();
    int source = view.topology().hostOf(name);
    return view.topology().cellAssignments(name).stream()
        .map(assignment -> assignment.node() == source ? target : assignment.node())
        .map(observed.statuses()::get)
        .allMatch(
            status -> status != null && status.quorum().appliedIndex() >= view.appliedIndex());
  }

  /** Returns what the controller is waiting for. Empty if this node is not the controller. */
  Optional<PlacementReport> report(Observation observed, long nowNanos) {
    if (!observed.isController()) {
      return Optional.empty();
    }
    return Optional.of(
        observed.activeIds().size() < ClusterLayout.CELL_BROKERS
            ? PlacementReport.EMPTY
            : PlacementReport.of(observed.view(), placement(observed, nowNanos)));
  }

  /**
   * Returns a command that adds a waiting node, if any. No node is added while a member is
   * unreachable: the new node may be meant as its replacement, which the operator must decide.
   */
  private static Optional<TopologyCommand> findNodeToAdd(Observation observed) {
    List<Integer> ids = observed.activeIds();
    if (!observed.statuses().keySet().containsAll(ids) || ids.size() >= Membership.MAX_NODES) {
      return Optional.empty();
    }
    return observed.waitingToJoin().stream()
        .filter(status -> status.migration().equals(MigrationStatus.NONE))
        .filter(status -> !Collections.disjoint(status.joinAddresses(), observed.memberAddresses()))
        .filter(
            status -> status.build().maxFeatureLevel() >= observed.view().topology().featureLevel())
        .findFirst()
        .map(status -> new AddNode(observed.allIds().size() + 1, status.uuid()));
  }

  Placement placement(Observation observed, long nowNanos) {
    DeploymentView view = observed.view();
    Topology topology = view.topology();
    Map<Integer, NodeStatus> statuses = observed.statuses();
    Map<Integer, ObservedNode> observedNodes = new TreeMap<>();
    for (int node : observed.activeIds()) {
      observedNodes.put(node, observeNode(node, observed, nowNanos));
    }
    Map<BrokerName, ObservedBroker> brokers = new LinkedHashMap<>();
    for (BrokerName name : view.brokers()) {
      BrokerAssignment assignment = topology.assignment(name);
      Optional<NodeStatus> status = Optional.ofNullable(statuses.get(assignment.node()));
      Optional<ObservedBroker> replica =
          name.isVoter()
              ? status
                  .filter(reported -> reported.quorum().hasCaughtUpVoter(assignment))
                  .map(_ -> new ObservedBroker(Health.IN_SYNC, 0))
              : status
                  .flatMap(reported -> reported.brokers().broker(name, assignment))
                  .map(reported -> new ObservedBroker(health(reported), reported.sizeBytes()));
      brokers.put(name, replica.orElse(new ObservedBroker(Health.UNAVAILABLE, 0)));
    }
    return new Placement(
        new ObservedDeployment(topology, observedNodes, brokers), backoff.delayedMoves(nowNanos));
  }

  private static Health health(LocalBrokerStatus status) {
    if (status.hasFailed()) {
      return Health.FAILED;
    }
    if (status.isInSync()) {
      return Health.IN_SYNC;
    }
    return status.hasAllReplicas() ? Health.LAGGING : Health.UNAVAILABLE;
  }

  /** Returns whether a node has failed to apply a view, or to open its clusters, for too long. */
  private boolean isStale(int node, NodeStatus status, DeploymentView view, long nowNanos) {
    Lag lag = lags.computeIfAbsent(node, _ -> new Lag(view.appliedIndex(), nowNanos));
    if (status.quorum().appliedIndex() >= lag.viewIndex()
        && view.clusters().stream()
            .allMatch(
                entry -> status.brokers().cluster(entry.identity().clusterId()).isPresent())) {
      lags.remove(node);
      return false;
    }
    return nowNanos - lag.sinceNanos() > STALE_AFTER.toNanos();
  }

  private ObservedNode observeNode(int node, Observation observed, long nowNanos) {
    NodeStatus status = observed.statuses().get(node);
    if (status != null) {
      unreachableSinceNanos.remove(node);
      NodeCapacity capacity = status.brokers().capacity();
      if (!capacity.equals(NodeCapacity.UNKNOWN)) {
        boolean isStale = isStale(node, status, observed.view(), nowNanos);
        return new ObservedNode(isStale ? Liveness.STALE : Liveness.UP, capacity);
      }
    }
    lags.remove(node);
    long unreachableNanos = nowNanos - unreachableSinceNanos.computeIfAbsent(node, _ -> nowNanos);
    return new ObservedNode(
        unreachableNanos > lostAfter.toNanos()
            ? Liveness.LOST
            : unreachableNanos > DOWN_AFTER.toNanos() ? Liveness.DOWN : Liveness.SUSPECT,
        NodeCapacity.UNKNOWN);
  }
}
