package io.ottla.broker.host;

import io.ottla.broker.coordinate.LeaderBounds;
import io.ottla.broker.layout.ClusterLayout;
import io.ottla.broker.node.NodeAddress;
import io.ottla.broker.store.LedReplica;
import io.ottla.broker.store.PartitionStore;
import io.ottla.catalog.BrokerRow;
import io.ottla.catalog.CatalogSnapshot;
import io.ottla.catalog.ClusterRow;
import io.ottla.catalog.ConsumerGroupRow;
import io.ottla.catalog.ConsumerRow;
import io.ottla.catalog.OffsetCommitmentRow;
import io.ottla.catalog.PartitionRow;
import io.ottla.catalog.ProducerRow;
import io.ottla.catalog.TopicRow;
import io.ottla.groups.decision.LogBounds;
import io.ottla.groups.state.CommittedOffset;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.GroupHeader;
import io.ottla.groups.state.GroupView;
import io.ottla.groups.state.Member;
import io.ottla.groups.state.TopicPartition;
import io.ottla.metadata.ClusterIdentity;
import io.ottla.metadata.ClusterView;
import io.ottla.metadata.Topic;
import io.ottla.metadata.TopicConfig;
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

  static CatalogSnapshot of(Cluster cluster) {
    ClusterView view = cluster.view();
    UUID clusterId = cluster.id();
    List<TopicRow> topics = new ArrayList<>();
    List<PartitionRow> partitions = new ArrayList<>();
    for (Topic topic : view.topics()) {
      topics.add(topic(clusterId, topic));
      for (int partition = 0; partition < topic.partitions(); partition++) {
        partitions.add(partition(cluster, topic, partition));
      }
    }
    List<ConsumerGroupRow> groupRows = new ArrayList<>();
    List<OffsetCommitmentRow> commits = new ArrayList<>();
    for (ClusterDataGroup dataGroup : cluster.dataGroups()) {
      Optional<GroupView> groups =
          dataGroup.ledHere().<GroupView>map(LedReplica::groups).or(() -> anyGroups(dataGroup));
      for (Group group : groups.map(GroupView::groups).orElse(List.of())) {
        addGroup(
            view,
            new LeaderBounds(cluster, one -> one.ledHere().map(LedReplica::reader)),
            group,
            groupRows,
            commits);
      }
    }
    return new CatalogSnapshot(
        List.of(cluster(cluster.identity())),
        cluster.brokers().stream().map(broker -> broker(cluster, broker)).toList(),
        topics,
        partitions,
        view.producers().stream()
            .map(p -> new ProducerRow(p.id(), clusterId, p.name(), p.createdAtMs()))
            .toList(),
        view.consumers().stream()
            .map(c -> new ConsumerRow(c.id(), clusterId, c.group(), c.createdAtMs()))
            .toList(),
        groupRows,
        commits);
  }

  private static Optional<GroupView> anyGroups(ClusterDataGroup group) {
    return group.replicas().stream()
        .flatMap(broker -> broker.store(group.number()).stream())
        .<GroupView>map(PartitionStore::groups)
        .findFirst();
  }

  private static ClusterRow cluster(ClusterIdentity identity) {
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

  private static BrokerRow broker(Cluster cluster, Broker broker) {
    NodeAddress address = cluster.places().addressOf(broker);
    return new BrokerRow(
        broker.id(),
        cluster.id(),
        address.host(),
        address.port(),
        cluster.places().stateOf(broker).name().toLowerCase(Locale.ROOT),
        ClusterLayout.directory(cluster.identity(), broker.id()),
        broker.identity().createdAtMs());
  }

  private static TopicRow topic(UUID clusterId, Topic topic) {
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
        config.compression().text(),
        config.cleanupPolicy().text(),
        config.maxRecordBytes(),
        topic.createdAtMs());
  }

  private static PartitionRow partition(Cluster cluster, Topic topic, int partition) {
    ClusterDataGroup group = cluster.dataGroup(topic.groupOfPartition().get(partition));
    var leadership = group.leader();
    return new PartitionRow(
        topic.id(),
        partition,
        leadership.isPresent() ? OptionalInt.of(leadership.get().brokerId()) : OptionalInt.empty(),
        group.replicas().stream().map(Broker::id).toList(),
        topic.createdAtMs());
  }

  private static void addGroup(
      ClusterView view,
      LogBounds bounds,
      Group group,
      List<ConsumerGroupRow> rows,
      List<OffsetCommitmentRow> commits) {
    Map<TopicPartition, String> owners = new TreeMap<>();
    for (Member member : group.members().values()) {
      member.owned().keySet().forEach(partition -> owners.put(partition, member.id()));
    }
    long createdAtMs = group.header().map(GroupHeader::createdAtMs).orElse(0L);
    var known = new TreeSet<>(owners.keySet());
    known.addAll(group.offsets().keySet());
    for (TopicPartition partition : known) {
      if (view.topic(partition.topicId()).isEmpty()) {
        continue;
      }
      Optional<CommittedOffset> commit = group.offset(partition);
      OptionalLong offset =
          commit.isPresent()
              ? OptionalLong.of(bounds.stillIs(partition, commit.get()))
              : OptionalLong.empty();
      rows.add(
          new ConsumerGroupRow(
              group.name(),
              Optional.ofNullable(owners.get(partition)),
              partition.topicId(),
              partition.partition(),
              offset,
              createdAtMs));
      commit.ifPresent(
          committed ->
              commits.add(
                  new OffsetCommitmentRow(
                      group.name(),
                      partition.topicId(),
                      partition.partition(),
                      offset.orElseThrow(),
                      committed.metadata(),
                      committed.committedAtMs())));
    }
  }
}
