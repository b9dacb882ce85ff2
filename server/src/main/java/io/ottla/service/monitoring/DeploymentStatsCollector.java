package io.ottla.service.monitoring;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterDataGroup;
import io.ottla.platform.metrics.Histogram;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.journal.QuietMetrics;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.monitoring.ClusterStats.BrokerStats;
import io.ottla.service.monitoring.ClusterStats.GroupStats;
import io.ottla.service.monitoring.ClusterStats.Lag;
import io.ottla.service.monitoring.ClusterStats.ReplicaStats;
import io.ottla.service.monitoring.ClusterStats.TopicStats;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.Topic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** Collects the statistics of all clusters in a deployment. Thread-safe and non-blocking. */
public final class DeploymentStatsCollector {

  private final Deployment deployment;
  private final TimeLagSampler timeLagSampler;

  public DeploymentStatsCollector(Deployment deployment, TimeLagSampler timeLagSampler) {
    this.timeLagSampler = timeLagSampler;
    this.deployment = deployment;
  }

  /** Returns the histogram of journal fsync latency across all Raft groups, in nanoseconds. */
  public Histogram journalFsyncTimes() {
    return QuietMetrics.journalFsyncTimes();
  }

  /**
   * Returns the histogram of fsync latency for all other files, in nanoseconds, or empty if the
   * disk implementation does not measure it.
   */
  public Optional<Histogram> fileFsyncTimes() {
    return deployment.disk().fsyncLatency();
  }

  /**
   * The size and counters of the cache of offloaded segments; see {@link
   * io.ottla.storage.segment.SegmentCache.Stats}.
   */
  public record CacheStats(long sizeBytes, long hits, long misses, long downloadedBytes) {}

  /** Returns the statistics of the cache of offloaded segments, or empty if there is no cluster. */
  public Optional<CacheStats> segmentCache() {
    return deployment.onlineClusters().stream()
        .findAny()
        .map(Cluster::segmentCacheStats)
        .map(stats ->
            new CacheStats(
                stats.sizeBytes(), stats.hits(), stats.misses(), stats.downloadedBytes()));
  }

  /** Returns the nodes of the deployment, or empty for a single-node deployment. */
  public Optional<Nodes> nodes() {
    return deployment.nodes();
  }

  /** Returns the statistics of all online clusters. */
  public List<ClusterStats> clusters() {
    return deployment.onlineClusters().stream().map(this::clusterStats).toList();
  }

  private ClusterStats clusterStats(Cluster cluster) {
    List<GroupStats> groups = new ArrayList<>();
    groups.add(new GroupStats(METADATA_GROUP, cluster.hasMetadataLeader(), Optional.empty()));
    for (ClusterDataGroup group : cluster.dataGroups()) {
      boolean hasLeader = group.leader().isPresent();
      groups.add(
          new GroupStats(group.number(), hasLeader, Optional.of(group.accumulator().histograms())));
    }
    return new ClusterStats(
        cluster.name(),
        groups,
        replicaStats(cluster),
        cluster.locator().localBrokers().stream()
            .map(broker -> brokerStats(cluster, broker))
            .toList(),
        topicStats(cluster),
        lags(cluster),
        cluster.maintenance().stats(),
        new ClusterStats.LimitStats(DescribeLimits.localUsage(cluster), cluster.rejectionCounts()),
        new ClusterStats.CopyStats(
            cluster.copies().fetchedBytes(), cluster.copies().reusedBytes()));
  }

  /** Returns the statistics of a cluster's replicas in this process. */
  static List<ReplicaStats> replicaStats(Cluster cluster) {
    List<Broker> local = cluster.locator().localBrokers();
    List<Broker> withMetadata =
        local.stream()
            .filter(
                broker -> !cluster.identity().usesCells() || ClusterLayout.cellOf(broker.id()) == 0)
            .toList();
    List<ReplicaStats> replicas = new ArrayList<>(replicaStats(METADATA_GROUP, withMetadata));
    for (ClusterDataGroup group : cluster.dataGroups()) {
      replicas.addAll(
          replicaStats(group.number(), group.replicas().stream().filter(local::contains).toList()));
    }
    return replicas;
  }

  private static List<ReplicaStats> replicaStats(int group, List<Broker> brokers) {
    List<ReplicaStats> replicas = new ArrayList<>();
    for (Broker broker : brokers) {
      ReplicaStatus status =
          broker.raft().map(raft -> raft.status(group)).orElse(ReplicaStatus.ABSENT);

      replicas.add(
          new ReplicaStats(
              group,
              broker.id(),
              status.running(),
              status.leaderReady(),
              status.term(),
              status.commitIndex(),
              status.appliedIndex(),
              broker.raft().map(raft -> raft.lag(group)).orElse(0L),
              status.isStalled(),
              broker.raft().map(raft -> raft.checkpointOverdue(group)).orElse(Duration.ZERO)));
    }
    return replicas;
  }

  private static BrokerStats brokerStats(Cluster cluster, Broker broker) {
    DiskSpaceMonitor spaceMonitor = cluster.spaceMonitor();
    return new BrokerStats(
        broker.id(),
        broker.state(),
        dataDirectory(cluster, broker),
        Optional.of(spaceMonitor.reading(broker.id()))
            .filter(DiskSpaceMonitor.MeasuredSpace::isKnown),
        broker.raft().map(RaftBroker::rebuildsStarted).orElse(0L),
        broker.raft().map(RaftBroker::rebuildsInProgress).orElse(0),
        broker.raft().map(RaftBroker::rebuildsWaitingForSpace).orElse(0),
        broker.raft().map(RaftBroker::erasureOverdue).orElse(Duration.ZERO));
  }

  static Path dataDirectory(Cluster cluster, Broker broker) {
    Path logDirectory = Path.of(cluster.identity().logDirectory());
    Path directory = broker.directory();
    for (int i = 0; i <= logDirectory.getNameCount(); i++) {
      directory = Optional.ofNullable(directory.getParent()).orElse(directory);
    }
    return directory;
  }

  /**
   * Returns the lag of each locally coordinated group, sorted by group and topic. Omits standalone
   * consumers, and topics that have an unavailable partition.
   */
  private List<Lag> lags(Cluster cluster) {
    GroupLags groupLags = new GroupLags(cluster);
    List<Lag> lags = new ArrayList<>();
    for (Group group : NamedGroups.listLocal(cluster)) {
      groupLags
          .lagByTopic(group)
          .forEach((topic, events) ->
              events.ifPresent(count -> lags.add(lag(cluster, group, topic, count))));
    }
    return lags;
  }

  private Lag lag(Cluster cluster, Group group, String topic, long events) {
    OptionalLong ageMs =
        events == 0 ? OptionalLong.of(0) : timeLagSampler.lagMs(cluster, group.name(), topic);
    return new Lag(group.name(), topic, events, ageMs, group.idleMs(cluster.clock().millis()));
  }

  private static List<TopicStats> topicStats(Cluster cluster) {
    Map<UUID, Long> diskBytes = new HashMap<>();
    for (Broker broker : cluster.locator().localBrokers()) {
      broker.bytesByTopic().forEach((topicId, bytes) -> diskBytes.merge(topicId, bytes, Long::sum));
    }
    return cluster.view().topics().stream()
        .sorted(Comparator.comparingLong(Topic::createdAtMs).thenComparing(Topic::name))
        .map(topic ->
            new TopicStats(
                topic.id(),
                topic.name(),
                topic.partitions(),
                diskBytes.getOrDefault(topic.id(), 0L)))
        .toList();
  }
}
