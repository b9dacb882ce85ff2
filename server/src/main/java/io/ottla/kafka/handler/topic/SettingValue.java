package io.ottla.kafka.handler.topic;

import io.ottla.kafka.handler.topic.TopicSetting.TopicView;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.state.metadata.TopicConfig;
import java.util.List;

/**
 * The value of a topic config, as reported to Kafka clients. Immutable.
 *
 * @param defaultValue the value that applies if none is specified at topic creation
 */
record SettingValue(TopicSetting setting, String value, String defaultValue) {
  /** Kafka's config source for a per-topic override. */
  static final byte DYNAMIC_TOPIC_CONFIG = 1;

  /** Kafka's config source for a default value. */
  static final byte DEFAULT_CONFIG = 5;

  /** Returns the values of all configs of a topic. */
  static List<SettingValue> of(TopicConfig config, ClusterDescription cluster) {
    TopicView actual = new TopicView(config, cluster.replicationFactor());
    TopicView defaults = new TopicView(defaultConfig(cluster), cluster.replicationFactor());
    return TopicSettings.all().stream()
        .map(
            setting ->
                new SettingValue(
                    setting, setting.getter().apply(actual), setting.getter().apply(defaults)))
        .toList();
  }

  /** Returns the cluster's default topic config. */
  static TopicConfig defaultConfig(ClusterDescription cluster) {
    return TopicConfig.defaults(cluster.retentionHours());
  }

  /** Returns the Kafka config source. A value equal to the default is reported as a default. */
  byte source() {
    return value.equals(defaultValue) ? DEFAULT_CONFIG : DYNAMIC_TOPIC_CONFIG;
  }
}
