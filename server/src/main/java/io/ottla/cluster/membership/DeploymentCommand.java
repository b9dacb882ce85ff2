package io.ottla.cluster.membership;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.cluster.placement.TopologyCommand.SettleCluster;
import io.ottla.state.metadata.ClusterIdentity;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * A change of what the nodes agree on. Each may be applied twice with the same effect as once.
 * Immutable.
 *
 * @param id the cluster that is meant, the node that takes another one's place, or the digest of
 *     the tokens that are replaced
 * @param identity the cluster to create, or the cluster after a split. A new one's number counts
 *     only if it is still free
 * @param node the number of the node that is meant; 0 if none is
 * @param tokens the new content of the file of tokens
 * @param kafkaPort the choice of ports for Kafka's clients, as {@link KafkaPorts} has it
 * @param change the change of the topology, such as the homes of a new cluster
 */
record DeploymentCommand(
    @JsonProperty("kind") CommandKind kind,
    @JsonProperty("id") UUID id,
    @JsonProperty("identity") Optional<ClusterIdentity> identity,
    @JsonProperty("node") int node,
    @JsonProperty("tokens") Optional<String> tokens,
    @JsonProperty("kafka_port") OptionalInt kafkaPort,
    @JsonProperty("change") @JsonInclude(JsonInclude.Include.NON_ABSENT)
        Optional<TopologyCommand> change) {
  /** The kinds of commands. */
  enum CommandKind {
    /** Adds a cluster. It gets a number that no cluster ever had. */
    @JsonProperty("CREATE")
    CREATE,
    /** Removes a cluster. */
    @JsonProperty("DELETE")
    DELETE,
    /** Notes that a node has made its broker of a cluster. */
    @JsonProperty("MADE")
    MADE,
    /** Gives the place of a lost node to another one. */
    @JsonProperty("REPLACE")
    REPLACE,
    /** Has the brokers of a cluster listen on other ports for Kafka's clients. */
    @JsonProperty("LISTEN")
    LISTEN,
    /** Replaces the tokens, if they are still those that the sender knew. */
    @JsonProperty("TOKENS")
    TOKENS,
    /** Changes the topology. */
    @JsonProperty("PLACE")
    PLACE,
    /** Gives a cluster more brokers, and begins the split of its cells. */
    @JsonProperty("SPLIT")
    SPLIT
  }

  private static DeploymentCommand of(CommandKind kind, UUID id, int node) {
    return new DeploymentCommand(
        kind, id, Optional.empty(), node, Optional.empty(), OptionalInt.empty(), Optional.empty());
  }

  static DeploymentCommand create(ClusterIdentity identity, int kafkaPort, List<Integer> nodes) {
    boolean isUsual =
        nodes.equals(identity.brokers().stream().map(ClusterIdentity.BrokerIdentity::id).toList());
    return new DeploymentCommand(
        CommandKind.CREATE,
        identity.clusterId(),
        Optional.of(identity),
        0,
        Optional.empty(),
        OptionalInt.of(kafkaPort),
        isUsual ? Optional.empty() : Optional.of(new SettleCluster(identity.clusterId(), nodes)));
  }

  static DeploymentCommand place(TopologyCommand change) {
    return new DeploymentCommand(
        CommandKind.PLACE,
        NodeFile.NONE,
        Optional.empty(),
        0,
        Optional.empty(),
        OptionalInt.empty(),
        Optional.of(change));
  }

  static DeploymentCommand split(ClusterIdentity larger, TopologyCommand.BeginSplit begin) {
    return new DeploymentCommand(
        CommandKind.SPLIT,
        larger.clusterId(),
        Optional.of(larger),
        0,
        Optional.empty(),
        OptionalInt.empty(),
        Optional.of(begin));
  }

  static DeploymentCommand listenOn(UUID id, int kafkaPort) {
    return new DeploymentCommand(
        CommandKind.LISTEN,
        id,
        Optional.empty(),
        0,
        Optional.empty(),
        OptionalInt.of(kafkaPort),
        Optional.empty());
  }

  static DeploymentCommand delete(UUID id) {
    return of(CommandKind.DELETE, id, 0);
  }

  static DeploymentCommand made(UUID id, int node) {
    return of(CommandKind.MADE, id, node);
  }

  static DeploymentCommand replace(int node, UUID by) {
    return of(CommandKind.REPLACE, by, node);
  }

  static DeploymentCommand tokens(String before, String after) {
    return new DeploymentCommand(
        CommandKind.TOKENS,
        digest(before),
        Optional.empty(),
        0,
        Optional.of(after),
        OptionalInt.empty(),
        Optional.empty());
  }

  /** Tells two contents of the file of tokens apart. */
  static UUID digest(String tokens) {
    return UUID.nameUUIDFromBytes(tokens.getBytes(StandardCharsets.UTF_8));
  }
}
