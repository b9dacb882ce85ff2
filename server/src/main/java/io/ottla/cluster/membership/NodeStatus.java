package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * What a node says of itself. Immutable.
 *
 * @param deploymentId its deployment; {@link NodeFile#NONE} if it belongs to none yet
 * @param nodes the ids of all nodes of that deployment, in the order of their numbers
 * @param replaced the nodes that took the place of lost ones, by number
 * @param starts the node's own starts, and those that it has seen
 * @param join the peer addresses with which the node was started, sorted
 * @param peers the peer addresses at which nodes answer this one
 * @param url where clients reach the node
 * @param view how much it knows of what the nodes have agreed on
 * @param growth its part while a server with clusters becomes one of several nodes
 * @param nowMs the node's time, in milliseconds since the epoch
 * @param brokers its brokers, and the groups that they lead
 */
record NodeStatus(
    UUID uuid,
    UUID deploymentId,
    List<UUID> nodes,
    List<Integer> replaced,
    NodeIncarnations starts,
    List<String> join,
    List<String> peers,
    String url,
    QuorumStatus view,
    MigrationStatus growth,
    long nowMs,
    BrokersStatus brokers) {
  NodeStatus {
    Objects.requireNonNull(starts, "starts");
    nodes = List.copyOf(nodes);
    replaced = List.copyOf(replaced);
    join = List.copyOf(join);
    peers = List.copyOf(peers);
  }

  boolean isMember() {
    return !deploymentId.equals(NodeFile.NONE);
  }

  /** Returns whether this node knows that another one has taken the place of {@code node}. */
  boolean knowsReplaced(NodeFile node) {
    return deploymentId.equals(node.deploymentId())
        && replaced.size() > node.replaced().size()
        && !nodes.contains(node.uuid());
  }

  /** The node's number in its deployment, from 1; 0 if it belongs to none. */
  int id() {
    return nodes.indexOf(uuid) + 1;
  }
}
