package io.ottla.http.handler.metrics;

import io.ottla.cluster.append.Accumulator.ProposalHistograms;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.maintenance.MaintenanceStats;
import io.ottla.cluster.runtime.BrokerState;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.service.monitoring.ClusterStats;
import io.ottla.service.monitoring.ClusterStats.BrokerStats;
import io.ottla.service.monitoring.ClusterStats.GroupStats;
import io.ottla.service.monitoring.ClusterStats.Lag;
import io.ottla.service.monitoring.ClusterStats.ReplicaStats;
import io.ottla.service.monitoring.ClusterStats.TopicStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Names the numbers of a deployment's clusters. Used for one scrape. */
final class DeploymentMetrics {
  private final List<ClusterStats> clusters;
  private final Scrape scrape;

  DeploymentMetrics(List<ClusterStats> clusters, Scrape scrape) {
    this.clusters = clusters;
    this.scrape = scrape;
  }

  /** Adds everything but the traffic. */
  void add() {
    Map<String, DiskSpaceMonitor.MeasuredSpace> disks = new HashMap<>();
    for (ClusterStats cluster : clusters) {
      String name = cluster.cluster();
      cluster.groups().forEach(group -> add(name, group));
      cluster.replicas().forEach(replica -> add(name, replica));
      for (BrokerStats broker : cluster.brokers()) {
        String id = Integer.toString(broker.broker());
        scrape.add(Metric.BROKER_UP, broker.state() == BrokerState.RUNNING, name, id);
        scrape.add(Metric.REBUILDS, broker.rebuilds(), name, id);
        scrape.add(Metric.REBUILDING, broker.rebuilding(), name, id);
        broker.space().ifPresent(space -> disks.put(broker.dataDirectory().toString(), space));
      }
      for (TopicStats topic : cluster.topics()) {
        scrape.add(Metric.TOPIC_DISK, topic.diskBytes(), name, topic.name());
      }
      for (Lag lag : cluster.lags()) {
        scrape.add(Metric.LAG, lag.events(), name, lag.group(), lag.topic());
        scrape.add(Metric.IDLE_TIME, lag.idleMs() / 1e3, name, lag.group(), lag.topic());
        lag.ageMs()
            .ifPresent(ms -> scrape.add(Metric.LAG_TIME, ms / 1e3, name, lag.group(), lag.topic()));
      }
      add(name, cluster.maintenance());
    }
    disks.forEach(
        (directory, space) -> {
          scrape.add(Metric.DISK_FREE, space.usableBytes(), directory);
          scrape.add(Metric.DISK_RESERVE, space.reserveBytes(), directory);
        });
  }

  private void add(String cluster, GroupStats group) {
    String number = Integer.toString(group.group());
    scrape.add(Metric.HAS_LEADER, group.hasLeader(), cluster, number);
    if (group.proposals().isPresent()) {
      ProposalHistograms rounds = group.proposals().get();
      scrape.set(Metric.ROUND_REQUESTS, rounds.requests(), cluster, number);
      scrape.set(Metric.ROUND_BYTES, rounds.bytes(), cluster, number);
      scrape.set(Metric.ROUND_LINGER, rounds.lingerNanos(), cluster, number);
      scrape.set(Metric.ROUND_TIME, rounds.commitNanos(), cluster, number);
    }
  }

  private void add(String cluster, ReplicaStats replica) {
    String[] labels = {
      cluster, Integer.toString(replica.group()), Integer.toString(replica.broker())
    };
    scrape.add(Metric.REPLICA_UP, replica.running(), labels);
    if (replica.running()) {
      scrape.add(Metric.REPLICA_LEADS, replica.isLeader(), labels);
      scrape.add(Metric.REPLICA_TERM, replica.term(), labels);
      scrape.add(Metric.REPLICA_COMMITTED, replica.committedIndex(), labels);
      scrape.add(Metric.REPLICA_APPLIED, replica.appliedIndex(), labels);
      scrape.add(Metric.REPLICA_LAG, replica.lag(), labels);
      scrape.add(Metric.REPLICA_STALLED, replica.stalled(), labels);
      scrape.add(Metric.CHECKPOINT_AGE, replica.checkpointAge().toNanos() / 1e9, labels);
    }
  }

  private void add(String cluster, MaintenanceStats upkeep) {
    scrape.add(Metric.EXPIRED, upkeep.expiredRecords(), cluster);
    scrape.add(Metric.COMPACTIONS, upkeep.compactions(), cluster);
    scrape.add(Metric.COMPACTED_BYTES, upkeep.compactedBytes(), cluster);
    scrape.add(Metric.SCRUBBED_BYTES, upkeep.scrubbedBytes(), cluster);
    scrape.add(Metric.DAMAGED, upkeep.corruptRanges(), cluster);
    scrape.add(Metric.REPAIRED, upkeep.repairedRanges(), cluster);
  }

  /**
   * Adds the counts of events by topic. A topic without events has counts of 0, so that its first
   * events are seen as a change. The counts of deleted topics are forgotten.
   */
  void addTraffic(TopicTraffic traffic, Metric events, Metric bytes) {
    Map<UUID, String[]> names = new HashMap<>();
    for (ClusterStats cluster : clusters) {
      for (TopicStats topic : cluster.topics()) {
        names.put(topic.id(), new String[] {cluster.cluster(), topic.name()});
      }
    }
    traffic.retainTopics(names::containsKey);
    Map<UUID, TopicTraffic.TrafficCounts> counts = traffic.topics();
    counts.forEach(
        (id, counted) -> {
          String[] labels = names.get(id);
          if (labels != null) {
            scrape.add(events, counted.events(), labels);
            scrape.add(bytes, counted.bytes(), labels);
          }
        });
    if (names.size() <= TopicTraffic.MAX_TOPICS) {
      names.forEach(
          (id, labels) -> {
            if (!counts.containsKey(id)) {
              scrape.add(events, 0, labels);
              scrape.add(bytes, 0, labels);
            }
          });
    }
    if (traffic.others().events() > 0) {
      scrape.add(events, traffic.others().events(), Scrape.OTHER, Scrape.OTHER);
      scrape.add(bytes, traffic.others().bytes(), Scrape.OTHER, Scrape.OTHER);
    }
  }
}
