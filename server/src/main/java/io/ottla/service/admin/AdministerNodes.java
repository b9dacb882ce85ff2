package io.ottla.service.admin;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.membership.BrokersStatus;
import io.ottla.cluster.membership.BrokersStatus.LocalBrokerStatus;
import io.ottla.cluster.membership.CommandRejectedException;
import io.ottla.cluster.membership.DeploymentView;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.NodeDescription.HostedBroker;
import io.ottla.service.admin.NodeDescription.NodeList;
import io.ottla.service.admin.NodeDescription.ReassignmentDescription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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
        .orElseGet(
            () ->
                new NodeList(
                    List.of(
                        new NodeDescription(
                            1, localUrl, "up", true, true, true, false, "", localBrokers())),
                    List.of()));
  }

  private List<HostedBroker> localBrokers() {
    return deployment.onlineClusters().stream()
        .flatMap(
            cluster ->
                cluster.brokers().stream()
                    .map(
                        broker ->
                            new HostedBroker(
                                cluster.name(),
                                broker.id(),
                                broker.sizeBytes(),
                                cluster.locator().isInSync(broker))))
        .toList();
  }

  private static NodeList describe(Nodes nodes) {
    DeploymentView view = nodes.quorum().view();
    Topology topology = view.topology();
    Map<Integer, BrokersStatus> statusByNode = nodes.members().brokerStatuses();
    List<NodeDescription> descriptions = new ArrayList<>();
    for (Nodes.NodeState node : nodes.states()) {
      BrokersStatus status = statusByNode.getOrDefault(node.id(), BrokersStatus.NONE);
      List<BrokerName> assigned =
          view.brokers().stream()
              .filter(name -> topology.assignment(name).node() == node.id())
              .toList();
      List<HostedBroker> brokers =
          assigned.stream()
              .filter(name -> !name.cluster().equals(BrokerName.VOTERS))
              .map(
                  name ->
                      describeBroker(view, name, status.broker(name, topology.assignment(name))))
              .toList();
      descriptions.add(
          new NodeDescription(
              node.id(),
              node.url(),
              node.isUp() ? "up" : "unreachable",
              node.isController(),
              node.id() == nodes.members().id(),
              assigned.size() > brokers.size(),
              topology.draining().contains(node.id()),
              status.capacity().zone(),
              brokers));
    }
    return new NodeList(
        descriptions,
        topology.reassignments().stream()
            .map(
                reassignment ->
                    describe(
                        view,
                        reassignment,
                        statusByNode.getOrDefault(reassignment.to(), BrokersStatus.NONE)))
            .toList());
  }

  private static ReassignmentDescription describe(
      DeploymentView view, Reassignment reassignment, BrokersStatus targetStatus) {
    int percent =
        targetStatus
            .cluster(reassignment.name().cluster())
            .map(status -> status.copyProgress().get(reassignment.id()))
            .orElse(0);
    return new ReassignmentDescription(
        clusterName(view, reassignment.name()),
        reassignment.name().broker(),
        reassignment.from(),
        reassignment.to(),
        reassignment.isHandingOver() ? "handing" : "copying",
        percent);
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
   * @return the updated node list, or an error such as {@code NODE_IN_USE} if the node is still
   *     reachable
   */
  public ServiceResult<NodeList> replace(int id, Optional<String> peerAddress) {
    return requireNode(id, "replace")
        .then(
            nodes ->
                nodes.members().addressOf(id).isPresent()
                    ? ServiceResult.rejected(
                        ErrorCode.NODE_IN_USE,
                        "node " + id + " is still reachable and cannot be replaced: stop it first")
                    : commit(
                        nodes,
                        () -> nodes.controllerClient().replaceNode(id, peerAddress),
                        ErrorCode.NOT_ENOUGH_NODES));
  }

  /**
   * Starts or cancels draining a node, which reassigns all its brokers to other nodes. The brokers
   * of an unreachable node are rebuilt from the other brokers of their cells.
   *
   * @param shouldDrain true to start draining, false to cancel
   * @return the updated node list, or an error such as {@code NOT_ENOUGH_NODES} if fewer than three
   *     nodes would remain
   */
  public ServiceResult<NodeList> drain(int id, boolean shouldDrain) {
    return requireNode(id, "drain")
        .then(
            nodes -> {
              Set<Integer> draining = nodes.quorum().view().topology().draining();
              long remainingNodes =
                  nodes.members().ids().stream()
                      .filter(other -> other != id && !draining.contains(other))
                      .count();
              return shouldDrain && remainingNodes < ClusterLayout.CELL_BROKERS
                  ? ServiceResult.rejected(
                      ErrorCode.NOT_ENOUGH_NODES,
                      "three nodes are required, but only %d would remain: add a node first"
                          .formatted(remainingNodes))
                  : commit(
                      nodes,
                      () ->
                          nodes
                              .controllerClient()
                              .changeTopology(new TopologyCommand.DrainNode(id, shouldDrain)),
                      ErrorCode.NODE_NOT_FOUND);
            });
  }

  /** Removes a drained node from the deployment, and returns the updated node list. */
  public ServiceResult<NodeList> remove(int id) {
    return requireNode(id, "remove")
        .then(
            nodes ->
                commit(
                    nodes,
                    () ->
                        nodes.controllerClient().changeTopology(new TopologyCommand.RemoveNode(id)),
                    ErrorCode.NODE_IN_USE));
  }

  private ServiceResult<Nodes> requireNode(int id, String verb) {
    return deployment
        .nodes()
        .filter(nodes -> nodes.members().ids().contains(id))
        .map(ServiceResult::ok)
        .orElseGet(
            () ->
                ServiceResult.rejected(
                    ErrorCode.NODE_NOT_FOUND,
                    "this deployment has no node %d to %s".formatted(id, verb)));
  }

  private interface NodeChange {
    void submit() throws IOException, InterruptedException;
  }

  private static ServiceResult<NodeList> commit(
      Nodes nodes, NodeChange change, ErrorCode rejectionCode) {
    try {
      change.submit();
      return ServiceResult.ok(describe(nodes));
    } catch (CommandRejectedException e) {
      return ServiceResult.rejected(rejectionCode, e.getMessage());
    } catch (IOException e) {
      return ServiceResult.rejected(ErrorCode.NOT_COMMITTED, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the server is stopping");
    }
  }
}
