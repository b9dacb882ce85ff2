package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.reassignment.BootstrapCopy;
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
 * Decides which deployment a new node belongs to. Immutable.
 *
 * <p>Always true: a deployment is founded only when all nodes of the list are there, all are new,
 * and all have the same list. The node with the first address founds it, or the one that has
 * clusters, once the others have copied their brokers ({@link SingleNodeMigration}). It forces its
 * own file before it tells the others, who adopt what it says. So no node founds a deployment
 * alone, and a crash in between ends with all nodes in one deployment.
 */
final class DeploymentBootstrap {
  private final NodeConfig config;
  private final NodeFiles files;
  private final SingleNodeMigration growth;

  DeploymentBootstrap(NodeConfig config, NodeFiles files, SingleNodeMigration growth) {
    this.config = config;
    this.files = files;
    this.growth = growth;
  }

  /**
   * The state of a founding.
   *
   * @param file the node's file, which names its deployment if there is one now
   * @param waitsFor what the node waits for, as a sentence; empty if it belongs to a deployment
   */
  record FoundingStep(NodeFile file, String waitsFor) {}

  /**
   * Takes a step with what the nodes of the list say.
   *
   * @param words the answers by address, that of this node included; an address without an answer
   *     is missing
   * @throws IOException if the nodes contradict each other, so that only a person can decide
   */
  FoundingStep step(NodeFile own, Map<String, NodeStatus> words) throws IOException {
    Set<UUID> deployments = new HashSet<>();
    Optional<NodeStatus> ours = Optional.empty();
    Set<UUID> aware = new HashSet<>();
    for (NodeStatus word : words.values()) {
      if (word.isMember()) {
        deployments.add(word.deploymentId());
        ours = word.nodes().contains(own.uuid()) ? Optional.of(word) : ours;
      }
      if (!word.isMember() || word.nodes().contains(own.uuid())) {
        aware.add(word.uuid());
      }
    }
    if (deployments.size() > 1) {
      throw new IOException("the nodes of join belong to several deployments: " + describe(words));
    }
    if (ours.isPresent()) {
      NodeStatus word = ours.get();
      int id = word.nodes().indexOf(own.uuid()) + 1;
      // The node whose place this one takes may have voted. All others must refuse it by now.
      List<String> unaware = new ArrayList<>();
      for (int other = 1; other <= word.nodes().size(); other++) {
        if (other != id
            && !word.view().removed().contains(other)
            && !aware.contains(word.nodes().get(other - 1))) {
          unaware.add("node " + other);
        }
      }
      return word.replaced().contains(id) && !unaware.isEmpty()
          ? new FoundingStep(
              own, "waiting until this node is known to " + String.join(", ", unaware))
          : member(own.memberOf(word.deploymentId(), word.nodes(), word.replaced()));
    }
    if (!deployments.isEmpty() && growth.word().hasClusters()) {
      throw new IOException(
          "the other nodes are a deployment already, and "
              + config.directory()
              + " holds clusters: start it alone and back them up, or give the node an empty"
              + " directory");
    }
    if (!deployments.isEmpty()) {
      return new FoundingStep(
          own,
          "the deployment does not know this node, whose data directory is new. It is taken in once"
              + " all other nodes answer. If it is to take the place of a lost node N: ./ottla node"
              + " replace N");
    }
    return isListed(own, words)
        ? found(own, words)
        : new FoundingStep(own, "waiting for a deployment at " + String.join(", ", config.join()));
  }

  /** Returns whether the list has this node, under its own address or another one. */
  private boolean isListed(NodeFile own, Map<String, NodeStatus> words) {
    return config.join().contains(config.own())
        || addresses(words, word -> word.uuid().equals(own.uuid())).stream()
            .anyMatch(config.join()::contains);
  }

  private FoundingStep found(NodeFile own, Map<String, NodeStatus> words) throws IOException {
    List<String> withClusters = addresses(words, word -> word.growth().hasClusters());
    if (withClusters.size() > 1) {
      throw new IOException(
          "%s have clusters, and only one node may: back up those of the others, and give them empty"
                  .formatted(String.join(" and ", withClusters))
              + " data directories");
    }
    List<String> missing = new ArrayList<>(config.join());
    missing.removeAll(words.keySet());
    if (!missing.isEmpty()) {
      return new FoundingStep(
          own, "waiting for " + String.join(", ", missing) + ": all nodes found a deployment");
    }
    List<UUID> nodes = new ArrayList<>();
    for (String address : config.join()) {
      NodeStatus word = words.get(address);
      if (!word.join().equals(config.join())) {
        throw new IOException(
            "%s was started with another list of nodes: it has %s, this node %s"
                .formatted(address, word.join(), config.join()));
      }
      nodes.add(word.uuid());
    }
    if (new HashSet<>(nodes).size() < nodes.size()) {
      throw new IOException("two addresses of join are one node: " + describe(words));
    }
    if (growth.word().hasClusters()) {
      return foundWithClusters(own, nodes, words);
    }
    if (!withClusters.isEmpty()) {
      return new FoundingStep(
          own, "waiting for " + withClusters.getFirst() + " to found the deployment");
    }
    List<String> withCopies = addresses(words, word -> word.growth().hasCopy());
    if (!withCopies.isEmpty()) {
      return new FoundingStep(
          own,
          "%s copied clusters of a server that is not there: start that with its data directory, or"
                  .formatted(String.join(" and ", withCopies))
              + " give all nodes empty ones");
    }
    return nodes.indexOf(own.uuid()) == 0
        ? member(own.memberOf(UUID.randomUUID(), nodes, List.of()))
        : new FoundingStep(
            own, "waiting for " + config.join().getFirst() + " to found the deployment");
  }

  /** Founds the deployment once each other node has its brokers. From then on, the copies count. */
  private FoundingStep foundWithClusters(
      NodeFile own, List<UUID> nodes, Map<String, NodeStatus> words) throws IOException {
    UUID deployment = growth.word().founds();
    List<String> copying = new ArrayList<>();
    for (int id = 1; id <= nodes.size(); id++) {
      String address = config.join().get(id - 1);
      MigrationStatus said = words.get(address).growth();
      if (!nodes.get(id - 1).equals(own.uuid())
          && !said.hasCopyFor(new BootstrapCopy.Complete(deployment, id))) {
        copying.add("%s (%d %%)".formatted(address, said.hasCopy() ? 0 : said.percent()));
      }
    }
    return copying.isEmpty()
        ? member(own.memberOf(deployment, nodes, List.of()))
        : new FoundingStep(
            own, "waiting until the others have copied: " + String.join(", ", copying));
  }

  private static List<String> addresses(
      Map<String, NodeStatus> words, Predicate<NodeStatus> which) {
    return words.entrySet().stream()
        .filter(each -> which.test(each.getValue()))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  private FoundingStep member(NodeFile file) throws IOException {
    files.write(file);
    return new FoundingStep(file, "");
  }

  private static String describe(Map<String, NodeStatus> words) {
    List<String> all = new ArrayList<>();
    words.forEach((address, word) -> all.add(address + " in " + word.deploymentId()));
    return String.join(", ", all.stream().sorted().toList());
  }
}
