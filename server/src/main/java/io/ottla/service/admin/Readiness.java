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
 * Checks that every cluster is served, also to Kafka's clients, and that each of its groups has a
 * leader that appends. Thread-safe.
 */
public final class Readiness {
  private static final String REMOVED = "this node was removed: stop it";

  private final Deployment deployment;

  public Readiness(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Waits until each group is led by its preferred broker, for at most {@code limit}. A group that
   * is ready earlier may briefly lose its leader when its leadership moves to that broker.
   */
  public void awaitSpreadLeaders(Duration limit) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    for (Cluster cluster : deployment.onlineClusters()) {
      cluster.awaitPreferredLeaders(Duration.ofNanos(deadlineNanos - System.nanoTime()));
    }
  }

  /**
   * Returns one sentence for each damaged cluster and each group that cannot append. An empty list
   * means ready. A node that does not lead is ready if it knows the leading one, and if it has all
   * data. Then another node may be stopped.
   */
  public List<String> reasonsNotReady() {
    Optional<Nodes> nodes = deployment.nodes();
    if (nodes.filter(local -> local.members().isStale()).isPresent()) {
      return List.of(Membership.STALE_NODE_MESSAGE);
    }
    if (nodes.filter(local -> local.members().isRemoved()).isPresent()) {
      return List.of(REMOVED);
    }
    if (nodes.isPresent() && !nodes.get().quorum().isLeading()) {
      return nodes.get().quorum().controllerId().isPresent()
          ? reasonsNotWhole(nodes.get())
          : List.of("no node leads the deployment, as far as this one knows");
    }
    List<String> reasons = damaged();
    for (Cluster cluster : deployment.onlineClusters()) {
      reasons.addAll(cluster.reasonsNotReady());
      reasonOfPorts(cluster).ifPresent(reasons::add);
    }
    return reasons;
  }

  /** Returns one sentence for each cluster that takes no events now, as its disks are full. */
  public List<String> warnings() {
    return deployment.onlineClusters().stream()
        .flatMap(cluster -> cluster.shortage().stream())
        .map(shortage -> "publishing is refused: " + shortage)
        .toList();
  }

  /**
   * Returns one sentence for each thing that this node lacks: its place in the deployment, a
   * cluster, a broker that runs, or data. An empty list means that the node is fine, whether or not
   * the deployment has a leader.
   */
  public List<String> reasonsNodeNotReady() {
    List<String> reasons = damaged();
    if (deployment.nodes().isPresent()) {
      reasons.addAll(reasonsNotWhole(deployment.nodes().get()));
    } else {
      deployment.onlineClusters().forEach(cluster -> reasons.addAll(reasonsNotWhole(cluster)));
    }
    return reasons;
  }

  private List<String> damaged() {
    List<String> reasons = new ArrayList<>();
    for (OfflineCluster cluster : deployment.offlineClusters()) {
      if (cluster.state() == OfflineCluster.OfflineState.DAMAGED) {
        reasons.add(
            "the cluster in log_directory "
                + cluster.logDirectory()
                + " is damaged and not served: "
                + cluster.reason());
      }
    }
    return reasons;
  }

  private List<String> reasonsNotWhole(Nodes nodes) {
    List<String> reasons = new ArrayList<>();
    if (nodes.members().isRemoved()) {
      reasons.add(REMOVED);
    }
    if (nodes.members().isReplaced()) {
      reasons.add("another node has taken this one's place");
    }
    if (nodes.members().isStale()) {
      reasons.add(Membership.STALE_NODE_MESSAGE);
    }
    if (!nodes.quorum().isInSync()) {
      reasons.add("this node does not know yet which clusters there are");
    }
    List<Cluster> here = deployment.onlineClusters();
    for (ClusterEntry listed : nodes.quorum().view().clusters()) {
      if (here.stream().noneMatch(c -> c.id().equals(listed.identity().clusterId()))) {
        reasons.add("cluster " + listed.identity().name() + " is not on this node yet");
      }
    }
    here.forEach(cluster -> reasons.addAll(reasonsNotWhole(cluster)));
    here.stream()
        .filter(cluster -> !cluster.canResolve(view -> view.identity().isPresent()))
        .forEach(
            cluster ->
                reasons.add(
                    "cluster " + cluster.name() + ": this node does not know its topics yet"));
    return reasons;
  }

  private static List<String> reasonsNotWhole(Cluster cluster) {
    List<String> reasons = new ArrayList<>();
    for (Broker broker : cluster.locator().expectedLocalBrokers()) {
      List<Integer> groups = cluster.locator().laggingGroups(broker);
      if (broker.state() != BrokerState.RUNNING) {
        String why = broker.failure().map(failure -> ": " + failure.wireReason()).orElse("");
        reasons.add(
            "broker %d of cluster %s does not run%s".formatted(broker.id(), cluster.name(), why));
      } else if (!groups.isEmpty()) {
        Optional<String> why =
            broker.raft().flatMap(raft -> raft.outOfSyncReason(groups.getFirst()));
        reasons.add(
            "cluster %s: this node catches up: groups=%s%s"
                .formatted(cluster.name(), groups, why.map(text -> " (" + text + ")").orElse("")));
      }
    }
    reasonOfPorts(cluster).ifPresent(reasons::add);
    return reasons;
  }

  private static Optional<String> reasonOfPorts(Cluster cluster) {
    return cluster.locator().ports().isInitialBindPending(cluster.locator().runningLocalBrokers())
        ? Optional.of(
            "cluster " + cluster.name() + ": the ports for Kafka's clients are not open yet")
        : Optional.empty();
  }
}
