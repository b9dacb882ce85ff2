package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.DeploymentView.ClusterEntry;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Rebuild;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand.CancelReassignment;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Derives the first view of a new epoch from the newest view that has survived. Immutable.
 *
 * <p>The lost nodes may have committed further entries, and acted on them. No survivor has, except
 * for a split (see {@link ControllerClient#resumeSplit}).
 *
 * <p>Invariant: whatever those entries were, a broker keeps its assignment only if no other
 * directory of it can have acknowledged an entry, or if the node that knows otherwise is fenced
 * when it returns (see {@link QuorumHistory#canAdvanceTo}).
 *
 * @param base the newest view of any survivor
 * @param survivors the ids of the nodes that take part in the recovery, sorted
 * @param lost the ids of all other members, sorted
 * @param lastControllerContact when a survivor last heard from a controller; empty if none has
 *     since it started
 * @param replacements a new node for each lost one if only one has survived, and otherwise none
 */
public record RecoveryPlan(
    DeploymentView base,
    List<Integer> survivors,
    List<Integer> lost,
    Optional<Instant> lastControllerContact,
    List<NewNode> replacements) {
  /** A node that waits to join at a peer address, and takes over the id of a lost node. */
  public record NewNode(int id, UUID uuid, String address) {}

  /**
   * Returns the node of each new voter, with voter k at index k - 1. If only two nodes have
   * survived, the third is a lost one.
   */
  public List<Integer> voters() {
    Comparator<Integer> drainingLast = Comparator.comparing(base.topology().draining()::contains);
    return Stream.concat(survivors.stream().sorted(drainingLast), lost.stream())
        .limit(ClusterLayout.CELL_BROKERS)
        .toList();
  }

  /** Returns the first view of the epoch with this number and id. */
  DeploymentView firstView(int epochNumber, UUID epochId) {
    var epoch = new QuorumHistory.Epoch(epochNumber, epochId, base.appliedIndex());
    long index = epoch.firstIndex();
    Topology topology = endMoves(index).withNewVoters(voters(), index);
    DeploymentView view = base.withTopology(topology);
    // A lost node may have run its brokers, so its replacement must not create them as new.
    for (ClusterEntry cluster : base.clusters()) {
      for (int node : lost) {
        view = view.withProvisionedNode(cluster.identity().clusterId(), node);
      }
    }
    for (NewNode node : replacements) {
      view = view.withReplacement(node.id(), node.uuid());
    }
    return view.withHistory(base.history().withEpoch(epoch)).committedAfter(base, index);
  }

  /**
   * Cancels all reassignments and rebuilds. If a lost target may already have taken part in Raft,
   * it is unknown which directory is current. The broker then gets a new assignment, which matches
   * neither directory.
   */
  private Topology endMoves(long index) {
    Topology topology = base.topology();
    for (Reassignment ongoing : base.topology().reassignments()) {
      topology = topology.apply(new CancelReassignment(ongoing.id()), index);
      // Only peers that have applied the end of a reassignment have a link to its target.
      if (lost.contains(ongoing.to()) && ongoing.isHandingOver() && hasLostPeer(ongoing.name())) {
        topology = topology.withNewDirectory(ongoing.name(), ongoing.to(), index);
      }
    }
    for (Rebuild ongoing : base.topology().rebuilds()) {
      topology = topology.apply(new CancelReassignment(ongoing.id()), index);
      if (lost.contains(ongoing.to())) {
        topology = topology.withNewDirectory(ongoing.name(), ongoing.to(), index);
      }
    }
    return topology;
  }

  private boolean hasLostPeer(BrokerName name) {
    return lostBrokersInCell(base.topology(), name).stream()
        .anyMatch(broker -> broker != name.broker());
  }

  private List<Integer> lostBrokersInCell(Topology topology, BrokerName name) {
    return ClusterLayout.cellMembers(name.broker()).stream()
        .filter(broker ->
            lost.contains(topology.assignment(new BrokerName(name.cluster(), broker)).node()))
        .toList();
  }

  /** Describes for the operator what may be lost, and what remains to be repaired. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    warnings.add(describeLoss());
    if (!base.topology().movesInProgress().isEmpty()) {
      warnings.add("the broker reassignments in progress start over");
    }
    Topology topology = endMoves(base.appliedIndex() + 1);
    for (ClusterEntry cluster : base.clusters()) {
      int brokerCount = cluster.identity().brokers().size();
      for (int broker = 1; broker <= brokerCount; broker++) {
        BrokerAssignment assignment =
            topology.assignment(new BrokerName(cluster.identity().clusterId(), broker));
        if (assignment.sinceIndex() > base.appliedIndex()) {
          warnings.add(
              ("broker %s of cluster %s was moving to a lost node, so neither of its directories is"
                      + " used again, even if that node returns. If possible, start node %s first")
                  .formatted(broker, cluster.identity().name(), assignment.node()));
        }
      }
      for (int first = 1; first <= brokerCount; first += ClusterLayout.CELL_BROKERS) {
        List<Integer> brokers =
            lostBrokersInCell(topology, new BrokerName(cluster.identity().clusterId(), first));
        if (brokers.size() > 1) {
          warnings.add(
              ("brokers %s of cluster %s are on lost nodes, so their cell stays unavailable: bring"
                      + " those nodes back, or run ./ottla node recover-cells")
                  .formatted(brokers, cluster.identity().name()));
        }
      }
    }
    for (NewNode node : replacements) {
      warnings.add(
          "the new node at %s replaces node %d, which can never rejoin"
              .formatted(node.address(), node.id()));
    }
    if (replacements.isEmpty() && lost.contains(voters().getLast())) {
      warnings.add("the new quorum tolerates no failure until the lost nodes are replaced");
    }
    return warnings;
  }

  /** There is no upper bound: the other voters may have committed any number of entries. */
  private String describeLoss() {
    String contact =
        lastControllerContact
            .map(time -> time.truncatedTo(ChronoUnit.SECONDS))
            .map(time -> "A surviving node last heard from a controller at " + time)
            .orElse("No surviving node has heard from a controller since it started");
    return "the loss is unknown. "
        + contact
        + ". Changes to tokens, clusters and nodes that no surviving node has received are undone,"
        + " so a revoked token may be valid again, and a new cluster may be gone with its events";
  }
}
