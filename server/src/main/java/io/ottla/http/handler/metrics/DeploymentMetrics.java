package io.ottla.http.handler.metrics;

import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.maintenance.MaintenanceStats;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.serving.append.Accumulator.ProposalHistograms;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.monitoring.ClusterStats;
import io.ottla.service.monitoring.ClusterStats.BrokerStats;
import io.ottla.service.monitoring.ClusterStats.GroupStats;
import io.ottla.service.monitoring.ClusterStats.Lag;
import io.ottla.service.monitoring.ClusterStats.ReplicaStats;
import io.ottla.service.monitoring.ClusterStats.TopicStats;
import io.ottla.service.monitoring.DeploymentStatsCollector;
import io.ottla.service.monitoring.DescribeLimits;
import io.ottla.state.limit.StateKind;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.ToLongFunction;

/**
 * Converts the statistics of a deployment's clusters to metrics. Each instance serves one scrape.
 */
final class DeploymentMetrics {
  private final List<ClusterStats> clusters;
  private final Scrape scrape;
  private final boolean isSafeMode;

  DeploymentMetrics(List<ClusterStats> clusters, Scrape scrape, boolean isSafeMode) {
    this.isSafeMode = isSafeMode;
    this.clusters = clusters;
    this.scrape = scrape;
  }

  /** Adds all cluster metrics except topic traffic. */
  void collect() {
    Map<String, DiskSpaceMonitor.MeasuredSpace> disks = new HashMap<>();
    for (ClusterStats cluster : clusters) {
      String name = cluster.cluster();
      cluster.groups().forEach(group -> addGroup(name, group));
      cluster.replicas().forEach(replica -> addReplica(name, replica));
      for (BrokerStats broker : cluster.brokers()) {
        String id = Integer.toString(broker.broker());
        scrape.add(Metric.BROKER_UP, broker.state() == BrokerState.RUNNING, name, id);
        scrape.add(Metric.REBUILDS, broker.rebuilds(), name, id);
        scrape.add(Metric.REBUILDING, broker.rebuilding(), name, id);
        scrape.add(Metric.REBUILDS_WAITING, broker.rebuildsWaitingForSpace(), name, id);
        broker.space().ifPresent(space -> disks.put(broker.dataDirectory().toString(), space));
      }
      scrape.add(Metric.COPY_FETCHED, cluster.copies().fetchedBytes(), name);
      scrape.add(Metric.COPY_REUSED, cluster.copies().reusedBytes(), name);
      for (TopicStats topic : cluster.topics()) {
        scrape.add(Metric.TOPIC_DISK, topic.diskBytes(), name, topic.name());
      }
      for (Lag lag : cluster.lags()) {
        scrape.add(Metric.LAG, lag.events(), name, lag.group(), lag.topic());
        scrape.add(Metric.IDLE_TIME, lag.idleMs() / 1e3, name, lag.group(), lag.topic());
        lag.ageMs()
            .ifPresent(ms -> scrape.add(Metric.LAG_TIME, ms / 1e3, name, lag.group(), lag.topic()));
      }
      addMaintenance(name, cluster.maintenance());
      addErasure(cluster);
      addLimits(name, cluster.limits());
    }
    disks.forEach((directory, space) -> {
      scrape.add(Metric.DISK_FREE, space.usableBytes(), directory);
      scrape.add(Metric.DISK_RESERVE, space.reserveBytes(), directory);
    });
  }

  /** Adds the metrics of the cache of offloaded segments. */
  void addSegmentCache(DeploymentStatsCollector.CacheStats cache) {
    scrape.add(Metric.TIERING_CACHE_SIZE, cache.sizeBytes());
    scrape.add(Metric.TIERING_CACHE_READS, cache.hits(), "hit");
    scrape.add(Metric.TIERING_CACHE_READS, cache.misses(), "miss");
    scrape.add(Metric.TIERING_DOWNLOADED, cache.downloadedBytes());
  }

  private void addErasure(ClusterStats cluster) {
    Duration journal =
        cluster.brokers().stream()
            .map(BrokerStats::journalOverdue)
            .max(Duration::compareTo)
            .orElse(Duration.ZERO);
    addOverdue(cluster, "journal", journal);
    // The tasks that measure these do not run in safe mode.
    if (!isSafeMode) {
      addOverdue(cluster, "segment", cluster.maintenance().erasureOverdue());
      addOverdue(cluster, "compaction", cluster.maintenance().compactionOverdue());
    }
  }

  private void addOverdue(ClusterStats cluster, String step, Duration overdue) {
    scrape.add(Metric.ERASURE_OVERDUE, overdue.toMillis() / 1e3, cluster.cluster(), step);
  }

  private void addLimits(String cluster, ClusterStats.LimitStats limits) {
    for (DescribeLimits.GroupUsage entry : limits.usage()) {
      String group = Integer.toString(entry.group());
      String kind = entry.usage().kind().publicName();
      boolean isBytes = entry.usage().kind().unit() == StateKind.Unit.BYTES;
      Metric used = isBytes ? Metric.STATE_USED_BYTES : Metric.STATE_USED_ENTRIES;
      Metric limit = isBytes ? Metric.STATE_LIMIT_BYTES : Metric.STATE_LIMIT_ENTRIES;
      scrape.add(used, entry.usage().used(), cluster, group, kind);
      scrape.add(limit, entry.usage().limit(), cluster, group, kind);
    }
    limits
        .rejections()
        .forEach((kind, count) ->
            scrape.add(Metric.STATE_REJECTIONS, count, cluster, kind.publicName()));
  }

  private void addGroup(String cluster, GroupStats group) {
    String groupId = Integer.toString(group.group());
    scrape.add(Metric.HAS_LEADER, group.hasLeader(), cluster, groupId);
    if (group.proposals().isPresent()) {
      ProposalHistograms proposals = group.proposals().get();
      scrape.set(Metric.PROPOSAL_REQUESTS, proposals.requests(), cluster, groupId);
      scrape.set(Metric.PROPOSAL_BYTES, proposals.bytes(), cluster, groupId);
      scrape.set(Metric.PROPOSAL_LINGER, proposals.lingerNanos(), cluster, groupId);
      scrape.set(Metric.PROPOSAL_TIME, proposals.commitNanos(), cluster, groupId);
    }
  }

  private void addReplica(String cluster, ReplicaStats replica) {
    String[] labels = {
      cluster, Integer.toString(replica.group()), Integer.toString(replica.broker())
    };
    scrape.add(Metric.REPLICA_UP, replica.running(), labels);
    if (replica.running()) {
      scrape.add(Metric.REPLICA_IS_LEADER, replica.isLeader(), labels);
      scrape.add(Metric.REPLICA_TERM, replica.term(), labels);
      scrape.add(Metric.REPLICA_COMMITTED, replica.committedIndex(), labels);
      scrape.add(Metric.REPLICA_APPLIED, replica.appliedIndex(), labels);
      scrape.add(Metric.REPLICA_LAG, replica.lag(), labels);
      scrape.add(Metric.REPLICA_STALLED, replica.stalled(), labels);
      scrape.add(Metric.CHECKPOINT_OVERDUE, replica.checkpointOverdue().toNanos() / 1e9, labels);
    }
  }

  private void addMaintenance(String cluster, MaintenanceStats stats) {
    scrape.add(Metric.EXPIRED_EVENTS, stats.expiredRecords(), cluster);
    scrape.add(Metric.COMPACTIONS, stats.compactions(), cluster);
    scrape.add(Metric.COMPACTED_BYTES, stats.compactedBytes(), cluster);
    scrape.add(Metric.KEY_INDEX_BYTES, stats.keyIndex().sizeBytes(), cluster);
    scrape.add(Metric.KEY_INDEX_PENDING, stats.keyIndex().pendingIndexes(), cluster);
    scrape.add(Metric.KEY_INDEX_SKIPPED_OFFSETS, stats.keyIndex().skippedOffsets(), cluster);
    scrape.add(Metric.SCRUBBED_BYTES, stats.scrubbedBytes(), cluster);
    if (!isSafeMode) { // the scrubber has not loaded its progress
      scrape.add(Metric.SCRUB_AGE, stats.scrubAge().toSeconds(), cluster);
    }
    scrape.add(Metric.CORRUPT_RANGES, stats.corruptRanges(), cluster);
    scrape.add(Metric.REPAIRED_RANGES, stats.repairedRanges(), cluster);
  }

  /**
   * Adds a counter per topic. Topics without traffic are reported as 0, so that their first events
   * register as an increase. The counters of deleted topics are dropped.
   */
  void addTraffic(
      TopicTraffic traffic, Metric metric, ToLongFunction<TopicTraffic.TrafficCounts> value) {
    Map<UUID, String[]> labelsByTopic = new HashMap<>();
    for (ClusterStats cluster : clusters) {
      for (TopicStats topic : cluster.topics()) {
        labelsByTopic.put(topic.id(), new String[] {cluster.cluster(), topic.name()});
      }
    }
    traffic.retainTopics(labelsByTopic::containsKey);
    Map<UUID, TopicTraffic.TrafficCounts> counts = traffic.topics();
    counts.forEach((id, topicCounts) -> {
      String[] labels = labelsByTopic.get(id);
      if (labels != null) {
        scrape.add(metric, value.applyAsLong(topicCounts), labels);
      }
    });
    if (labelsByTopic.size() <= TopicTraffic.MAX_TOPICS) {
      labelsByTopic.forEach((id, labels) -> {
        if (!counts.containsKey(id)) {
          scrape.add(metric, 0, labels);
        }
      });
    }
    if (traffic.others().events() > 0) {
      scrape.add(metric, value.applyAsLong(traffic.others()), Scrape.OTHER, Scrape.OTHER);
    }
  }
}
