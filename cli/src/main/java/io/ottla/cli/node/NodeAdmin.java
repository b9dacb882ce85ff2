package io.ottla.cli.node;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The requests that manage nodes, the controller quorum and the feature level. Thread-safe. */
final class NodeAdmin {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Transport transport;

  NodeAdmin(Transport transport) {
    this.transport = transport;
  }

  /** {@return the feature level, and the versions of the nodes} */
  Features describeFeatures() {
    return Features.of(send(Request.get("feature")));
  }

  /**
   * Raises the feature level. Versions that do not support it can no longer start afterwards.
   *
   * @param level the new level, which all nodes must support
   * @return the new state
   */
  Features upgradeFeatureLevel(int level) {
    return Features.of(send(Request.post("feature", "upgrade").field("level", level)));
  }

  /**
   * Replaces a lost node with a new node that is waiting to join. The new node's brokers are
   * rebuilt from the replicas on other nodes.
   *
   * @param node the id of the lost node
   * @param peer the peer address of the new node; may be null if only one is waiting
   * @return the nodes, sorted by id
   */
  List<NodeDescription> replaceNode(int node, @Nullable String peer) {
    return send(Request.post("node", Integer.toString(node), "replace").field("peer", peer))
        .require("nodes")
        .objects("nodes", NodeDescription::of);
  }

  /**
   * Creates a new controller quorum from the reachable nodes. Administrative changes that reached
   * only the lost nodes are discarded. Fails with {@code recovery_rejected} if the quorum works.
   *
   * @param lost the ids of all unreachable nodes, which must be stopped; may be empty for a dry run
   * @param execute false for a dry run
   * @return what was done, or would be
   */
  QuorumRecoveryReport recoverQuorum(List<Integer> lost, boolean execute) {
    return QuorumRecoveryReport.of(
        send(Request.post("quorum", "recover").field("lost", lost).field("execute", execute)));
  }

  /**
   * Starts to recover the cells that have lost their majority. Events that only their lost brokers
   * had are discarded. Fails with {@code recovery_rejected} if no cell needs or allows that.
   *
   * @param lost the ids of all unreachable nodes, which must be stopped; may be empty for a dry run
   * @param execute false for a dry run
   * @return what was started, or would be
   */
  CellRecoveryReport recoverCells(List<Integer> lost, boolean execute) {
    return CellRecoveryReport.of(
        send(Request.post("cell", "recover").field("lost", lost).field("execute", execute)));
  }

  /** {@return the nodes, the reassignments in progress, and the reasons why others are waiting} */
  DeploymentDescription describeDeployment() {
    return DeploymentDescription.of(send(Request.get("node")));
  }

  /**
   * Starts or cancels the reassignment of all brokers away from a node. Does not wait for
   * completion.
   *
   * @param node the node id
   * @param drain true to drain the node; false to let it host brokers again
   * @return the deployment, including the reasons if the drain has to wait
   */
  DeploymentDescription drainNode(int node, boolean drain) {
    String id = Integer.toString(node);
    return DeploymentDescription.of(
        send(drain ? Request.post("node", id, "drain") : Request.delete("node", id, "drain")));
  }

  /**
   * Drains an unreachable node by rebuilding its brokers from the other replicas.
   *
   * @param node the node id
   * @return the deployment, including the reasons if the drain has to wait
   * @throws OttlaException if the node is reachable
   */
  DeploymentDescription drainLostNode(int node) {
    return DeploymentDescription.of(
        send(Request.post("node", Integer.toString(node), "drain").field("lost", true)));
  }

  /**
   * Permanently removes a drained node.
   *
   * @param node the node id
   * @return the remaining nodes, sorted by id
   */
  List<NodeDescription> removeNode(int node) {
    return send(Request.delete("node", Integer.toString(node)))
        .require("nodes")
        .objects("nodes", NodeDescription::of);
  }

  private Fields send(Request request) {
    return transport.call(request.timeout(TIMEOUT), Fields::of);
  }
}
