package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * Status that a node reports to its peers: identity, known members and hosted brokers. Immutable.
 *
 * @param deploymentId the node's deployment, or {@link NodeFile#ZERO_UUID} if it has not joined one
 *     yet
 * @param nodes UUIDs of all nodes of that deployment, ordered by node id
 * @param replaced ids of the nodes that have been replaced
 * @param incarnations the node's own incarnations, and those that it has observed. Each process
 *     start is a new incarnation.
 * @param joinAddresses the peer addresses that the node was started with, sorted
 * @param reachablePeers the peer addresses that currently respond to the node
 * @param reachableNodes the ids of the members that currently respond to the node, sorted
 * @param url the URL advertised to clients
 * @param requiresAuthentication whether the node's clients must authenticate
 * @param safeMode whether the node has suspended its tasks that read events
 * @param quorum the node's role in the controller quorum, and how current its view is
 * @param migration the node's progress in a migration from one server to three nodes
 * @param brokers the node's brokers, and the groups that they are leaders of
 */
record NodeStatus(
    UUID uuid,
    UUID deploymentId,
    List<UUID> nodes,
    List<Integer> replaced,
    NodeIncarnations incarnations,
    List<String> joinAddresses,
    List<String> reachablePeers,
    List<Integer> reachableNodes,
    String url,
    boolean requiresAuthentication,
    boolean safeMode,
    Build build,
    QuorumStatus quorum,
    MigrationStatus migration,
    BrokersStatus brokers) {
  NodeStatus {
    Objects.requireNonNull(incarnations, "incarnations");
    nodes = List.copyOf(nodes);
    replaced = List.copyOf(replaced);
    joinAddresses = List.copyOf(joinAddresses);
    reachablePeers = List.copyOf(reachablePeers);
    reachableNodes = List.copyOf(reachableNodes);
  }

  /** Returns a copy with the given brokers. */
  NodeStatus withBrokers(BrokersStatus newBrokers) {
    return copy(incarnations, newBrokers);
  }

  /**
   * Returns a copy without the values that change all the time: the counters of the incarnations,
   * sizes and free space. Only for comparison with another such copy.
   */
  NodeStatus withoutMeasurements() {
    return copy(
        incarnations.stale() ? incarnations : incarnations.withoutHeartbeats(),
        brokers.withoutMeasurements());
  }

  private NodeStatus copy(NodeIncarnations newIncarnations, BrokersStatus newBrokers) {
    return new NodeStatus(
        uuid,
        deploymentId,
        nodes,
        replaced,
        newIncarnations,
        joinAddresses,
        reachablePeers,
        reachableNodes,
        url,
        requiresAuthentication,
        safeMode,
        build,
        quorum,
        migration,
        newBrokers);
  }

  boolean isMember() {
    return !deploymentId.equals(NodeFile.ZERO_UUID);
  }

  /** Returns whether this status shows that {@code node} has been replaced by another node. */
  boolean reportsReplaced(NodeFile node) {
    return deploymentId.equals(node.deploymentId())
        && replaced.size() > node.replaced().size()
        && !nodes.contains(node.uuid());
  }

  /** Returns the node's id in its deployment, starting at 1, or 0 if it is not a member. */
  int id() {
    return nodes.indexOf(uuid) + 1;
  }
}
