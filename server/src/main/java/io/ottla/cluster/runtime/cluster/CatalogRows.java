package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.platform.time.ClockReading;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.catalog.BrokerRow;
import io.ottla.storage.catalog.CatalogSnapshot;
import io.ottla.storage.catalog.ClusterRow;
import io.ottla.storage.catalog.ConsumerGroupRow;
import io.ottla.storage.catalog.ConsumerRow;
import io.ottla.storage.catalog.OffsetCommitmentRow;
import io.ottla.storage.catalog.PartitionRow;
import io.ottla.storage.catalog.ProducerRow;
import io.ottla.storage.catalog.TopicRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** Converts a cluster's state to the rows of its catalog. Stateless. */
final class CatalogRows {
  private CatalogRows() {}

  static CatalogSnapshot of(ServingCluster cluster, ClusterMembers members, BrokerLocator locator) {
    ClusterView view = cluster.view();
    UUID clusterId = cluster.id();
    List<TopicRow> topics = new ArrayList<>();
    List<PartitionRow> partitions = new ArrayList<>();
    for (Topic topic : view.topics()) {
      topics.add(topicRow(clusterId, topic));
      for (int partition = 0; partition < topic.partitions(); partition++) {
        partitions.add(partitionRow(members, topic, partition));
      }
    }
    long wallOffsetMs = wallOffsetMs(cluster.clock().now());
    List<ConsumerGroupRow> groupRows = new ArrayList<>();
    List<OffsetCommitmentRow> commits = new ArrayList<>();
    for (ClusterDataGroup dataGroup : members.dataGroups()) {
      Optional<GroupView> groups =
          dataGroup
              .localLeader()
              .<GroupView>map(LeaderReplica::groups)
              .or(() -> groupsFromAnyReplica(dataGroup));
      for (Group group : groups.map(GroupView::groups).orElse(List.of())) {
        addGroupRows(
            view,
            new LeaderOffsets(
                cluster, leaderGroup -> leaderGroup.localLeader().map(LeaderReplica::reader)),
            group,
            wallOffsetMs,
            groupRows,
            commits);
      }
    }
    return new CatalogSnapshot(
        List.of(clusterRow(members.identity())),
        members.brokers().stream().map(broker -> brokerRow(members, locator, broker)).toList(),
        topics,
        partitions,
        view.producers().stream()
            .map(producer ->
                new ProducerRow(producer.id(), clusterId, producer.name(), producer.createdAtMs()))
            .toList(),
        view.consumers().stream()
            .map(consumer ->
                new ConsumerRow(consumer.id(), clusterId, consumer.group(), consumer.createdAtMs()))
            .toList(),
        groupRows,
        commits);
  }

  /** Returns what converts a guarded time, in whole seconds, so that drift changes no row. */
  private static long wallOffsetMs(ClockReading now) {
    return 1_000 * Math.round(now.toWallMs(0) / 1_000.0);
  }

  private static Optional<GroupView> groupsFromAnyReplica(ClusterDataGroup group) {
    return group.replicas().stream()
        .flatMap(broker -> broker.stateMachine(group.number()).stream())
        .<GroupView>map(DataGroupStateMachine::groups)
        .findFirst();
  }

  private static ClusterRow clusterRow(ClusterIdentity identity) {
    return new ClusterRow(
        identity.clusterId(),
        identity.name(),
        identity.brokers().size(),
        ClusterLayout.replicationFactor(identity.brokers().size()),
        identity.logDirectory(),
        identity.defaultPartitions(),
        identity.retentionHours(),
        identity.createdAtMs());
  }

  private static BrokerRow brokerRow(ClusterMembers members, BrokerLocator locator, Broker broker) {
    NodeAddress address = locator.addressOf(broker);
    return new BrokerRow(
        broker.id(),
        members.identity().clusterId(),
        address.host(),
        address.port(),
        locator.stateOf(broker).name().toLowerCase(Locale.ROOT),
        ClusterLayout.directory(members.identity(), broker.id()),
        broker.identity().createdAtMs());
  }

  private static TopicRow topicRow(UUID clusterId, Topic topic) {
    TopicConfig config = topic.config();
    return new TopicRow(
        topic.id(),
        clusterId,
        topic.name(),
        topic.internal(),
        topic.partitions(),
        config.retentionHours(),
        config.retentionBytes(),
        config.segmentBytes(),
        config.compression().configName(),
        config.cleanupPolicy().text(),
        config.maxRecordBytes(),
        topic.createdAtMs());
  }

  private static PartitionRow partitionRow(ClusterMembers members, Topic topic, int partition) {
    ClusterDataGroup group = members.dataGroup(topic.groupOfPartition().get(partition));
    var leadership = group.leader();
    return new PartitionRow(
        topic.id(),
        partition,
        leadership.isPresent() ? OptionalInt.of(leadership.get().brokerId()) : OptionalInt.empty(),
        group.replicas().stream().map(Broker::id).toList(),
        topic.createdAtMs());
  }

  private static void addGroupRows(
      ClusterView view,
      LogBounds bounds,
      Group group,
      long wallOffsetMs,
      List<ConsumerGroupRow> rows,
      List<OffsetCommitmentRow> commits) {
    Map<TopicPartition, String> owners = new TreeMap<>();
    for (Member member : group.members().values()) {
      member.owned().keySet().forEach(partition -> owners.put(partition, member.id()));
    }
    long createdAtMs = group.header().map(header -> header.createdAtMs() + wallOffsetMs).orElse(0L);
    var partitions = new TreeSet<>(owners.keySet());
    partitions.addAll(group.offsets().keySet());
    for (TopicPartition partition : partitions) {
      if (view.topic(partition.topicId()).isEmpty()) {
        continue;
      }
      Optional<CommittedOffset> commit = group.offset(partition);
      OptionalLong offset =
          commit.isPresent()
              ? OptionalLong.of(bounds.validatedOffset(partition, commit.get()))
              : OptionalLong.empty();
      rows.add(
          new ConsumerGroupRow(
              group.name(),
              Optional.ofNullable(owners.get(partition)),
              partition.topicId(),
              partition.partition(),
              offset,
              createdAtMs));
      commit.ifPresent(committed ->
          commits.add(
              new OffsetCommitmentRow(
                  group.name(),
                  partition.topicId(),
                  partition.partition(),
                  offset.orElseThrow(),
                  committed.metadata(),
                  committed.committedAtMs() + wallOffsetMs)));
    }
  }
}
