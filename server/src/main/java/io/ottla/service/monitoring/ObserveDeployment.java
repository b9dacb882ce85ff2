package io.ottla.service.monitoring;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.runtime.Broker;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.ClusterDataGroup;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.metrics.Histogram;
import io.ottla.replication.QuietMetrics;
import io.ottla.replication.RaftBroker;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.monitoring.ClusterStats.Lag;
import io.ottla.service.monitoring.ClusterStats.OfBroker;
import io.ottla.service.monitoring.ClusterStats.OfGroup;
import io.ottla.service.monitoring.ClusterStats.OfReplica;
import io.ottla.service.monitoring.ClusterStats.OfTopic;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.PartitionReplica;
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

/** Reads the numbers of all clusters of a deployment. Thread-safe, and never blocks. */
public final class ObserveDeployment {
  private static final int METADATA_GROUP = 0;

  private final Deployment deployment;
  private final LagTimes lagTimes;

  /** Creates a reader of this deployment's numbers. */
  public ObserveDeployment(Deployment deployment, LagTimes lagTimes) {
    this.lagTimes = lagTimes;
    this.deployment = deployment;
  }

  /** Returns the times that forcing the journals of all groups took, in nanoseconds. */
  public Histogram journalForceTimes() {
    return QuietMetrics.journalFsyncTimes();
  }

  /**
   * Returns the times that forcing all other files took, in nanoseconds; empty if the disk does not
   * measure them.
   */
  public Optional<Histogram> fileForceTimes() {
    return deployment.disk().fsyncLatency();
  }

  /** Returns the nodes of the deployment; empty if there is only this one. */
  public Optional<Nodes> nodes() {
    return deployment.nodes();
  }

  /** Returns the numbers of all clusters that are served. */
  public List<ClusterStats> clusters() {
    return deployment.onlineClusters().stream().map(this::numbers).toList();
  }

  private ClusterStats numbers(Cluster cluster) {
    List<OfGroup> groups = new ArrayList<>();
    List<OfReplica> replicas = new ArrayList<>();
    groups.add(new OfGroup(METADATA_GROUP, cluster.hasMetadataLeader(), Optional.empty()));
    replicas.addAll(
        replicas(
            METADATA_GROUP,
            cluster.locator().localBrokers().stream()
                .filter(
                    broker ->
                        !cluster.identity().usesCells() || ClusterLayout.cellOf(broker.id()) == 0)
                .toList()));
    for (ClusterDataGroup group : cluster.dataGroups()) {
      boolean hasLeader = group.leader().isPresent();
      groups.add(
          new OfGroup(group.number(), hasLeader, Optional.of(group.accumulator().histograms())));
      replicas.addAll(
          replicas(
              group.number(),
              group.replicaCount().stream()
                  .filter(cluster.locator().localBrokers()::contains)
                  .toList()));
    }
    return new ClusterStats(
        cluster.name(),
        groups,
        replicas,
        cluster.locator().localBrokers().stream().map(broker -> broker(cluster, broker)).toList(),
        topics(cluster),
        lags(cluster),
        cluster.maintenance().stats());
  }

  private static List<OfReplica> replicas(int group, List<Broker> brokers) {
    List<ReplicaStatus> statuses = new ArrayList<>();
    long committed = -1;
    for (Broker broker : brokers) {
      ReplicaStatus status =
          broker.raft().map(raft -> raft.status(group)).orElse(ReplicaStatus.ABSENT);
      statuses.add(status);
      committed = Math.max(committed, status.commitIndex());
    }
    List<OfReplica> replicas = new ArrayList<>();
    for (int i = 0; i < statuses.size(); i++) {
      Broker broker = brokers.get(i);
      ReplicaStatus status = statuses.get(i);
      replicas.add(
          new OfReplica(
              group,
              broker.id(),
              status.running(),
              status.leaderReady(),
              status.term(),
              status.commitIndex(),
              status.appliedIndex(),
              Math.max(0, committed - status.appliedIndex()),
              !status.stalled().isEmpty(),
              broker.raft().map(raft -> raft.checkpointAge(group)).orElse(Duration.ZERO)));
    }
    return replicas;
  }

  private static OfBroker broker(Cluster cluster, Broker broker) {
    DiskSpaceMonitor space = cluster.space();
    return new OfBroker(
        broker.id(),
        broker.state(),
        dataDirectory(cluster, broker),
        Optional.of(space.reading(broker.id())).filter(DiskSpaceMonitor.MeasuredSpace::isKnown),
        broker.raft().map(RaftBroker::rebuildsStarted).orElse(0L),
        broker.raft().map(RaftBroker::rebuildsInProgress).orElse(0));
  }

  private static Path dataDirectory(Cluster cluster, Broker broker) {
    Path below = Path.of(cluster.identity().logDirectory());
    Path directory = broker.directory();
    for (int i = 0; i <= below.getNameCount(); i++) {
      directory = Optional.ofNullable(directory.getParent()).orElse(directory);
    }
    return directory;
  }

  /**
   * Returns the lags of all groups whose coordinator has a leader, by group and topic. Consumers
   * without a group are left out. So are topics of which a partition cannot be asked now.
   */
  private List<Lag> lags(Cluster cluster) {
    GroupLags known = new GroupLags(cluster);
    List<Lag> lags = new ArrayList<>();
    for (Group group : NamedGroups.ledHere(cluster)) {
      known
          .of(group)
          .forEach(
              (topic, events) ->
                  events.ifPresent(count -> lags.add(lag(cluster, group, topic, count))));
    }
    return lags;
  }

  private Lag lag(Cluster cluster, Group group, String topic, long events) {
    OptionalLong ageMs =
        events == 0 ? OptionalLong.of(0) : lagTimes.lagMs(cluster, group.name(), topic);
    return new Lag(group.name(), topic, events, ageMs, group.idleMs(cluster.clock().wallMs()));
  }

  private static List<OfTopic> topics(Cluster cluster) {
    Map<UUID, Long> diskBytes = new HashMap<>();
    for (Broker broker : cluster.locator().localBrokers()) {
      for (DataGroupStateMachine store : broker.stateMachines()) {
        for (PartitionReplica partition : store.partitions()) {
          diskBytes.merge(partition.topicId(), partition.sizeBytes(), Long::sum);
        }
      }
    }
    return cluster.view().topics().stream()
        .sorted(Comparator.comparingLong(Topic::createdAtMs).thenComparing(Topic::name))
        .map(
            topic ->
                new OfTopic(
                    topic.id(),
                    topic.name(),
                    topic.partitions(),
                    diskBytes.getOrDefault(topic.id(), 0L)))
        .toList();
  }
}
