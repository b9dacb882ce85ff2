package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.cluster.node.placement.TopologyCommand.AssignCluster;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.TopicClaims;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * A command replicated by the controller quorum. All commands are idempotent. Immutable.
 *
 * @param id depending on the kind, the cluster id, the UUID of the replacement node, or the digest
 *     of the expected token file
 * @param identity the cluster to create, or its identity after a split; a new cluster keeps the
 *     requested number only if it is still free
 * @param node the id of the affected node, or 0 if not applicable
 * @param tokens the new content of the token file
 * @param kafkaPort the Kafka port setting, as defined by {@link KafkaPorts}
 * @param topologyCommand the topology change, such as the broker assignments of a new cluster
 * @param claim the claim to topic names
 * @param restore the new status of a restore, such as the one that a creation commits
 */
record DeploymentCommand(
    @JsonProperty("kind") CommandKind kind,
    @JsonProperty("id") UUID id,
    @JsonProperty("identity") Optional<ClusterIdentity> identity,
    @JsonProperty("node") int node,
    @JsonProperty("tokens") Optional<String> tokens,
    @JsonProperty("kafka_port") OptionalInt kafkaPort,
    @JsonProperty("topology_command") Optional<TopologyCommand> topologyCommand,
    @JsonProperty("claim") Optional<TopicClaims.Claim> claim,
    @JsonProperty("restore") Optional<RestoreRecord> restore) {
  /** The kinds of commands. */
  enum CommandKind {
    /**
     * Adds a cluster, with a number that has never been used unless the cluster is restored. A
     * rewind removes the cluster that it replaces in the same step.
     */
    @JsonProperty("create")
    CREATE,
    /** Removes a cluster. */
    @JsonProperty("delete")
    DELETE,
    /** Records that a node has created its brokers for a cluster. */
    @JsonProperty("mark_provisioned")
    MARK_PROVISIONED,
    /** Replaces a lost node with a new one. */
    @JsonProperty("replace_node")
    REPLACE_NODE,
    /** Changes a cluster's Kafka listener ports. */
    @JsonProperty("set_kafka_port")
    SET_KAFKA_PORT,
    /** Replaces the token file if it still has the expected digest (compare-and-set). */
    @JsonProperty("update_tokens")
    UPDATE_TOKENS,
    /** Changes the topology. */
    @JsonProperty("update_topology")
    UPDATE_TOPOLOGY,
    /** Adds brokers to a cluster and starts splitting its cells. */
    @JsonProperty("split")
    SPLIT,
    /** Records a cluster's claim to topic names. */
    @JsonProperty("claim_topics")
    CLAIM_TOPICS,
    /** Records that a restore has begun or ended. */
    @JsonProperty("record_restore")
    RECORD_RESTORE
  }

  private static DeploymentCommand of(CommandKind kind, UUID id, int node) {
    return new DeploymentCommand(
        kind,
        id,
        Optional.empty(),
        node,
        Optional.empty(),
        OptionalInt.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  static DeploymentCommand create(ClusterIdentity identity, int kafkaPort, List<Integer> nodes) {
    boolean isDefaultPlacement =
        nodes.equals(identity.brokers().stream().map(ClusterIdentity.BrokerIdentity::id).toList());
    return new DeploymentCommand(
        CommandKind.CREATE,
        identity.clusterId(),
        Optional.of(identity),
        0,
        Optional.empty(),
        OptionalInt.of(kafkaPort),
        isDefaultPlacement
            ? Optional.empty()
            : Optional.of(new AssignCluster(identity.clusterId(), nodes)),
        Optional.empty(),
        Optional.empty());
  }

  static DeploymentCommand updateTopology(TopologyCommand topologyCommand) {
    return new DeploymentCommand(
        CommandKind.UPDATE_TOPOLOGY,
        NodeFile.ZERO_UUID,
        Optional.empty(),
        0,
        Optional.empty(),
        OptionalInt.empty(),
        Optional.of(topologyCommand),
        Optional.empty(),
        Optional.empty());
  }

  static DeploymentCommand split(ClusterIdentity newIdentity, TopologyCommand.BeginSplit begin) {
    return new DeploymentCommand(
        CommandKind.SPLIT,
        newIdentity.clusterId(),
        Optional.of(newIdentity),
        0,
        Optional.empty(),
        OptionalInt.empty(),
        Optional.of(begin),
        Optional.empty(),
        Optional.empty());
  }

  static DeploymentCommand setKafkaPort(UUID id, int kafkaPort) {
    return new DeploymentCommand(
        CommandKind.SET_KAFKA_PORT,
        id,
        Optional.empty(),
        0,
        Optional.empty(),
        OptionalInt.of(kafkaPort),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  static DeploymentCommand claimTopics(TopicClaims.Claim claim) {
    return new DeploymentCommand(
        CommandKind.CLAIM_TOPICS,
        NodeFile.ZERO_UUID,
        Optional.empty(),
        0,
        Optional.empty(),
        OptionalInt.empty(),
        Optional.empty(),
        Optional.of(claim),
        Optional.empty());
  }

  static DeploymentCommand recordRestore(RestoreRecord record) {
    return of(CommandKind.RECORD_RESTORE, NodeFile.ZERO_UUID, 0).with(Optional.of(record));
  }

  /** Returns this command with the status of a restore, which is stored in the same step. */
  DeploymentCommand with(Optional<RestoreRecord> record) {
    return new DeploymentCommand(
        kind, id, identity, node, tokens, kafkaPort, topologyCommand, claim, record);
  }

  static DeploymentCommand delete(UUID id) {
    return of(CommandKind.DELETE, id, 0);
  }

  static DeploymentCommand markProvisioned(UUID id, int node) {
    return of(CommandKind.MARK_PROVISIONED, id, node);
  }

  static DeploymentCommand replaceNode(int node, UUID replacement) {
    return of(CommandKind.REPLACE_NODE, replacement, node);
  }

  static DeploymentCommand updateTokens(String expected, String updated) {
    return new DeploymentCommand(
        CommandKind.UPDATE_TOKENS,
        digest(expected),
        Optional.empty(),
        0,
        Optional.of(updated),
        OptionalInt.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** Returns the digest of the token file's content, used to detect concurrent changes. */
  static UUID digest(String tokens) {
    return UUID.nameUUIDFromBytes(tokens.getBytes(StandardCharsets.UTF_8));
  }
}
