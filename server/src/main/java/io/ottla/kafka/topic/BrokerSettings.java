package io.ottla.kafka.topic;

import io.ottla.broker.administer.ClusterDescription;
import io.ottla.metadata.TopicConfig;
import java.util.List;

/** What holds for a broker, by the names of Kafka's settings. None can be changed. Stateless. */
final class BrokerSettings {
  private BrokerSettings() {}

  /** The value of a setting. */
  record Value(String name, SettingType type, String value) {}

  /** Returns the settings of a broker. */
  static List<Value> of(ClusterDescription cluster, int brokerId, boolean createsOnFirstUse) {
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
        new Value("log.retention.ms", SettingType.LONG, Long.toString(usual.retentionMs())),
        new Value("log.retention.bytes", SettingType.LONG, Long.toString(usual.retentionBytes())),
        new Value("log.cleanup.policy", SettingType.LIST, usual.cleanupPolicy().text()),
        new Value("log.message.timestamp.type", SettingType.STRING, "CreateTime"),
        new Value(
            "auto.create.topics.enable", SettingType.BOOLEAN, Boolean.toString(createsOnFirstUse)),
        new Value("delete.topic.enable", SettingType.BOOLEAN, "true"),
        new Value("unclean.leader.election.enable", SettingType.BOOLEAN, "false"),
        number("group.min.session.timeout.ms", 6_000),
        number("group.max.session.timeout.ms", 1_800_000),
        number("group.max.size", 1_000));
  }

  private static Value number(String name, long value) {
    return new Value(name, SettingType.INT, Long.toString(value));
  }
}
