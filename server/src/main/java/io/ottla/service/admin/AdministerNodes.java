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
import io.ottla.service.admin.NodeDescription.MoveDescription;
import io.ottla.service.admin.NodeDescription.NodeList;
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
   * Returns all nodes. A deployment of one process has one node.
   *
   * @param ownUrl where clients reach this process, if it is the only node
   */
  public NodeList all(String ownUrl) {
    return deployment
        .nodes()
        .map(AdministerNodes::describe)
        .orElseGet(
            () ->
                new NodeList(
                    List.of(
                        new NodeDescription(
                            1, ownUrl, "up", true, true, true, false, "", ownBrokers())),
                    List.of()));
  }

  private List<HostedBroker> ownBrokers() {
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
    Map<Integer, BrokersStatus> words = nodes.members().brokerStatuses();
    List<NodeDescription> described = new ArrayList<>();
    for (Nodes.NodeState node : nodes.states()) {
      BrokersStatus word = words.getOrDefault(node.id(), BrokersStatus.NONE);
      List<BrokerName> held =
          view.brokers().stream()
              .filter(name -> topology.assignment(name).node() == node.id())
              .toList();
      List<HostedBroker> brokers =
          held.stream()
              .filter(name -> !name.cluster().equals(BrokerName.VOTERS))
              .map(name -> hosted(view, name, word.broker(name, topology.assignment(name))))
              .toList();
      described.add(
          new NodeDescription(
              node.id(),
              node.url(),
              node.isUp() ? "up" : "unreachable",
              node.isController(),
              node.id() == nodes.members().id(),
              held.size() > brokers.size(),
              topology.draining().contains(node.id()),
              word.capacity().zone(),
              brokers));
    }
    return new NodeList(
        described,
        topology.reassignments().stream()
            .map(move -> describe(view, move, words.getOrDefault(move.to(), BrokersStatus.NONE)))
            .toList());
  }

  private static MoveDescription describe(
      DeploymentView view, Reassignment move, BrokersStatus target) {
    int percent =
        target
            .cluster(move.name().cluster())
            .map(word -> word.copyProgress().get(move.id()))
            .orElse(0);
    return new MoveDescription(
        clusterOf(view, move.name()),
        move.name().broker(),
        move.from(),
        move.to(),
        move.isHandingOver() ? "handing" : "copying",
        percent);
  }

  private static HostedBroker hosted(
      DeploymentView view, BrokerName name, Optional<LocalBrokerStatus> word) {
    return new HostedBroker(
        clusterOf(view, name),
        name.broker(),
        word.map(LocalBrokerStatus::sizeBytes).orElse(0L),
        word.filter(LocalBrokerStatus::isInSync).isPresent());
  }

  private static String clusterOf(DeploymentView view, BrokerName name) {
    return view.cluster(name.cluster()).orElseThrow().identity().name();
  }

  /**
   * Replaces a node that does not answer by the only one that waits to join. The new node gets the
   * lost one's brokers, which are rebuilt from those of the other nodes.
   */
  public ServiceResult<NodeList> replace(int id) {
    return having(id, "replace")
        .then(
            nodes ->
                nodes.members().addressOf(id).isPresent()
                    ? ServiceResult.rejected(
                        ErrorCode.NODE_IN_USE,
                        "node " + id + " answers, so its place is not free: stop it first")
                    : agree(
                        nodes, () -> nodes.controller().replace(id), ErrorCode.NOT_ENOUGH_NODES));
  }

  /**
   * Has all brokers leave a node, or ends that. Those of a node that does not answer are made again
   * from the rest of their cells.
   */
  public ServiceResult<NodeList> drain(int id, boolean drains) {
    return having(id, "drain")
        .then(
            nodes -> {
              Set<Integer> draining = nodes.quorum().view().topology().draining();
              long left =
                  nodes.members().ids().stream()
                      .filter(other -> other != id && !draining.contains(other))
                      .count();
              return drains && left < ClusterLayout.CELL_BROKERS
                  ? ServiceResult.rejected(
                      ErrorCode.NOT_ENOUGH_NODES,
                      "three nodes must stay, and %d would: add a node first".formatted(left))
                  : agree(
                      nodes,
                      () ->
                          nodes
                              .controller()
                              .changeTopology(new TopologyCommand.DrainNode(id, drains)),
                      ErrorCode.NODE_NOT_FOUND);
            });
  }

  /** Removes a node that is drained. */
  public ServiceResult<NodeList> remove(int id) {
    return having(id, "remove")
        .then(
            nodes ->
                agree(
                    nodes,
                    () -> nodes.controller().changeTopology(new TopologyCommand.RemoveNode(id)),
                    ErrorCode.NODE_IN_USE));
  }

  private ServiceResult<Nodes> having(int id, String verb) {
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

  private static ServiceResult<NodeList> agree(
      Nodes nodes, NodeChange change, ErrorCode ifRefused) {
    try {
      change.submit();
      return ServiceResult.ok(describe(nodes));
    } catch (CommandRejectedException e) {
      return ServiceResult.rejected(ifRefused, e.getMessage());
    } catch (IOException e) {
      return ServiceResult.rejected(ErrorCode.NOT_COMMITTED, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ServiceResult.rejected(ErrorCode.NOT_READY, "the server is stopping");
    }
  }
}
