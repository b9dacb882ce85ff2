package io.ottla.cluster.runtime;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.TopicClaims;
import io.ottla.state.metadata.TopicClaims.Claim;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Adds to the deployment's {@link TopicClaims} before topics are created, restored or deleted. A
 * deployment that has only ever had one cluster records nothing. Thread-safe. Calls may block on a
 * read barrier, a disk write or the controller quorum.
 */
public final class TopicClaimer {
  /** Keeps a claim within the size of a Raft entry. */
  private static final int MAX_NAMES_PER_CLAIM = 2000;

  private final Deployment deployment;
  private final ClusterRegistry registry;

  TopicClaimer(Deployment deployment, ClusterRegistry registry) {
    this.deployment = deployment;
    this.registry = registry;
  }

  /**
   * Durably claims names for a cluster, which need not exist yet.
   *
   * @param topics for each name, the precedence in the cluster's backup, or {@link
   *     Precedence#FIRST} for a new topic
   */
  public void claim(ClusterIdentity cluster, Map<String, Precedence> topics) {
    boolean isImplied =
        isDefault(cluster)
            && deployment.offlineClusters().isEmpty()
            && clusterNames().allMatch(cluster.name()::equals)
            && topics.values().stream().allMatch(Precedence.FIRST::equals)
            && topics.keySet().stream().noneMatch(registry.topicClaims().entries()::containsKey);

    if (!isImplied) {
      for (List<String> names :
          topics.keySet().stream().gather(Gatherers.windowFixed(MAX_NAMES_PER_CLAIM)).toList()) {
        var batch = names.stream().collect(Collectors.toMap(name -> name, topics::get));
        registry.claim(plan(cluster, batch));
      }
    }
  }

  /**
   * Makes the meaning of a name outlive its topic. The topic may be older than the other clusters
   * and so have no entry, or have one that would be the next to be evicted.
   */
  public void claimBeforeDeletion(ClusterIdentity cluster, String topic) {
    if (registry.topicClaims().precedenceOf(topic, cluster.name()).equals(Precedence.FIRST)) {
      claim(cluster, Map.of(topic, Precedence.FIRST));
    }
  }

  /** Returns the value of {@code Topic.precedence} for a name that the cluster has claimed. */
  public Precedence precedenceOf(Cluster cluster, String topic) {
    return registry.topicClaims().precedenceOf(topic, cluster.name());
  }

  /**
   * Fails with {@code CLUSTER_REQUIRED} unless requests without a cluster name reach the default
   * cluster's topic of this name, or would do so once it is created.
   */
  public void requireReachable(ServingCluster cluster, String topic) {
    TopicClaims.Entry entry = registry.topicClaims().entries().get(topic);
    if (entry == null
        || entry.cluster().equals(cluster.name())
        || (cluster.view().topic(topic).isEmpty() && isDeleted(entry.cluster()))) {

      return;
    }
    String detail =
        ("requests without a cluster for topic %s go to cluster %s, not to the default cluster"
                + " %s: specify the cluster")
            .formatted(topic, entry.cluster(), cluster.name());
    throw ServiceError.of(ErrorCode.CLUSTER_REQUIRED, detail)
        .inField("cluster")
        .with(new ErrorDetail.Candidates(clusterNames().toList()))
        .exception();
  }

  private Claim plan(ClusterIdentity cluster, Map<String, Precedence> topics) {
    Map<String, TopicClaims.Entry> entries = registry.topicClaims().entries();
    Map<String, Precedence> preceding = new HashMap<>(topics);
    List<String> unclaimed =
        topics.keySet().stream().filter(topic -> !entries.containsKey(topic)).toList();
    if (!isDefault(cluster) && !unclaimed.isEmpty()) {
      // The default cluster has topics without an entry, from when it was the only cluster.
      String name = defaultName(cluster);
      Optional<Cluster> first = deployment.find(name);
      if (first.isPresent() && !first.get().awaitCurrentView() && !isLoaded(first.get())) {
        throw first.get().staleViewError().exception();
      }
      for (String topic : unclaimed) {
        if (first.map(open -> open.view().topic(topic).isPresent()).orElse(!isDeleted(name))) {
          preceding.put(topic, new Precedence(List.of(name)));
        }
      }
    }
    List<String> deleted =
        topics.keySet().stream()
            .flatMap(topic -> Stream.ofNullable(entries.get(topic)))
            .flatMap(entry -> Stream.concat(entry.clusters().stream(), entry.successor().stream()))
            .distinct()
            .filter(other -> !other.equals(cluster.name()) && isDeleted(other))
            .toList();
    return new Claim(cluster.name(), cluster.precedence(), preceding, deleted, evictions(cluster));
  }

  /** Evicts nothing while the topics of any cluster, such as one to be restored, are unknown. */
  private Map<String, Long> evictions(ClusterIdentity claiming) {
    List<Cluster> clusters = deployment.onlineClusters();
    boolean areKnown =
        deployment.snapshot().damaged().isEmpty()
            && Stream.concat(clusterNames(), Stream.of(claiming.name()))
                .allMatch(name -> deployment.find(name).filter(TopicClaimer::isLoaded).isPresent());
    return areKnown
        ? registry
            .topicClaims()
            .evictions(topic -> clusters.stream().anyMatch(c -> c.view().topic(topic).isPresent()))
        : Map.of();
  }

  private static boolean isLoaded(Cluster cluster) {
    return cluster.view().identity().isPresent();
  }

  private static boolean isDefault(ClusterIdentity cluster) {
    return cluster.precedence().equals(Precedence.FIRST);
  }

  /** Returns the name of the default cluster, which may be deleted, given any other cluster. */
  private String defaultName(ClusterIdentity other) {
    return identities()
        .filter(TopicClaimer::isDefault)
        .map(ClusterIdentity::name)
        .findFirst()
        .orElse(other.precedence().clusters().getFirst());
  }

  private boolean isDeleted(String cluster) {
    return clusterNames().noneMatch(cluster::equals)
        && deployment.snapshot().findDamaged(cluster::equals).isEmpty();
  }

  private Stream<String> clusterNames() {
    return identities().map(ClusterIdentity::name).distinct();
  }

  private Stream<ClusterIdentity> identities() {
    return Stream.concat(
        deployment.onlineClusters().stream().map(Cluster::identity),
        registry.replicatedClusters().stream());
  }
}
