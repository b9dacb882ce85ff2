package io.ottla.cluster.membership;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.Topology;
import io.ottla.state.metadata.ClusterIdentity;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * What the nodes of a deployment have agreed on. Immutable.
 *
 * @param appliedIndex the last entry that the view includes; -1 for none
 * @param nextClusterNumber the number of the next cluster; numbers are never reused
 * @param clusters the clusters, in the order of their creation
 * @param deleted the ids of all clusters that were deleted. A node removes a cluster's files only
 *     if the cluster is named here, and never because it is missing elsewhere
 * @param replacements the nodes that took the place of lost ones, in this order
 * @param tokens the content of the file of tokens that all nodes have; empty if none was shared
 * @param changed the topology; empty while it is that of the founding
 */
public record DeploymentView(
    @JsonProperty("applied_index") long appliedIndex,
    @JsonProperty("next_cluster_number") int nextClusterNumber,
    @JsonProperty("clusters") List<Listed> clusters,
    @JsonProperty("deleted") List<UUID> deleted,
    @JsonProperty("replacements") List<Replacement> replacements,
    @JsonProperty("tokens") String tokens,
    @JsonProperty("changed") @JsonInclude(JsonInclude.Include.NON_ABSENT)
        Optional<Topology> changed) {
  /** The view before any entry. */
  public static final DeploymentView EMPTY =
      new DeploymentView(-1, 0, List.of(), List.of(), List.of(), "", Optional.empty());

  /** A node that has taken the place of another one with the same number. */
  public record Replacement(@JsonProperty("node") int node, @JsonProperty("by") UUID by) {}

  public DeploymentView {
    clusters = List.copyOf(clusters);
    deleted = List.copyOf(deleted);
    replacements = List.copyOf(replacements);
  }

  /**
   * A cluster.
   *
   * @param madeOn the nodes that have made their broker. If such a node has no directory for it any
   *     more, the broker has lost its data
   * @param kafkaPort the choice of ports for Kafka's clients, as {@link KafkaPorts} has it; empty
   *     if the nodes have not agreed on one, and each keeps its own
   */
  public record Listed(
      @JsonProperty("identity") ClusterIdentity identity,
      @JsonProperty("made_on") List<Integer> madeOn,
      @JsonProperty("kafka_port") OptionalInt kafkaPort) {
    public Listed {
      madeOn = List.copyOf(madeOn);
    }
  }

  public Topology topology() {
    return changed.orElse(Topology.FOUNDED);
  }

  /** Returns the three votes, and the brokers of all clusters. */
  public List<BrokerName> brokers() {
    List<BrokerName> all = new ArrayList<>();
    ClusterLayout.cell(1).forEach(vote -> all.add(new BrokerName(BrokerName.VOTERS, vote)));
    for (Listed listed : clusters) {
      listed
          .identity()
          .brokers()
          .forEach(broker -> all.add(new BrokerName(listed.identity().clusterId(), broker.id())));
    }
    return all;
  }

  DeploymentView with(Topology next) {
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        clusters,
        deleted,
        replacements,
        tokens,
        Optional.of(next));
  }

  /** Returns the cluster with this id. */
  public Optional<Listed> cluster(UUID id) {
    return clusters.stream().filter(each -> each.identity().clusterId().equals(id)).findFirst();
  }

  /**
   * Returns the file of a node with the new nodes that it does not have yet. The file stays as it
   * is while an older view is replayed, and if the node itself has lost its place.
   */
  NodeFile renewed(NodeFile file) {
    List<UUID> nodes = new ArrayList<>(file.nodes());
    nodes.addAll(topology().joined().tailMap(nodes.size() + 1).values());
    if (replacements.size() <= file.replaced().size() && nodes.size() == file.nodes().size()) {
      return file;
    }
    replacements.forEach(each -> nodes.set(each.node() - 1, each.by()));
    List<Integer> replaced = replacements.stream().map(Replacement::node).toList();
    return nodes.contains(file.uuid()) ? file.memberOf(file.deploymentId(), nodes, replaced) : file;
  }

  DeploymentView at(long index) {
    return new DeploymentView(
        index, nextClusterNumber, clusters, deleted, replacements, tokens, changed);
  }

  DeploymentView with(ClusterIdentity added, OptionalInt kafkaPort) {
    List<Listed> more = new ArrayList<>(clusters);
    more.add(new Listed(added, List.of(), kafkaPort));
    return new DeploymentView(
        appliedIndex,
        Math.max(nextClusterNumber, added.number() + 1),
        more,
        deleted,
        replacements,
        tokens,
        changed);
  }

  DeploymentView without(UUID id) {
    List<UUID> gone = new ArrayList<>(deleted);
    gone.add(id);
    List<Listed> left =
        clusters.stream().filter(each -> !each.identity().clusterId().equals(id)).toList();
    return new DeploymentView(
        appliedIndex,
        nextClusterNumber,
        left,
        gone,
        replacements,
        tokens,
        changed.map(all -> all.without(id)));
  }

  DeploymentView madeOn(UUID id, int node) {
    return withCluster(
        id,
        each -> {
          Set<Integer> nodes = new LinkedHashSet<>(each.madeOn());
          nodes.add(node);
          return new Listed(each.identity(), List.copyOf(nodes), each.kafkaPort());
        });
  }

  DeploymentView splitInto(ClusterIdentity larger) {
    return withCluster(
        larger.clusterId(), each -> new Listed(larger, each.madeOn(), each.kafkaPort()));
  }

  DeploymentView listeningOn(UUID id, OptionalInt kafkaPort) {
    return withCluster(id, each -> new Listed(each.identity(), each.madeOn(), kafkaPort));
  }

  private DeploymentView withCluster(UUID id, UnaryOperator<Listed> change) {
    List<Listed> all =
        clusters.stream()
            .map(each -> each.identity().clusterId().equals(id) ? change.apply(each) : each)
            .toList();
    return new DeploymentView(
        appliedIndex, nextClusterNumber, all, deleted, replacements, tokens, changed);
  }

  DeploymentView withTokens(String next) {
    return new DeploymentView(
        appliedIndex, nextClusterNumber, clusters, deleted, replacements, next, changed);
  }

  DeploymentView replaced(int node, UUID by) {
    List<Replacement> more = new ArrayList<>(replacements);
    more.add(new Replacement(node, by));
    return new DeploymentView(
        appliedIndex, nextClusterNumber, clusters, deleted, more, tokens, changed);
  }
}
