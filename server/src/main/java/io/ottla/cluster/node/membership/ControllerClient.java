package io.ottla.cluster.node.membership;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Placement;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Submits commands to the controller, which may be this node or another one. Thread-safe.
 *
 * <p>A command blocks until it is committed and visible in the local {@link ControllerQuorum#view}.
 * It throws {@link CommandRejectedException} if it was rejected. After any other {@link
 * IOException} its outcome is unknown.
 */
public final class ControllerClient {
  private final ControllerQuorum quorum;
  private final Membership members;
  private final Supplier<Placement> placement;

  ControllerClient(ControllerQuorum quorum, Membership members, Supplier<Placement> placement) {
    this.quorum = quorum;
    this.members = members;
    this.placement = placement;
  }

  /**
   * Chooses a node for each broker of a new cluster. Returns empty if the nodes lack the capacity.
   */
  public Optional<List<Integer>> placeNewCluster(int brokerCount) {
    return placement.get().placeNewCluster(brokerCount / ClusterLayout.CELL_BROKERS);
  }

  /** Implements {@link Placement#placeLostBroker} with this node's knowledge of the others. */
  public Optional<Integer> placeLostBroker(BrokerName name, List<Integer> chosen) {
    return placement.get().placeLostBroker(name, chosen);
  }

  /**
   * Adds a cluster to the deployment, and blocks until the local view includes it.
   *
   * @param kafkaPort the Kafka port setting, as defined by {@code KafkaPorts}
   * @param nodes the assigned node of each broker, ordered by broker id
   * @param restore the committed record of the restore that creates it, if any
   * @return the cluster's identity, with its assigned number
   * @throws CommandRejectedException if the cluster was rejected, for example because its name is
   *     in use
   * @throws IOException if the outcome is unknown
   */
  public ClusterIdentity create(
      ClusterIdentity requested,
      int kafkaPort,
      List<Integer> nodes,
      Optional<RestoreRecord> restore)
      throws IOException, InterruptedException {
    initializeFeatureLevel();
    var result = quorum.submit(DeploymentCommand.create(requested, kafkaPort, nodes).with(restore));
    return ((DeploymentState.Created) result).identity();
  }

  /** Stores the status of a restore, and blocks until the local view includes it. */
  public void recordRestore(RestoreRecord record) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.recordRestore(record));
  }

  /** Records a claim to topic names, and blocks until the local view includes it. */
  public void claimTopics(TopicClaims.Claim claim) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.claimTopics(claim));
  }

  /** Changes a cluster's Kafka port setting on all nodes. */
  public void setKafkaPort(UUID clusterId, int kafkaPort) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.setKafkaPort(clusterId, kafkaPort));
  }

  /**
   * Removes a cluster from the deployment. Each node then deletes its local data of that cluster.
   */
  public void delete(UUID clusterId) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.delete(clusterId));
  }

  /**
   * Records in the controller quorum that this node has created its broker directories for a
   * cluster.
   */
  public void markProvisioned(UUID clusterId) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.markProvisioned(clusterId, members.id()));
  }

  /**
   * Starts splitting the cells of a cluster.
   *
   * @param newIdentity the cluster's identity from now on, including the new brokers
   * @throws CommandRejectedException if the cluster cannot be split at this time
   */
  public void split(ClusterIdentity newIdentity) throws IOException, InterruptedException {
    TopologyCommand.BeginSplit begin = beginSplit(newIdentity);
    Optional<String> error = placement.get().validateSplit(begin);
    if (error.isPresent()) {
      throw new CommandRejectedException(error.get());
    }
    quorum.submit(DeploymentCommand.split(newIdentity, begin));
  }

  /**
   * Commits the start of a split that the cluster's metadata group has already applied. A {@link
   * QuorumRecovery} may have discarded the original entry, without which the new brokers never
   * start. Does nothing if the split is committed already.
   *
   * @throws CommandRejectedException while a broker of the cluster is being moved
   */
  public void resumeSplit(ClusterIdentity newIdentity) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.split(newIdentity, beginSplit(newIdentity)));
  }

  private static TopologyCommand.BeginSplit beginSplit(ClusterIdentity newIdentity) {
    return new TopologyCommand.BeginSplit(
        newIdentity.clusterId(), newIdentity.parentCount(), newIdentity.dataGroupCount());
  }

  /** Commits a topology change, and blocks until the local view includes it. */
  public void changeTopology(TopologyCommand command) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.updateTopology(command));
  }

  /**
   * Replaces a lost node with a new node that is waiting to join.
   *
   * @param peerAddress selects the new node; may be empty if only one is waiting
   * @throws IOException if not exactly one node matches, or if the change cannot be committed
   */
  public void replaceNode(int node, Optional<String> peerAddress)
      throws IOException, InterruptedException {
    Map<String, UUID> waiting = members.waitingToJoinByAddress();
    if (waiting.isEmpty()) {
      throw new CommandRejectedException(
          "no new node is waiting to replace node %d: start one with --peer and --join, and an"
                  .formatted(node)
              + " empty data directory");
    }
    List<UUID> candidates =
        waiting.keySet().stream()
            .filter(address -> peerAddress.map(address::equals).orElse(true))
            .map(waiting::get)
            .distinct()
            .toList();
    if (candidates.size() != 1) {
      throw new CommandRejectedException(
          "select the replacement of node %d with --peer: new nodes are waiting at %s"
              .formatted(node, String.join(", ", waiting.keySet())));
    }
    quorum.submit(DeploymentCommand.replaceNode(node, candidates.getFirst()));
  }

  /**
   * Sets the {@link FeatureLevel} of a new deployment to the highest that all nodes support. Does
   * nothing if it is already set, if this node is not the controller, or if a node is unreachable.
   */
  public void initializeFeatureLevel() throws IOException, InterruptedException {
    if (quorum.isController()
        && quorum.isInSync()
        && quorum.view().topology().featureLevel() == FeatureLevel.UNSET) {
      Map<Integer, Build> builds = members.builds();
      if (builds.keySet().containsAll(members.ids())) {
        int level = builds.values().stream().mapToInt(Build::maxFeatureLevel).min().orElseThrow();
        changeTopology(new TopologyCommand.RaiseFeatureLevel(level));
      }
    }
  }

  /**
   * Replaces the content of the token file on all nodes by compare-and-set. Blocks until the local
   * view includes the change.
   *
   * @param expected the content that the change is based on
   * @throws CommandRejectedException if another node has changed the tokens in the meantime
   */
  public void replicateTokens(String expected, String updated)
      throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.updateTokens(expected, updated));
  }
}
