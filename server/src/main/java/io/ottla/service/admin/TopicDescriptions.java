package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.ReplicaLogInfoSource.ReplicaLogInfo;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterDataGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.admin.TopicDescription.PartitionDescription;
import io.ottla.service.admin.TopicDescription.ReplicaDescription;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionReader.LogInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.Stream;

/** Builds {@link TopicDescription} instances from the state of the running replicas. Stateless. */
final class TopicDescriptions {
  private TopicDescriptions() {}

  /** Describes the topics of a cluster that the principal is authorized for, sorted by name. */
  static List<TopicDescription> describeAll(Cluster cluster, AuthorizationContext authorization) {
    return authorizedTopics(cluster, authorization)
        .sorted(Comparator.comparing(Topic::name))
        .map(describer(cluster, authorization))
        .toList();
  }

  static Stream<Topic> authorizedTopics(Cluster cluster, AuthorizationContext authorization) {
    return cluster.view().topics().stream()
        .filter(topic -> authorization.allowsTopic(cluster.name(), topic.name()));
  }

  /** Queries the other nodes once, and returns a function that describes the cluster's topics. */
  static Function<Topic, TopicDescription> describer(
      Cluster cluster, AuthorizationContext authorization) {
    Map<Integer, List<ReplicaLogInfo>> logInfosByNode =
        cluster.locator().remoteLogInfos(Optional.empty());
    return topic -> of(cluster, topic, authorization, remoteLogInfosOf(topic, logInfosByNode));
  }

  static TopicDescription of(Cluster cluster, Topic topic, AuthorizationContext authorization) {
    return of(
        cluster,
        topic,
        authorization,
        remoteLogInfosOf(topic, cluster.locator().remoteLogInfos(Optional.of(topic.id()))));
  }

  /** Identifies a partition's replica on another node. */
  private record RemoteReplica(int node, int partition) {}

  private static Map<RemoteReplica, LogInfo> remoteLogInfosOf(
      Topic topic, Map<Integer, List<ReplicaLogInfo>> logInfosByNode) {
    Map<RemoteReplica, LogInfo> logInfos = new HashMap<>();
    logInfosByNode.forEach((node, replicas) -> {
      for (ReplicaLogInfo replica : replicas) {
        if (replica.topicId().equals(topic.id())) {
          logInfos.put(new RemoteReplica(node, replica.partition()), replica.logInfo());
        }
      }
    });
    return logInfos;
  }

  private static TopicDescription of(
      Cluster cluster,
      Topic topic,
      AuthorizationContext authorization,
      Map<RemoteReplica, LogInfo> remoteLogInfos) {
    List<PartitionDescription> partitions = new ArrayList<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      partitions.add(describePartition(cluster, topic, partition, remoteLogInfos));
    }
    return new TopicDescription(
        topic.id(),
        topic.name(),
        cluster.name(),
        topic.config(),
        ServingCluster.partitionConfig(topic, cluster.featureLevel()).minIdWindowMs(),
        topic.internal(),
        topic.createdAtMs(),
        cluster.view().queuesOf(topic.name()).stream()
            .filter(queue ->
                GroupAuthorization.of(authorization, cluster, queue).allowsTopic(topic.name()))
            .map(Queue::name)
            .toList(),
        List.copyOf(partitions));
  }

  private static PartitionDescription describePartition(
      Cluster cluster, Topic topic, int partition, Map<RemoteReplica, LogInfo> remoteLogInfos) {
    ClusterDataGroup group = cluster.dataGroup(topic, partition);
    Optional<Leadership> leadership = group.leader();
    OptionalInt leader =
        leadership.isPresent() ? OptionalInt.of(leadership.get().brokerId()) : OptionalInt.empty();
    LogOffsets offsets = new LogOffsets(0, 0, 0);
    List<ReplicaDescription> replicas = new ArrayList<>();
    List<Integer> replicaIds = new ArrayList<>();
    for (Broker broker : group.replicas()) {
      replicaIds.add(broker.id());
      Optional<LogInfo> logInfo =
          broker
              .stateMachine(group.number())
              .flatMap(stateMachine -> stateMachine.reader().logInfo(topic.id(), partition))
              .or(() ->
                  Optional.ofNullable(
                      remoteLogInfos.get(
                          new RemoteReplica(cluster.locator().nodeOf(broker.id()), partition))));
      if (logInfo.isEmpty()) {
        // Clients take the offsets of a partition that has a leader for current.
        if (leader.equals(OptionalInt.of(broker.id())) && !cluster.locator().isLocal(broker)) {
          leader = OptionalInt.empty();
        }
        continue;
      }
      LogInfo replica = logInfo.get();
      String directory =
          ClusterLayout.directory(cluster.identity(), broker.id())
              + "/"
              + replica.directory().toString().replace('\\', '/');
      offsets = offsets.max(replica.offsets());
      replicas.add(
          new ReplicaDescription(
              broker.id(),
              directory,
              replica.offsets().logStartOffset(),
              replica.offsets().logEndOffset(),
              replica.sizeBytes(),
              Math.max(0, replica.sizeBytes() - replica.remote().sizeBytes()),
              replica.remote().sizeBytes(),
              replica.idBytes()));
    }
    return new PartitionDescription(
        partition,
        leader,
        List.copyOf(replicaIds),
        offsets.logStartOffset(),
        offsets.logEndOffset(),
        offsets.lastStableOffset(),
        List.copyOf(replicas),
        statesOf(cluster, group, leader, replicas),
        cluster.view().backupDamage().unavailableRanges(topic.id(), partition));
  }

  private static List<ReplicaState> statesOf(
      Cluster cluster,
      ClusterDataGroup group,
      OptionalInt leader,
      List<ReplicaDescription> running) {
    long endOffset = running.stream().mapToLong(ReplicaDescription::endOffset).max().orElse(0);
    Map<Integer, ReplicaState> states = new LinkedHashMap<>();
    group.replicas().forEach(broker -> states.put(broker.id(), ReplicaState.offline(broker.id())));
    for (ReplicaDescription replica : running) {
      int id = replica.broker();
      boolean hasCaughtUp = cluster.locator().hasInSyncReplica(id, group.number());
      states.put(
          id, ReplicaState.running(id, leader, endOffset - replica.endOffset(), hasCaughtUp));
    }
    return List.copyOf(states.values());
  }
}
