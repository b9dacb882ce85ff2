package io.ottla.service.admin;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.BrokersStatus;
import io.ottla.cluster.node.membership.BrokersStatus.LocalBrokerStatus;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.node.membership.CommandRejectedException;
import io.ottla.cluster.node.membership.DeploymentView;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.membership.PlacementReport;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Rebuild;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.node.placement.VoterMove;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.admin.NodeDescription.HostedBroker;
import io.ottla.service.admin.NodeDescription.NodeList;
import io.ottla.service.admin.NodeDescription.ReassignmentDescription;
import io.ottla.service.admin.NodeDescription.UnusedDescription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Describes the nodes of the deployment, and replaces, drains and removes them. Thread-safe. */
public final class AdministerNodes {
  private final Deployment deployment;

  public AdministerNodes(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Describes all nodes. A standalone server is reported as a single node.
   *
   * @param localUrl the client URL to report if this server is standalone
   */
  public NodeList describeAll(String localUrl) {
    return deployment
        .nodes()
        .map(AdministerNodes::describe)
        .orElseGet(() ->
            new NodeList(
                List.of(
                    new NodeDescription(
                        1,
                        localUrl,
                        Build.CURRENT.version(),
                        "up",
                        true,
                        true,
                        true,
                        true,
                        false,
                        "",
                        localBrokers(),
                        Optional.empty())),
                List.of(),
                List.of()));
  }

  private List<HostedBroker> localBrokers() {
    return deployment.onlineClusters().stream()
        .flatMap(cluster ->
            cluster.brokers().stream()
                .map(broker ->
                    new HostedBroker(
                        cluster.name(),
                        broker.id(),
                        broker.sizeBytes(),
                        cluster.locator().isInSync(broker))))
        .toList();
  }

  private static NodeList describe(Nodes nodes) {
    PlacementReport report = nodes.placementReport();
    DeploymentView view = nodes.quorum().view();
    Topology topology = view.topology();
    Map<Integer, BrokersStatus> statusByNode = nodes.members().brokerStatuses();
    List<NodeDescription> descriptions = new ArrayList<>();
    for (Nodes.NodeState node : nodes.states()) {
      BrokersStatus status = statusByNode.getOrDefault(node.id(), BrokersStatus.NONE);
      List<HostedBroker> brokers =
          view.brokers().stream()
              .filter(name -> !name.isVoter() && topology.hostOf(name) == node.id())
              .map(name ->
                  describeBroker(view, name, status.broker(name, topology.assignment(name))))
              .toList();
      descriptions.add(
          new NodeDescription(
              node.id(),
              node.url(),
              node.version(),
              node.isUp() ? "up" : "unreachable",
              node.isController(),
              node.id() == nodes.members().id(),
              nodes.quorum().hasVoter(node.id()),
              nodes.quorum().hasInSyncVoter(node.id()),
              topology.draining().contains(node.id()),
              status.capacity().zone(),
              brokers,
              report.unused().stream()
                  .filter(unused -> unused.node() == node.id())
                  .findAny()
                  .map(unused -> new UnusedDescription(unused.detail(), unused.command()))));
    }
    return new NodeList(descriptions, describeMoves(view, statusByNode), report.waiting());
  }

  static List<ReassignmentDescription> describeMoves(
      DeploymentView view, Map<Integer, BrokersStatus> statusByNode) {
    List<ReassignmentDescription> moves = new ArrayList<>();
    for (Reassignment reassignment : view.topology().reassignments()) {
      BrokersStatus target = statusByNode.getOrDefault(reassignment.to(), BrokersStatus.NONE);
      moves.add(describe(view, reassignment, target));
    }
    for (Rebuild rebuild : view.topology().rebuilds()) {
      moves.add(describe(view, rebuild, statusByNode));
    }
    for (VoterMove move : view.topology().voterMoves()) {
      moves.add(
          new ReassignmentDescription(
              Optional.empty(), Optional.empty(), move.from(), move.to(), "handover", 0));
    }
    return moves;
  }

  /** Describes a rebuild. Its progress advances with each replica that is complete. */
  private static ReassignmentDescription describe(
      DeploymentView view, Rebuild rebuild, Map<Integer, BrokersStatus> statusByNode) {
    BrokerName name = rebuild.name();
    long totalBytes =
        ClusterLayout.cellMembers(name.broker()).stream()
            .mapToLong(id -> sizeBytes(view, new BrokerName(name.cluster(), id), statusByNode))
            .reduce(1, Math::max);
    return new ReassignmentDescription(
        Optional.of(clusterName(view, name)),
        Optional.of(name.broker()),
        rebuild.previous().node(),
        rebuild.to(),
        "rebuilding",
        (int) (sizeBytes(view, name, statusByNode) * 99 / totalBytes));
  }

  private static ReassignmentDescription describe(
      DeploymentView view, Reassignment reassignment, BrokersStatus targetStatus) {
    int percent =
        targetStatus
            .cluster(reassignment.name().cluster())
            .map(status -> status.copyProgress().get(reassignment.id()))
            .orElse(0);
    return new ReassignmentDescription(
        Optional.of(clusterName(view, reassignment.name())),
        Optional.of(reassignment.name().broker()),
        reassignment.from(),
        reassignment.to(),
        reassignment.isHandingOver() ? "handover" : "copying",
        percent);
  }

  private static long sizeBytes(
      DeploymentView view, BrokerName name, Map<Integer, BrokersStatus> statusByNode) {
    return statusOf(view, name, statusByNode).map(LocalBrokerStatus::sizeBytes).orElse(0L);
  }

  private static Optional<LocalBrokerStatus> statusOf(
      DeploymentView view, BrokerName name, Map<Integer, BrokersStatus> statusByNode) {
    BrokerAssignment assignment = view.topology().assignment(name);
    return statusByNode
        .getOrDefault(assignment.node(), BrokersStatus.NONE)
        .broker(name, assignment);
  }

  private static HostedBroker describeBroker(
      DeploymentView view, BrokerName name, Optional<LocalBrokerStatus> status) {
    return new HostedBroker(
        clusterName(view, name),
        name.broker(),
        status.map(LocalBrokerStatus::sizeBytes).orElse(0L),
        status.filter(LocalBrokerStatus::isInSync).isPresent());
  }

  private static String clusterName(DeploymentView view, BrokerName name) {
    return view.cluster(name.cluster()).orElseThrow().identity().name();
  }

  /**
   * Replaces an unreachable node with a node that is waiting to join. The new node takes over the
   * lost node's brokers, which are rebuilt from the other replicas.
   *
   * @param peerAddress selects the new node; may be empty if only one is waiting
   * @return the updated node list
   * @throws ServiceException for example {@code NODE_IN_USE} if the node is still reachable
   */
  public NodeList replace(int id, Optional<String> peerAddress, Consent consent) {
    var audit =
        AuditedOperation.begin(OperationType.NODE_REPLACE, Integer.toString(id))
            .with("peer", peerAddress);
    return audit.call(() -> {
      Nodes nodes = requireNode(id, "replace");
      if (nodes.members().addressOf(id).isPresent()) {
        throw new ServiceException(
            ErrorCode.NODE_IN_USE,
            "node " + id + " is still reachable and cannot be replaced: stop it first");
      }
      String fencing =
          "The data of node %d would never be used again, even if its machine comes back."
              .formatted(id);
      new Preflight(Optional.empty(), "replace node " + id)
          .with(Consequence.of(Kind.DATA_DELETED, fencing))
          .note(() -> List.of(findNeededBrokers(nodes, id)))
          .require(consent);
      return commit(
          nodes,
          () -> nodes.controllerClient().replaceNode(id, peerAddress),
          ErrorCode.NOT_ENOUGH_NODES);
    });
  }

  /** Finds the brokers of an unreachable node whose cells have no majority without them. */
  private static Consequence findNeededBrokers(Nodes nodes, int id) {
    DeploymentView view = nodes.quorum().view();
    Map<Integer, BrokersStatus> statusByNode = nodes.members().brokerStatuses();
    Predicate<BrokerName> isInSync =
        name -> statusOf(view, name, statusByNode).filter(LocalBrokerStatus::isInSync).isPresent();
    Map<String, Long> byCluster =
        view.brokers().stream()
            .filter(name -> !name.isVoter() && view.topology().hostOf(name) == id)
            .filter(name ->
                !ClusterLayout.cellMembers(name.broker()).stream()
                    .allMatch(peer ->
                        peer == name.broker()
                            || isInSync.test(new BrokerName(name.cluster(), peer))))
            .collect(groupingBy(name -> clusterName(view, name), counting()));
    return Consequence.ofEach(
        Kind.MAJORITY_LOST,
        byCluster,
        "cell",
        "In %s of %s, a second broker is not in sync. Unless it recovers, acknowledged events"
            + " may be lost with this node's data.");
  }

  /**
   * Starts draining a node, which moves its brokers and its voter to other nodes.
   *
   * @param isLost whether to rebuild them from the other replicas now, instead of waiting for an
   *     unreachable node to return
   * @return the updated node list
   * @throws ServiceException {@code NOT_ENOUGH_NODES} if fewer than three nodes would remain, or
   *     {@code NODE_IN_USE} if a node that is declared lost is reachable
   */
  public NodeList drain(int id, boolean isLost) {
    var audit =
        AuditedOperation.begin(OperationType.NODE_DRAIN, Integer.toString(id)).with("lost", isLost);
    return audit.call(() -> drain(requireNode(id, "drain"), id, isLost));
  }

  private static NodeList drain(Nodes nodes, int id, boolean isLost) {
    if (isLost && nodes.members().addressOf(id).isPresent()) {
      throw new ServiceException(
          ErrorCode.NODE_IN_USE,
          "node "
              + id
              + " is still reachable: stop it first, or drain it without declaring it lost");
    }
    Set<Integer> draining = nodes.quorum().view().topology().draining();
    List<Integer> others = nodes.members().ids().stream().filter(other -> other != id).toList();
    long remainingNodes = others.stream().filter(other -> !draining.contains(other)).count();
    if (remainingNodes < ClusterLayout.CELL_BROKERS) {
      throw new ServiceException(
          ErrorCode.NOT_ENOUGH_NODES,
          "three nodes are required, but only %s would remain: %s%s"
              .formatted(
                  remainingNodes,
                  remainingNodes < others.size() ? "cancel another drain, or " : "",
                  isLost ? "replace the node instead" : "add a node first"));
    }
    return changeTopology(
        nodes,
        isLost ? new TopologyCommand.MarkLost(id, true) : new TopologyCommand.DrainNode(id, true),
        ErrorCode.NODE_NOT_FOUND);
  }

  /** Makes a draining node eligible for brokers again, and returns the updated node list. */
  public NodeList cancelDrain(int id) {
    var audit = AuditedOperation.begin(OperationType.NODE_CANCEL_DRAIN, Integer.toString(id));
    var command = new TopologyCommand.DrainNode(id, false);
    return audit.call(
        () -> changeTopology(requireNode(id, "drain"), command, ErrorCode.NODE_NOT_FOUND));
  }

  /** Removes a drained node from the deployment, and returns the updated node list. */
  public NodeList remove(int id) {
    var audit = AuditedOperation.begin(OperationType.NODE_REMOVE, Integer.toString(id));
    var command = new TopologyCommand.RemoveNode(id);
    return audit.call(
        () -> changeTopology(requireNode(id, "remove"), command, ErrorCode.NODE_IN_USE));
  }

  private static NodeList changeTopology(
      Nodes nodes, TopologyCommand command, ErrorCode rejectionCode) {
    return commit(nodes, () -> nodes.controllerClient().changeTopology(command), rejectionCode);
  }

  private Nodes requireNode(int id, String verb) {
    return deployment
        .nodes()
        .filter(nodes -> nodes.members().ids().contains(id))
        .orElseThrow(() ->
            new ServiceException(
                ErrorCode.NODE_NOT_FOUND,
                "this deployment has no node %d to %s".formatted(id, verb)));
  }

  private interface NodeChange {
    void submit() throws IOException, InterruptedException;
  }

  private static NodeList commit(Nodes nodes, NodeChange change, ErrorCode rejectionCode) {
    try {
      change.submit();
      return describe(nodes);
    } catch (CommandRejectedException e) {
      throw new ServiceException(rejectionCode, e.getMessage());
    } catch (IOException e) {
      throw new ServiceException(ErrorCode.NOT_COMMITTED, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ServiceException(ErrorCode.NOT_READY, "the server is stopping");
    }
  }
}
