package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.reassignment.BootstrapCopy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Bootstraps a new deployment, or joins a new node to an existing one. Immutable.
 *
 * <p>Invariant: a deployment is created only when all nodes in the join list are reachable, are
 * new, and have the same list. The first node in the list creates it. If a node has existing
 * clusters, that node creates it instead, after the others have copied their brokers ({@link
 * SingleNodeMigration}). The creator fsyncs its {@code node.json} before it reports the deployment,
 * which the other nodes then adopt. An isolated node therefore never creates a deployment, and all
 * nodes end up in the same one even after a crash.
 */
final class DeploymentBootstrap {
  private final NodeConfig config;
  private final NodeFiles files;
  private final SingleNodeMigration migration;

  DeploymentBootstrap(NodeConfig config, NodeFiles files, SingleNodeMigration migration) {
    this.config = config;
    this.files = files;
    this.migration = migration;
  }

  /** The result of one bootstrap attempt. Immutable. */
  sealed interface BootstrapStep {}

  /**
   * The node is a member.
   *
   * @param file the node file as it was written, with the deployment id
   */
  record Joined(NodeFile file) implements BootstrapStep {}

  /**
   * The node is not a member yet.
   *
   * @param reason a message that describes what the node is waiting for
   */
  record Waiting(String reason) implements BootstrapStep {}

  /**
   * Attempts to create or join a deployment, based on the latest node statuses.
   *
   * @param statuses the statuses by address, including this node's and omitting unreachable nodes
   * @throws IOException if the nodes are in conflict and an operator must intervene
   */
  BootstrapStep step(NodeFile nodeFile, Map<String, NodeStatus> statuses) throws IOException {
    Set<UUID> deployments = new HashSet<>();
    Optional<NodeStatus> admittingPeer = Optional.empty();
    Set<UUID> awareNodes = new HashSet<>();
    for (NodeStatus status : statuses.values()) {
      if (status.isMember()) {
        deployments.add(status.deploymentId());
        admittingPeer =
            status.nodes().contains(nodeFile.uuid()) ? Optional.of(status) : admittingPeer;
      }
      if (!status.isMember() || status.nodes().contains(nodeFile.uuid())) {
        awareNodes.add(status.uuid());
      }
    }
    if (deployments.size() > 1) {
      throw new IOException(
          "the nodes in the join list belong to different deployments: " + describe(statuses));
    }
    if (admittingPeer.isPresent()) {
      NodeStatus status = admittingPeer.get();
      int id = status.nodes().indexOf(nodeFile.uuid()) + 1;
      // A node that this one replaces may have voted, so all other nodes must fence it first.
      List<String> unawareNodes = new ArrayList<>();
      for (int other = 1; other <= status.nodes().size(); other++) {
        if (other != id
            && !status.quorum().removedNodes().contains(other)
            && !awareNodes.contains(status.nodes().get(other - 1))) {
          unawareNodes.add("node " + other);
        }
      }
      return status.replaced().contains(id) && !unawareNodes.isEmpty()
          ? new Waiting(
              "waiting for "
                  + String.join(", ", unawareNodes)
                  + " to recognize this node as a replacement. If a node is lost too, replace it,"
                  + " or drain and remove it")
          : persistMembership(
              nodeFile.memberOf(status.deploymentId(), status.nodes(), status.replaced()));
    }
    if (!deployments.isEmpty() && migration.status().hasClusters()) {
      throw new IOException(
          "the other nodes already form a deployment, but "
              + config.primaryDirectory()
              + " contains clusters: start this server standalone and back them up, or use an"
              + " empty data directory");
    }
    if (!deployments.isEmpty()) {
      return new Waiting(
          "this node has a new data directory and is not a member of the deployment yet. It"
              + " joins once all other nodes respond. To replace a lost node N instead, run:"
              + " ./ottla node replace N");
    }
    return isInJoinList(nodeFile, statuses)
        ? bootstrap(nodeFile, statuses)
        : new Waiting("waiting for a deployment at " + String.join(", ", config.joinAddresses()));
  }

  /** Returns whether the join list contains this node, under its configured address or an alias. */
  private boolean isInJoinList(NodeFile nodeFile, Map<String, NodeStatus> statuses) {
    return config.joinAddresses().contains(config.peerAddress())
        || addresses(statuses, status -> status.uuid().equals(nodeFile.uuid())).stream()
            .anyMatch(config.joinAddresses()::contains);
  }

  private BootstrapStep bootstrap(NodeFile nodeFile, Map<String, NodeStatus> statuses)
      throws IOException {
    List<String> withClusters = addresses(statuses, status -> status.migration().hasClusters());
    if (withClusters.size() > 1) {
      throw new IOException(
          ("%s have clusters, but only one node may: back up the other nodes' clusters, and"
                      + " restart those nodes with empty")
                  .formatted(String.join(" and ", withClusters))
              + " data directories");
    }
    List<String> missing = new ArrayList<>(config.joinAddresses());
    missing.removeAll(statuses.keySet());
    if (!missing.isEmpty()) {
      return new Waiting(
          "waiting for "
              + String.join(", ", missing)
              + ": all nodes are required to bootstrap a deployment");
    }
    List<UUID> nodes = new ArrayList<>();
    for (String address : config.joinAddresses()) {
      NodeStatus status = statuses.get(address);
      if (!status.joinAddresses().equals(config.joinAddresses())) {
        throw new IOException(
            "%s was started with a different join list: it has %s, but this node has %s"
                .formatted(address, status.joinAddresses(), config.joinAddresses()));
      }
      nodes.add(status.uuid());
    }
    if (new HashSet<>(nodes).size() < nodes.size()) {
      throw new IOException(
          "two addresses in the join list refer to the same node: " + describe(statuses));
    }
    if (nodes.size() < ClusterLayout.CELL_BROKERS) {
      throw new IOException(
          "a new deployment needs at least three nodes in --join, because fewer cannot survive a"
              + " failure. To start with one server, omit --peer and --join; it can be migrated to"
              + " three nodes later");
    }
    if (migration.status().hasClusters()) {
      return bootstrapWithClusters(nodeFile, nodes, statuses);
    }
    if (!withClusters.isEmpty()) {
      return new Waiting("waiting for " + withClusters.getFirst() + " to bootstrap the deployment");
    }
    List<String> withCopies = addresses(statuses, status -> status.migration().hasCopy());
    if (!withCopies.isEmpty()) {
      return new Waiting(
          ("%s copied clusters from a server that is now missing: start that server with its data"
                      + " directory, or")
                  .formatted(String.join(" and ", withCopies))
              + " start all nodes with empty data directories");
    }
    return nodes.indexOf(nodeFile.uuid()) == 0
        ? persistMembership(nodeFile.memberOf(UUID.randomUUID(), nodes, List.of()))
        : new Waiting(
            "waiting for " + config.joinAddresses().getFirst() + " to bootstrap the deployment");
  }

  /**
   * Creates the deployment once all other nodes have copied their brokers. From then on, the copies
   * are authoritative.
   */
  private BootstrapStep bootstrapWithClusters(
      NodeFile nodeFile, List<UUID> nodes, Map<String, NodeStatus> statuses) throws IOException {
    UUID deployment = migration.status().proposedDeploymentId();
    List<String> copying = new ArrayList<>();
    for (int id = 1; id <= nodes.size(); id++) {
      String address = config.joinAddresses().get(id - 1);
      MigrationStatus status = statuses.get(address).migration();
      if (!nodes.get(id - 1).equals(nodeFile.uuid())
          && !status.hasCopyFor(new BootstrapCopy.CopyId(deployment, id))) {
        copying.add(
            "%s (%d %%)".formatted(address, status.hasCopy() ? 0 : status.progressPercent()));
      }
    }
    return copying.isEmpty()
        ? persistMembership(nodeFile.memberOf(deployment, nodes, List.of()))
        : new Waiting(
            "waiting for the other nodes to finish copying: " + String.join(", ", copying));
  }

  private static List<String> addresses(
      Map<String, NodeStatus> statuses, Predicate<NodeStatus> filter) {
    return statuses.entrySet().stream()
        .filter(entry -> filter.test(entry.getValue()))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  private BootstrapStep persistMembership(NodeFile file) throws IOException {
    files.write(file);
    return new Joined(file);
  }

  private static String describe(Map<String, NodeStatus> statuses) {
    List<String> descriptions = new ArrayList<>();
    statuses.forEach(
        (address, status) -> descriptions.add(address + " in " + status.deploymentId()));
    return String.join(", ", descriptions.stream().sorted().toList());
  }
}
