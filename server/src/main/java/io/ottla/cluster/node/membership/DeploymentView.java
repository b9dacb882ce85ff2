package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.TopicClaims;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * Snapshot of the state that the controller quorum has committed. Immutable.
 *
 * @param appliedIndex index of the last entry that the view includes, or -1 if there is none
 * @param nextClusterNumber number for the next cluster; numbers are never reused
 * @param clusters the clusters, in creation order
 * @param deletedClusterIds ids of all deleted clusters. A node removes a cluster's files only if
 *     the id is listed here, never because the cluster is missing from {@code clusters}
 * @param replacements the replacements of lost nodes, oldest first
 * @param tokens content of the token file that is replicated to all nodes; empty if there is none
 * @param history the recoveries of the quorum that this view descends from
 * @param topicClaims what topic names mean in requests without a cluster name
 * @param restores the latest restores
 */
public record DeploymentView(
    @JsonProperty("applied_index") long appliedIndex,
    @JsonProperty("next_cluster_number") int nextClusterNumber,
    @JsonProperty("clusters") List<ClusterEntry> clusters,
    @JsonProperty("deleted_cluster_ids") List<UUID> deletedClusterIds,
    @JsonProperty("replacements") List<Replacement> replacements,
    @JsonProperty("tokens") String tokens,
    @JsonProperty("topology") Topology topology,
    @JsonProperty("history") QuorumHistory history,
    @JsonProperty("topic_claims") TopicClaims topicClaims,
    @JsonProperty("restores") RestoreLog restores) {
  /** The view before the first entry is applied. */
  public static final DeploymentView EMPTY =
      new DeploymentView(
          -1,
          0,
          List.of(),
          List.of(),
          List.of(),
          "",
          Topology.INITIAL,
          QuorumHistory.INITIAL,
          TopicClaims.NONE,
          RestoreLog.EMPTY);

  /** Records that the node with id {@code newNodeId} has taken over the number of a lost node. */
  public record Replacement(
      @JsonProperty("node") int node, @JsonProperty("new_node_id") UUID newNodeId) {}

  public DeploymentView {
    clusters = List.copyOf(clusters);
    deletedClusterIds = List.copyOf(deletedClusterIds);
    replacements = List.copyOf(replacements);
  }

  /**
   * A cluster that is registered with the controller quorum.
   *
   * @param provisionedOn the nodes that have created their broker directories. If a directory is
   *     later missing on such a node, the broker has lost its data
   * @param kafkaPort the Kafka port setting, as defined by {@link KafkaPorts}; empty if none is
   *     committed, in which case each node keeps its local setting
   */
  public record ClusterEntry(
      @JsonProperty("identity") ClusterIdentity identity,
      @JsonProperty("provisioned_on") List<Integer> provisionedOn,
      @JsonProperty("kafka_port") OptionalInt kafkaPort) {
    public ClusterEntry {
      provisionedOn = List.copyOf(provisionedOn);
    }
  }

  /** Returns the three voters of the controller quorum, followed by the brokers of all clusters. */
  public List<BrokerName> brokers() {
    List<BrokerName> names = new ArrayList<>();
    ClusterLayout.cellMembers(1)
        .forEach(voter -> names.add(new BrokerName(BrokerName.VOTERS, voter)));
    for (ClusterEntry entry : clusters) {
      entry
          .identity()
          .brokers()
          .forEach(broker -> names.add(new BrokerName(entry.identity().clusterId(), broker.id())));
    }
    return names;
  }

  DeploymentView withTopology(Topology newTopology) {
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        clusters,
        deletedClusterIds,
        replacements,
        tokens,
        newTopology,
        history,
        topicClaims,
        restores);
  }

  /** Returns the cluster with this id. */
  public Optional<ClusterEntry> cluster(UUID id) {
    return clusters.stream().filter(entry -> entry.identity().clusterId().equals(id)).findFirst();
  }

  /**
   * Returns the node file, updated with the added and replaced nodes of this view. The file is
   * returned unchanged if an older view is being replayed, or if its own node has been replaced.
   */
  NodeFile updateNodeFile(NodeFile file) {
    List<UUID> nodes = new ArrayList<>(file.nodes());
    nodes.addAll(topology.joined().tailMap(nodes.size() + 1).values());
    if (replacements.size() <= file.replaced().size() && nodes.size() == file.nodes().size()) {
      return file;
    }
    replacements.forEach(replacement -> nodes.set(replacement.node() - 1, replacement.newNodeId()));
    List<Integer> replaced = replacements.stream().map(Replacement::node).toList();
    return nodes.contains(file.uuid()) ? file.memberOf(file.deploymentId(), nodes, replaced) : file;
  }

  /** Returns this view as the result of applying the entry at {@code index} to {@code previous}. */
  DeploymentView committedAfter(DeploymentView previous, long index) {
    return hasSameLayout(previous)
        ? withAppliedIndex(index)
        : withAppliedIndex(index).withHistory(new QuorumHistory(history.epochs(), index));
  }

  /**
   * Returns whether both views agree on everything that decides which broker directories exist, may
   * take part in Raft, and can be read. Tokens, ports, drains and voters may differ.
   */
  boolean hasSameLayout(DeploymentView other) {
    return layout().equals(other.layout());
  }

  private List<Object> layout() {
    return List.of(
        clusters.stream().map(ClusterEntry::identity).toList(),
        replacements,
        topology.joined(),
        topology.removed(),
        brokers().stream().filter(name -> !name.isVoter()).map(topology::assignment).toList(),
        topology.reassignments().stream().filter(Reassignment::isHandingOver).toList(),
        topology.rebuilds(),
        topology.splits(),
        topology.recoveries(),
        topology.featureLevel());
  }

  DeploymentView withHistory(QuorumHistory newHistory) {
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        clusters,
        deletedClusterIds,
        replacements,
        tokens,
        topology,
        newHistory,
        topicClaims,
        restores);
  }

  DeploymentView withAppliedIndex(long index) {
    return new DeploymentView(
        index,
        nextClusterNumber,
        clusters,
        deletedClusterIds,
        replacements,
        tokens,
        topology,
        history,
        topicClaims,
        restores);
  }

  DeploymentView withCluster(ClusterIdentity identity, OptionalInt kafkaPort) {
    List<ClusterEntry> updated = new ArrayList<>(clusters);
    updated.add(new ClusterEntry(identity, List.of(), kafkaPort));
    return new DeploymentView(
        appliedIndex,
        Math.max(nextClusterNumber, identity.number() + 1),
        updated,
        deletedClusterIds,
        replacements,
        tokens,
        topology,
        history,
        topicClaims,
        restores);
  }

  DeploymentView withoutCluster(UUID id) {
    List<UUID> deletedIds = new ArrayList<>(deletedClusterIds);
    deletedIds.add(id);
    List<ClusterEntry> remaining =
        clusters.stream().filter(entry -> !entry.identity().clusterId().equals(id)).toList();
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        remaining,
        deletedIds,
        replacements,
        tokens,
        topology.withoutCluster(id),
        history,
        topicClaims,
        restores);
  }

  DeploymentView withProvisionedNode(UUID id, int node) {
    return updateCluster(
        id,
        entry -> {
          Set<Integer> nodes = new LinkedHashSet<>(entry.provisionedOn());
          nodes.add(node);
          return new ClusterEntry(entry.identity(), List.copyOf(nodes), entry.kafkaPort());
        });
  }

  DeploymentView withSplitCluster(ClusterIdentity newIdentity) {
    return updateCluster(
        newIdentity.clusterId(),
        entry -> new ClusterEntry(newIdentity, entry.provisionedOn(), entry.kafkaPort()));
  }

  DeploymentView withKafkaPort(UUID id, OptionalInt kafkaPort) {
    return updateCluster(
        id, entry -> new ClusterEntry(entry.identity(), entry.provisionedOn(), kafkaPort));
  }

  private DeploymentView updateCluster(UUID id, UnaryOperator<ClusterEntry> change) {
    List<ClusterEntry> updated =
        clusters.stream()
            .map(entry -> entry.identity().clusterId().equals(id) ? change.apply(entry) : entry)
            .toList();
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        updated,
        deletedClusterIds,
        replacements,
        tokens,
        topology,
        history,
        topicClaims,
        restores);
  }

  DeploymentView withTokens(String newTokens) {
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        clusters,
        deletedClusterIds,
        replacements,
        newTokens,
        topology,
        history,
        topicClaims,
        restores);
  }

  DeploymentView withClaim(TopicClaims.Claim claim) {
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        clusters,
        deletedClusterIds,
        replacements,
        tokens,
        topology,
        history,
        topicClaims.with(claim),
        restores);
  }

  DeploymentView withRestore(RestoreRecord record) {
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        clusters,
        deletedClusterIds,
        replacements,
        tokens,
        topology,
        history,
        topicClaims,
        restores.with(record));
  }

  DeploymentView withReplacement(int node, UUID newNodeId) {
    List<Replacement> updated = new ArrayList<>(replacements);
    updated.add(new Replacement(node, newNodeId));
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        clusters,
        deletedClusterIds,
        updated,
        tokens,
        topology.withReplacedNode(node),
        history,
        topicClaims,
        restores);
  }
}
