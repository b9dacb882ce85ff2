package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Move;
import io.ottla.cluster.node.placement.Obstacle;
import io.ottla.cluster.node.placement.Placement;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.WaitReason;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The moves that the controller cannot make, and the nodes that it cannot use. Immutable.
 *
 * @param waiting at most {@value #MAX_WAITING} entries, voters first
 */
public record PlacementReport(List<Waiting> waiting, List<Unused> unused) {
  /** Bounds the size of a report between nodes. */
  public static final int MAX_WAITING = 1000;

  public static final PlacementReport EMPTY = new PlacementReport(List.of(), List.of());

  /**
   * A broker or voter that should leave its node, but cannot be moved now.
   *
   * @param cluster the cluster name, or empty for a voter
   * @param broker the broker id, or empty for a voter
   * @param reason the {@link WaitReason#code}
   * @param detail the cause and its remedy
   */
  public record Waiting(
      int node, Optional<String> cluster, Optional<Integer> broker, String reason, String detail) {}

  /**
   * A node that will have no brokers unless an operator acts.
   *
   * @param detail the cause and its remedy
   * @param command the command that puts the node to work, if there is one
   */
  public record Unused(int node, String detail, Optional<String> command) {}

  /** Requests the report from the controller. */
  @JsonTypeName("placement_report")
  record PlacementReportRequest() implements NodeQuery<PlacementReport> {}

  static PlacementReport of(DeploymentView view, Placement placement) {
    return new PlacementReport(
        placement.waiting().entrySet().stream()
            .limit(MAX_WAITING)
            .map(entry -> describe(view, entry.getKey(), entry.getValue()))
            .toList(),
        placement.unusedNodes().stream().map(node -> describe(view, node)).toList());
  }

  /** Returns the report of a node that cannot reach a controller: all drains and moves wait. */
  static PlacementReport withoutController(DeploymentView view) {
    Topology topology = view.topology();
    var obstacle =
        new Obstacle(
            WaitReason.NO_CONTROLLER,
            "no controller is reachable: start the voters that are down, or run"
                + " `ottla node recover-quorum` if two of them are lost");
    return new PlacementReport(
        Stream.concat(
                view.brokers().stream()
                    .filter(name -> topology.draining().contains(topology.hostOf(name))),
                topology.movesInProgress().stream().map(Move::name))
            .distinct()
            .limit(MAX_WAITING)
            .map(name -> describe(view, name, obstacle))
            .toList(),
        List.of());
  }

  private static Waiting describe(DeploymentView view, BrokerName name, Obstacle obstacle) {
    Optional<BrokerName> broker = name.isVoter() ? Optional.empty() : Optional.of(name);
    return new Waiting(
        view.topology().hostOf(name),
        broker.map(_ -> clusterName(view, name.cluster())),
        broker.map(BrokerName::broker),
        obstacle.reason().code(),
        obstacle.detail());
  }

  private static Unused describe(DeploymentView view, Placement.UnusedNode node) {
    return new Unused(
        node.node(),
        node.detail(),
        node.split()
            .map(split ->
                "ottla cluster alter %s --brokers %s"
                    .formatted(clusterName(view, split.cluster()), split.brokers())));
  }

  private static String clusterName(DeploymentView view, UUID cluster) {
    return view.cluster(cluster).orElseThrow().identity().name();
  }
}
