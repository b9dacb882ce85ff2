package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.membership.PartitionExtents.ReplicaExtent;
import io.ottla.cluster.runtime.Broker;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.ClusterDataGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.admin.TopicDescription.PartitionDescription;
import io.ottla.service.admin.TopicDescription.ReplicaDescription;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader.Extent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/** Describes topics as their users see them, from the state of the running replicas. Stateless. */
final class TopicDescriptions {
  private TopicDescriptions() {}

  /** Returns every topic of a cluster that the permit covers, by name. */
  static List<TopicDescription> all(Cluster cluster, AuthorizationContext permit) {
    Map<Integer, List<ReplicaExtent>> elsewhere = cluster.locator().remoteExtents(Optional.empty());
    return cluster.view().topics().stream()
        .filter(topic -> permit.allowsTopic(cluster.name(), topic.name()))
        .sorted(Comparator.comparing(Topic::name))
        .map(topic -> of(cluster, topic, extents(topic, elsewhere)))
        .toList();
  }

  static TopicDescription of(Cluster cluster, Topic topic) {
    return of(
        cluster, topic, extents(topic, cluster.locator().remoteExtents(Optional.of(topic.id()))));
  }

  /** A replica on another node. */
  private record Elsewhere(int node, int partition) {}

  private static Map<Elsewhere, Extent> extents(
      Topic topic, Map<Integer, List<ReplicaExtent>> elsewhere) {
    Map<Elsewhere, Extent> extents = new HashMap<>();
    elsewhere.forEach(
        (node, all) -> {
          for (ReplicaExtent held : all) {
            if (held.topicId().equals(topic.id())) {
              extents.put(new Elsewhere(node, held.partition()), held.extent());
            }
          }
        });
    return extents;
  }

  private static TopicDescription of(
      Cluster cluster, Topic topic, Map<Elsewhere, Extent> elsewhere) {
    List<PartitionDescription> partitions = new ArrayList<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      partitions.add(partition(cluster, topic, partition, elsewhere));
    }
    return new TopicDescription(
        topic.id(),
        topic.name(),
        cluster.name(),
        topic.config(),
        topic.internal(),
        topic.createdAtMs(),
        List.copyOf(partitions));
  }

  private static PartitionDescription partition(
      Cluster cluster, Topic topic, int partition, Map<Elsewhere, Extent> elsewhere) {
    ClusterDataGroup group = cluster.dataGroup(topic, partition);
    Optional<Leadership> leadership = group.leader();
    OptionalInt leader =
        leadership.isPresent() ? OptionalInt.of(leadership.get().brokerId()) : OptionalInt.empty();
    long startOffset = 0;
    long endOffset = 0;
    List<ReplicaDescription> replicas = new ArrayList<>();
    List<Integer> replicaIds = new ArrayList<>();
    for (Broker broker : group.replicaCount()) {
      replicaIds.add(broker.id());
      Optional<Extent> extent =
          broker
              .stateMachine(group.number())
              .flatMap(store -> store.reader().extent(topic.id(), partition))
              .or(
                  () ->
                      Optional.ofNullable(
                          elsewhere.get(
                              new Elsewhere(cluster.locator().nodeOf(broker.id()), partition))));
      if (extent.isEmpty()) {
        continue;
      }
      Extent held = extent.get();
      String directory =
          ClusterLayout.directory(cluster.identity(), broker.id())
              + "/"
              + held.directory().toString().replace('\\', '/');
      startOffset = Math.max(startOffset, held.startOffset());
      endOffset = Math.max(endOffset, held.endOffset());
      replicas.add(
          new ReplicaDescription(
              broker.id(), directory, held.startOffset(), held.endOffset(), held.sizeBytes()));
    }
    return new PartitionDescription(
        partition, leader, List.copyOf(replicaIds), startOffset, endOffset, List.copyOf(replicas));
  }
}
