package io.ottla.kafka.handler.topic;

import io.ottla.kafka.handler.topic.TopicSetting.Shown;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.state.metadata.TopicConfig;
import java.util.List;

/**
 * The value of a setting as clients see it. Immutable.
 *
 * @param usual the value that a topic has if its creator does not choose one
 */
record SettingValue(TopicSetting setting, String value, String usual) {
  /** Kafka's code for a value that somebody has chosen for the topic. */
  static final byte CHOSEN = 1;

  /** Kafka's code for a default value. */
  static final byte USUAL = 5;

  /** Returns the values of all settings of a topic. */
  static List<SettingValue> of(TopicConfig config, ClusterDescription cluster) {
    Shown shown = new Shown(config, cluster.replicationFactor());
    Shown usual = new Shown(usualOf(cluster), cluster.replicationFactor());
    return TopicSettings.all().stream()
        .map(
            setting ->
                new SettingValue(
                    setting, setting.value().apply(shown), setting.value().apply(usual)))
        .toList();
  }

  /** Returns the settings of a topic that is created without any. */
  static TopicConfig usualOf(ClusterDescription cluster) {
    return TopicConfig.defaults(cluster.retentionHours());
  }

  /** Returns Kafka's code for where the value comes from. */
  byte source() {
    return value.equals(usual) ? USUAL : CHOSEN;
  }
}
