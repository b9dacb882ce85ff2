package io.ottla.cli.node;

import io.ottla.client.wire.Fields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a deployment, and the movement of brokers between them. Immutable.
 *
 * @param nodes the nodes, sorted by id
 * @param reassignments the reassignments in progress
 * @param waiting the brokers and voters that cannot be moved now
 * @param unused the nodes that will have no brokers unless an operator acts
 * @param json the JSON returned by the server
 */
record DeploymentDescription(
    List<NodeDescription> nodes,
    List<BrokerReassignment> reassignments,
    List<WaitingMove> waiting,
    List<UnusedNode> unused,
    String json) {
  static DeploymentDescription of(Fields fields) {
    return new DeploymentDescription(
        fields.require("nodes").objects("nodes", NodeDescription::of),
        fields.objects("moves", BrokerReassignment::of),
        fields.objects("waiting", WaitingMove::of),
        fields.objects("nodes").stream()
            .filter(node -> node.has("unused"))
            .map(UnusedNode::of)
            .toList(),
        fields.json());
  }

  /**
   * A broker, or a voter of the controller quorum, that should leave its node but cannot.
   *
   * @param node the node id
   * @param cluster the cluster name, or null for a voter
   * @param broker the broker id, or null for a voter
   * @param reason a code such as {@code no_disk_space}
   * @param detail the cause and its remedy
   */
  record WaitingMove(
      int node, @Nullable String cluster, @Nullable Integer broker, String reason, String detail) {
    static WaitingMove of(Fields fields) {

      return new WaitingMove(
          fields.integer("node"),
          fields.optionalText("cluster"),
          fields.optionalInteger("broker"),
          fields.text("reason"),
          fields.text("detail"));
    }
  }

  /**
   * A node without brokers.
   *
   * @param node the node id
   * @param detail the cause and its remedy
   * @param command the command that puts the node to work, or null if there is none
   */
  record UnusedNode(int node, String detail, @Nullable String command) {
    static UnusedNode of(Fields node) {
      Fields unused = node.object("unused");
      return new UnusedNode(
          node.integer("id"), unused.text("detail"), unused.optionalText("command"));
    }
  }
}
