package io.ottla.kafka.topic;

import io.ottla.broker.administer.ClusterDescription;
import io.ottla.metadata.TopicConfig;
import java.util.List;

/** What holds for a broker, by the names of Kafka's settings. None can be changed. Stateless. */
final class BrokerConfigs {
  private BrokerConfigs() {}

  /** The value of a setting. */
  record BrokerConfig(String name, SettingType type, String value) {}

  /** Returns the settings of a broker. */
  static List<BrokerConfig> of(
      ClusterDescription cluster, int brokerId, boolean createsOnFirstUse) {
    TopicConfig usual = SettingValue.usualOf(cluster);
    int replicas = cluster.replicationFactor();
    return List.of(
        number("broker.id", brokerId),
        number("node.id", brokerId),
        number("num.partitions", cluster.partitions()),
        number("default.replication.factor", replicas),
        number("offsets.topic.replication.factor", replicas),
        number("min.insync.replicas", replicas / 2 + 1),
        number("message.max.bytes", usual.maxRecordBytes()),
        number("log.segment.bytes", usual.segmentBytes()),
        new BrokerConfig("log.retention.ms", SettingType.LONG, Long.toString(usual.retentionMs())),
        new BrokerConfig(
            "log.retention.bytes", SettingType.LONG, Long.toString(usual.retentionBytes())),
        new BrokerConfig("log.cleanup.policy", SettingType.LIST, usual.cleanupPolicy().text()),
        new BrokerConfig("log.message.timestamp.type", SettingType.STRING, "CreateTime"),
        new BrokerConfig(
            "auto.create.topics.enable", SettingType.BOOLEAN, Boolean.toString(createsOnFirstUse)),
        new BrokerConfig("delete.topic.enable", SettingType.BOOLEAN, "true"),
        new BrokerConfig("unclean.leader.election.enable", SettingType.BOOLEAN, "false"),
        number("group.min.session.timeout.ms", 6_000),
        number("group.max.session.timeout.ms", 1_800_000),
        number("group.max.size", 1_000));
  }

  private static BrokerConfig number(String name, long value) {
    return new BrokerConfig(name, SettingType.INT, Long.toString(value));
  }
}
