package io.ottla.service.admin;

import io.ottla.cluster.api.SafeMode;
import io.ottla.cluster.node.membership.ControllerQuorum;
import io.ottla.cluster.node.membership.DeploymentView.ClusterEntry;
import io.ottla.cluster.node.membership.Membership;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.AuthenticatorChain;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Readiness checks. Thread-safe.
 *
 * <p>A standalone server is ready if every group has a leader that accepts appends. A node is ready
 * if its view is current and it can serve events. A failure that affects all nodes alike, such as
 * the loss of the controller quorum or of one cell among several, is only a warning: a load
 * balancer would otherwise remove every node. So is a new cluster, which all nodes open at the same
 * time. A leader that only some nodes cannot call is not such a failure. A server in {@link
 * SafeMode} is not ready, but its replicas can be in sync.
 */
public final class Readiness {
  /** The warning for a server that cannot verify the tokens of its identity provider. */
  public static final String NO_PROVIDER_KEYS =
      "the keys of an identity provider cannot be loaded: see the log";

  private static final String STOPPING = "the server is stopping";
  private static final String REMOVED = "this node was removed from the deployment: stop it";
  private static final String NO_CONTROLLER =
      "administration is unavailable: " + ControllerQuorum.NO_CONTROLLER_MESSAGE;
  private static final String RECOVERY_INCOMPLETE =
      "a recovery of the controller quorum has not finished: run ottla node recover-quorum again";

  private final Deployment deployment;
  private final NewClusters newClusters = new NewClusters(System::nanoTime);
  private volatile AuthenticatorChain authenticators = AuthenticatorChain.OPEN;

  public Readiness(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Starts to report the outages of the server's authenticators. */
  public void watch(AuthenticatorChain chain) {
    authenticators = chain;
  }

  /** Returns what keeps this process from checking credentials. */
  public List<Authenticator.Outage> authenticationOutages() {
    return authenticators.outages();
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
   * Returns the reasons why clients should not use this server, or an empty list if it is ready.
   */
  public List<String> reasonsNotReady() {
    if (deployment.isStopping()) {
      return List.of(STOPPING);
    }
    List<String> reasons = new ArrayList<>();
    if (deployment.nodes().isPresent()) {
      Nodes nodes = deployment.nodes().get();
      reasons.addAll(
          withCertificateWarnings(reasonsNotServing(nodes, optionalClusters(nodes)), nodes));
    } else {
      reasons.addAll(damagedClusterReasons());
      deployment.onlineClusters().stream()
          .filter(cluster -> !deployment.creator().isPending(cluster))
          .forEach(cluster -> reasons.addAll(cluster.reasonsNotReady()));
    }
    // Later, only a request opens new ports, and that request waits for them.
    if (!newClusters.hasBeenReady()) {
      for (Cluster cluster : deployment.onlineClusters()) {
        reasonPortsNotOpen(cluster).ifPresent(reasons::add);
      }
    }
    if (reasons.isEmpty()) {
      newClusters.onReady();
    }
    if (deployment.safeMode().isLocal()) {
      reasons.addFirst(SafeMode.MESSAGE);
    }
    return reasons;
  }

  /**
   * Returns what is unavailable although the server may be ready: publishing to full disks, new
   * Kafka ports and, on a node, administration, individual groups, new clusters, links to other
   * nodes and their certificates. Also lists the nodes whose clocks are wrong.
   */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    deployment.safeMode().describe().ifPresent(warnings::add);
    for (Cluster cluster : deployment.onlineClusters()) {
      cluster
          .diskFullReason()
          .ifPresent(reason -> warnings.add("publishing is rejected: " + reason));
      if (cluster.isMultiNode()) {
        warnings.addAll(cluster.reasonsNotReady());
      }
    }
    deployment.nodes().ifPresent(nodes -> warnings.addAll(warnings(nodes)));
    warnings.addAll(warningsOfThisProcess());
    if (!authenticationOutages().isEmpty()) {
      warnings.add(NO_PROVIDER_KEYS);
    }
    return warnings;
  }

  /**
   * Returns those {@link #reasonsNotReady} whose cause is in this process, and not in a cluster or
   * in the controller quorum.
   */
  public List<String> reasonsOfThisProcess() {
    if (deployment.isStopping()) {
      return List.of(STOPPING);
    }
    List<String> reasons = new ArrayList<>();
    if (deployment.safeMode().isLocal()) {
      reasons.add(SafeMode.MESSAGE);
    }
    if (deployment.nodes().isPresent()) {
      Nodes nodes = deployment.nodes().get();
      reasonExcluded(nodes).ifPresent(reasons::add);
      nodes
          .quorum()
          .view()
          .clusters()
          .forEach(listed -> reasonNotOpen(listed).ifPresent(reasons::add));
      deployment.onlineClusters().forEach(cluster -> reasons.addAll(reasonsNotServing(cluster)));
    }
    return reasons;
  }

  /** Returns those {@link #warnings} that concern this process's ports, links, clock and keys. */
  public List<String> warningsOfThisProcess() {
    List<String> warnings = new ArrayList<>();
    deployment
        .creator()
        .startupFailure()
        .ifPresent(reason -> warnings.add("Kafka clients cannot connect: " + reason));
    deployment
        .onlineClusters()
        .forEach(cluster -> reasonPortsNotOpen(cluster).ifPresent(warnings::add));
    if (deployment.nodes().isPresent()) {
      Nodes nodes = deployment.nodes().get();
      if (nodes.quorum().isRecoveryIncomplete()) {
        warnings.add(RECOVERY_INCOMPLETE);
      }
      warnings.addAll(nodes.members().describeBrokenLinks());
      warnings.addAll(nodes.describeWrongClocks());
      warnings.addAll(nodes.members().certificateWarnings());
    }
    return warnings;
  }

  private List<String> warnings(Nodes nodes) {
    List<String> warnings = new ArrayList<>();
    for (ClusterEntry listed : optionalClusters(nodes)) {
      reasonNotOpen(listed).ifPresent(warnings::add);
    }
    if (!nodes.quorum().isControllerReachable()) {
      warnings.add(NO_CONTROLLER);
    }
    return warnings;
  }

  /**
   * Returns the reasons why this node does not provide its full redundancy: it cannot serve events,
   * its certificate has expired, or a local replica is stopped or out of sync. The local voter
   * counts only while there is a controller to be in sync with.
   */
  public List<String> reasonsNodeNotReady() {
    if (deployment.isStopping()) {
      return List.of(STOPPING);
    }
    List<String> reasons = new ArrayList<>();
    if (deployment.nodes().isPresent()) {
      Nodes nodes = deployment.nodes().get();
      nodes.members().reasonCertificateUnusable().ifPresent(reasons::add);
      reasons.addAll(
          withCertificateWarnings(reasonsNotServing(nodes, /* optional= */ List.of()), nodes));
      if (nodes.quorum().isControllerReachable() && !nodes.quorum().isInSyncIncludingVoter()) {
        reasons.add("this node is catching up with the controller quorum");
      }
    } else {
      reasons.addAll(damagedClusterReasons());
    }
    deployment.onlineClusters().forEach(cluster -> reasons.addAll(reasonsNotInSync(cluster)));
    return reasons.stream().distinct().toList();
  }

  /** A certificate may be the cause of any other reason, and would not be suspected. */
  private static List<String> withCertificateWarnings(List<String> reasons, Nodes nodes) {
    return reasons.isEmpty()
        ? reasons
        : Stream.concat(nodes.members().certificateWarnings().stream(), reasons.stream()).toList();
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

  /** Returns the new clusters that this node need not have opened, because it serves another. */
  private List<ClusterEntry> optionalClusters(Nodes nodes) {
    List<ClusterEntry> listed = nodes.quorum().view().clusters();
    List<UUID> newIds = newClusters.update(listed.stream().map(Readiness::idOf).toList());
    return listed.stream()
        .filter(entry -> newIds.contains(idOf(entry)) && servesOtherThan(entry))
        .toList();
  }

  private boolean servesOtherThan(ClusterEntry listed) {
    return deployment.onlineClusters().stream()
        .anyMatch(cluster -> !cluster.id().equals(idOf(listed)) && cluster.acceptsAppends());
  }

  private static UUID idOf(ClusterEntry listed) {
    return listed.identity().clusterId();
  }

  private List<String> reasonsNotServing(Nodes nodes, List<ClusterEntry> optional) {
    Optional<String> excluded = reasonExcluded(nodes);
    if (excluded.isPresent()) {
      return List.of(excluded.get());
    }
    List<String> reasons = damagedClusterReasons();
    List<Cluster> clusters = deployment.onlineClusters();
    for (ClusterEntry listed : nodes.quorum().view().clusters()) {
      if (optional.stream().noneMatch(entry -> idOf(entry).equals(idOf(listed)))) {
        reasonNotOpen(listed).ifPresent(reasons::add);
      }
    }
    clusters.forEach(cluster -> reasons.addAll(reasonsNotServing(cluster)));
    if (clusters.stream().noneMatch(Cluster::acceptsAppends)) {
      clusters.forEach(cluster -> reasons.addAll(cluster.reasonsNotReady()));
      if (!nodes.quorum().isControllerReachable()) {
        reasons.add(NO_CONTROLLER);
      }
    }
    return reasons;
  }

  /** Returns the reasons why another node would serve the cluster better than this one. */
  private static List<String> reasonsNotServing(Cluster cluster) {
    List<String> reasons = new ArrayList<>();
    if (cluster.dataGroups().stream().anyMatch(group -> !group.accumulator().isAlive())) {
      reasons.add(
          "cluster " + cluster.name() + ": a writer thread has terminated: restart this node");
    }
    cluster
        .locator()
        .reasonLeaderMayBeElsewhere()
        .ifPresent(reason -> reasons.add("cluster " + cluster.name() + ": " + reason));
    return reasons;
  }

  private Optional<String> reasonNotOpen(ClusterEntry listed) {
    String name = listed.identity().name();
    Optional<Cluster> joined =
        deployment.onlineClusters().stream()
            .filter(cluster -> cluster.id().equals(idOf(listed)))
            .findFirst();
    if (joined.isEmpty()) {
      return Optional.of("cluster " + name + " is not available on this node yet");
    }
    return joined
        .filter(Cluster::hasMetadataLeader)
        .filter(cluster -> !cluster.canResolve(view -> view.identity().isPresent()))
        .map(_ -> "cluster " + name + ": this node has not loaded the topic metadata yet");
  }

  /** Returns why this node no longer follows the state of the deployment, or empty if it does. */
  private static Optional<String> reasonExcluded(Nodes nodes) {
    if (nodes.members().isStale()) {
      return Optional.of(Membership.STALE_NODE_MESSAGE);
    }
    if (nodes.members().isRemoved()) {
      return Optional.of(REMOVED);
    }
    if (nodes.members().hasDiverged()) {
      return Optional.of(Membership.DIVERGED_NODE_MESSAGE);
    }
    Optional<String> staleReason = nodes.quorum().freshness().staleReason();
    return nodes.quorum().isRecoveryIncomplete()
        ? staleReason.map(reason -> reason + "; " + RECOVERY_INCOMPLETE)
        : staleReason;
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
