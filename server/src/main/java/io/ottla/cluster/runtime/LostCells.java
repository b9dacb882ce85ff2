package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.BrokersStatus;
import io.ottla.cluster.node.membership.CommandRejectedException;
import io.ottla.cluster.node.membership.DeploymentView;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.LostCell;
import io.ottla.cluster.node.placement.LostCell.Member;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.JournalEnd;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the cells of a deployment that have lost their majority. Modifies nothing. Thread-safe. */
public record LostCells(Deployment deployment, Nodes nodes) {
  /** Asks a node for the replicas of a broker that is assigned to it. */
  @JsonTypeName("inspect_broker")
  private record InspectBroker(BrokerName name, List<Integer> groups)
      implements NodeQuery<Member> {}

  void registerHandler() {
    nodes.peers().registerHandler(InspectBroker.class, this::inspectLocal);
  }

  /**
   * Plans the recovery of each lost cell, from this node's view. Needs no controller.
   *
   * @return the cells by the name of their cluster
   * @throws CommandRejectedException if a reachable node cannot be inspected
   */
  public Map<String, List<LostCell>> plan() throws CommandRejectedException {
    DeploymentView view = nodes.quorum().view();
    Map<String, List<LostCell>> cells = new LinkedHashMap<>();
    List<Integer> targets = new ArrayList<>();
    for (DeploymentView.ClusterEntry entry : view.clusters()) {
      ClusterIdentity cluster = entry.identity();
      for (int first = 1; first <= cluster.brokers().size(); first += ClusterLayout.CELL_BROKERS) {
        Optional<LostCell> cell = plan(view.topology(), cluster, first, targets);
        if (cell.isPresent()) {
          cells.computeIfAbsent(cluster.name(), _ -> new ArrayList<>()).add(cell.get());
          cell.get().command().ifPresent(command -> targets.add(command.to()));
        }
      }
    }
    return cells;
  }

  private Optional<LostCell> plan(
      Topology topology, ClusterIdentity cluster, int firstBroker, List<Integer> targets)
      throws CommandRejectedException {
    List<BrokerName> names =
        ClusterLayout.cellMembers(firstBroker).stream()
            .map(broker -> new BrokerName(cluster.clusterId(), broker))
            .toList();
    if (names.stream().filter(name -> hasAllReplicas(topology, name)).count() > 1) {
      return Optional.empty();
    }
    List<Integer> groups =
        ClusterLayout.groups(cluster).stream()
            .filter(group -> group.memberBrokerIds().contains(firstBroker))
            .map(GroupSpec::number)
            .toList();
    List<Member> members = new ArrayList<>();
    for (BrokerName name : names) {
      members.add(inspect(topology, new InspectBroker(name, groups)));
    }
    return LostCell.plan(
        topology, members, groups, name -> nodes.controllerClient().placeLostBroker(name, targets));
  }

  private boolean hasAllReplicas(Topology topology, BrokerName name) {
    BrokerAssignment assignment = topology.assignment(name);
    return topology.rebuildOf(name).isEmpty()
        && nodes
            .members()
            .brokerStatuses()
            .getOrDefault(assignment.node(), BrokersStatus.NONE)
            .broker(name, assignment)
            .filter(BrokersStatus.LocalBrokerStatus::hasAllReplicas)
            .isPresent();
  }

  private Member inspect(Topology topology, InspectBroker query) throws CommandRejectedException {
    BrokerName name = query.name();
    BrokerAssignment assignment = topology.assignment(name);
    Map<Integer, BrokersStatus> statuses = nodes.members().brokerStatuses();
    BrokersStatus status = statuses.get(assignment.node());
    if (topology.rebuildOf(name).isPresent()) {
      // The copy on standby does not vote, and the previous directory is not in use.
      return new Member(
          name, status != null, statuses.containsKey(topology.hostOf(name)), Map.of());
    }
    if (status == null || status.broker(name, assignment).isEmpty()) {
      return new Member(name, status != null, /* isStopped= */ status != null, Map.of());
    }
    try {
      return nodes.peers().call(assignment.node(), query);
    } catch (ServiceException e) {
      throw new CommandRejectedException(
          "cannot inspect broker %d: %s".formatted(name.broker(), e.error().detail()));
    }
  }

  private Member inspectLocal(InspectBroker query) throws IOException {
    Broker broker =
        deployment
            .snapshot()
            .find(query.name().cluster())
            .flatMap(cluster -> cluster.broker(query.name().broker()))
            .orElseThrow(() -> new IOException("the node does not host the broker yet"));
    RaftBroker raft = broker.raft().orElse(null);
    if (raft == null) {
      return new Member(query.name(), true, !broker.isDirectoryMissing(), Map.of());
    }
    Map<Integer, JournalEnd> replicas = new HashMap<>();
    for (int group : query.groups()) {
      raft.readJournalEnd(group).ifPresent(end -> replicas.put(group, end));
    }
    // Read the state last, because a broker that stops has no running replicas either.
    return new Member(query.name(), true, broker.state() != BrokerState.RUNNING, replicas);
  }
}
