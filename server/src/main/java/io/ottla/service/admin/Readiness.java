package io.ottla.service.admin;

import io.ottla.cluster.membership.DeploymentView.ClusterEntry;
import io.ottla.cluster.membership.Membership;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.runtime.Broker;
import io.ottla.cluster.runtime.BrokerState;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.OfflineCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Readiness checks: every cluster must be online with its Kafka ports open, and each of its groups
 * must have a leader that accepts appends. Thread-safe.
 */
public final class Readiness {
  private static final String REMOVED = "this node was removed from the deployment: stop it";

  private final Deployment deployment;

  public Readiness(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Blocks until the preferred broker of each group is its leader, or the timeout expires. Before
   * that, a ready group may briefly be without a leader during the leadership transfer.
   */
  public void awaitPreferredLeaders(Duration timeout) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    for (Cluster cluster : deployment.onlineClusters()) {
      cluster.awaitPreferredLeaders(Duration.ofNanos(deadlineNanos - System.nanoTime()));
    }
  }

  /**
   * Returns the reasons why the server is not ready, or an empty list if it is ready.
   *
   * <p>A controller or standalone server reports each damaged cluster and each group that cannot
   * append. Any other node is ready once a controller is known and its own replicas are in sync, at
   * which point it is safe to stop another node.
   */
  public List<String> reasonsNotReady() {
    Optional<Nodes> nodes = deployment.nodes();
    if (nodes.filter(local -> local.members().isStale()).isPresent()) {
      return List.of(Membership.STALE_NODE_MESSAGE);
    }
    if (nodes.filter(local -> local.members().isRemoved()).isPresent()) {
      return List.of(REMOVED);
    }
    if (nodes.isPresent() && !nodes.get().quorum().isController()) {
      return nodes.get().quorum().controllerId().isPresent()
          ? reasonsNotInSync(nodes.get())
          : List.of("no controller is known to this node");
    }
    List<String> reasons = damagedClusterReasons();
    for (Cluster cluster : deployment.onlineClusters()) {
      reasons.addAll(cluster.reasonsNotReady());
      reasonPortsNotOpen(cluster).ifPresent(reasons::add);
    }
    return reasons;
  }

  /**
   * Returns a warning for each cluster that currently rejects events because its disks are full.
   */
  public List<String> warnings() {
    return deployment.onlineClusters().stream()
        .flatMap(cluster -> cluster.diskFullReason().stream())
        .map(shortage -> "publishing is rejected: " + shortage)
        .toList();
  }

  /**
   * Returns the reasons why this node is not ready: it is no longer a member, a cluster is missing
   * or damaged, or a broker is stopped or catching up. An empty list means that the node is
   * healthy, whether or not there is a controller.
   */
  public List<String> reasonsNodeNotReady() {
    List<String> reasons = damagedClusterReasons();
    if (deployment.nodes().isPresent()) {
      reasons.addAll(reasonsNotInSync(deployment.nodes().get()));
    } else {
      deployment.onlineClusters().forEach(cluster -> reasons.addAll(reasonsNotInSync(cluster)));
    }
    return reasons;
  }

  private List<String> damagedClusterReasons() {
    List<String> reasons = new ArrayList<>();
    for (OfflineCluster cluster : deployment.offlineClusters()) {
      if (cluster.state() == OfflineCluster.OfflineState.DAMAGED) {
        reasons.add(
            "the cluster in log_directory "
                + cluster.logDirectory()
                + " is damaged and offline: "
                + cluster.reason());
      }
    }
    return reasons;
  }

  private List<String> reasonsNotInSync(Nodes nodes) {
    List<String> reasons = new ArrayList<>();
    if (nodes.members().isRemoved()) {
      reasons.add(REMOVED);
    }
    if (nodes.members().isReplaced()) {
      reasons.add("this node was replaced by another node");
    }
    if (nodes.members().isStale()) {
      reasons.add(Membership.STALE_NODE_MESSAGE);
    }
    if (!nodes.quorum().isInSync()) {
      reasons.add("this node has not loaded the list of clusters yet");
    }
    List<Cluster> localClusters = deployment.onlineClusters();
    for (ClusterEntry listed : nodes.quorum().view().clusters()) {
      if (localClusters.stream()
          .noneMatch(cluster -> cluster.id().equals(listed.identity().clusterId()))) {
        reasons.add("cluster " + listed.identity().name() + " is not available on this node yet");
      }
    }
    localClusters.forEach(cluster -> reasons.addAll(reasonsNotInSync(cluster)));
    localClusters.stream()
        .filter(cluster -> !cluster.canResolve(view -> view.identity().isPresent()))
        .forEach(
            cluster ->
                reasons.add(
                    "cluster "
                        + cluster.name()
                        + ": this node has not loaded the topic metadata yet"));
    return reasons;
  }

  private static List<String> reasonsNotInSync(Cluster cluster) {
    List<String> reasons = new ArrayList<>();
    for (Broker broker : cluster.locator().expectedLocalBrokers()) {
      List<Integer> laggingGroups = cluster.locator().laggingGroups(broker);
      if (broker.state() != BrokerState.RUNNING) {
        String detail = broker.failure().map(failure -> ": " + failure.wireReason()).orElse("");
        reasons.add(
            "broker %d of cluster %s is not running%s"
                .formatted(broker.id(), cluster.name(), detail));
      } else if (!laggingGroups.isEmpty()) {
        Optional<String> detail =
            broker.raft().flatMap(raft -> raft.outOfSyncReason(laggingGroups.getFirst()));
        reasons.add(
            "cluster %s: this node is catching up: groups=%s%s"
                .formatted(
                    cluster.name(),
                    laggingGroups,
                    detail.map(text -> " (" + text + ")").orElse("")));
      }
    }
    reasonPortsNotOpen(cluster).ifPresent(reasons::add);
    return reasons;
  }

  private static Optional<String> reasonPortsNotOpen(Cluster cluster) {
    return cluster.locator().ports().isInitialBindPending(cluster.locator().runningLocalBrokers())
        ? Optional.of("cluster " + cluster.name() + ": the Kafka ports are not open yet")
        : Optional.empty();
  }
}
