package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.Placement;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.state.metadata.ClusterIdentity;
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
 * It throws {@link CommandRefusedException} if it was rejected. After any other {@link IOException}
 * its outcome is unknown.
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
   * Returns the home of each broker of a new cluster; empty if the nodes have no room for so many.
   */
  public Optional<List<Integer>> place(int brokers) {
    return members.count() < ClusterLayout.CELL_BROKERS
        ? Optional.of(members.ids())
        : placement.get().ofNewCluster(brokers / ClusterLayout.CELL_BROKERS);
  }

  /**
   * Adds a cluster to the deployment. Waits until the view here shows it, which may be a moment
   * later if another node leads by now.
   *
   * @param kafkaPort the choice of ports for Kafka's clients
   * @param nodes the home of each broker
   * @return the cluster with its number
   * @throws IOException if it was not added, as far as is known; the message says why
   */
  public ClusterIdentity create(ClusterIdentity wanted, int kafkaPort, List<Integer> nodes)
      throws IOException, InterruptedException {
    return quorum
        .submit(DeploymentCommand.create(wanted, kafkaPort, nodes))
        .identity()
        .orElseThrow();
  }

  /** Has all nodes take another choice of ports for Kafka's clients. */
  public void listenOn(UUID clusterId, int kafkaPort) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.listenOn(clusterId, kafkaPort));
  }

  /** Removes a cluster from the deployment. Each node then removes its part of it. */
  public void delete(UUID clusterId) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.delete(clusterId));
  }

  /** Notes that this node has made its broker of a cluster. */
  public void made(UUID clusterId) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.made(clusterId, members.id()));
  }

  /**
   * Begins to split the cells of a cluster, which has this identity from then on.
   *
   * @throws CommandRefusedException if that is not possible now
   */
  public void split(ClusterIdentity larger) throws IOException, InterruptedException {
    var begin =
        new TopologyCommand.BeginSplit(
            larger.clusterId(), larger.parentCount(), larger.dataGroupCount());
    Optional<String> objection = placement.get().objection(begin);
    if (objection.isPresent()) {
      throw new CommandRefusedException(objection.get());
    }
    requireLevel(FeatureLevel.SPLITS);
    quorum.submit(DeploymentCommand.split(larger, begin));
  }

  /** Changes the topology. Then this node's view has the change. */
  public void change(TopologyCommand change) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.place(change));
  }

  /**
   * Gives the place of a lost node to the one that waits to join.
   *
   * @throws IOException if there is not exactly one such node, or if the nodes cannot agree
   */
  public void replace(int node) throws IOException, InterruptedException {
    List<NodeStatus> waiting = members.waitingToJoin();
    if (waiting.size() != 1) {
      throw new CommandRefusedException(
          "one new node must wait to take the place of node %d, and %d do: start it with --peer and"
                  .formatted(node, waiting.size())
              + " --join, and an empty data directory");
    }
    quorum.submit(DeploymentCommand.replace(node, waiting.getFirst().uuid()));
  }

  /**
   * Makes sure that all nodes may write the formats of a {@link FeatureLevel}. Older builds cannot
   * come back after this.
   *
   * @throws CommandRefusedException if a node does not say that it reads them
   */
  public void requireLevel(int level) throws IOException, InterruptedException {
    if (quorum.view().topology().formatLevel() < level) {
      Map<Integer, NodeStatus> words = members.words();
      List<Integer> older =
          members.ids().stream()
              .filter(node -> !words.containsKey(node) || words.get(node).view().reads() < level)
              .toList();
      if (!older.isEmpty()) {
        throw new CommandRefusedException(
            "all nodes must run a build that reads format level %d: start or upgrade the nodes %s"
                .formatted(level, older));
      }
      change(new TopologyCommand.RaiseLevel(level));
    }
  }

  /**
   * Replaces the content of the file of tokens on all nodes. Then this node's view has it.
   *
   * @param before the content that this node knew
   * @throws CommandRefusedException if another node has changed them meanwhile
   */
  public void shareTokens(String before, String after) throws IOException, InterruptedException {
    quorum.submit(DeploymentCommand.tokens(before, after));
  }
}
