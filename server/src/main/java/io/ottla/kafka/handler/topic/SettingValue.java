package io.ottla.kafka.handler.topic;

import io.ottla.service.admin.ClusterDescription;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.metadata.TopicSetting;
import java.util.ArrayList;
import java.util.List;

/**
 * The value of a topic config, as reported to Kafka clients. Immutable.
 *
 * @param defaultValue the value that applies if none is specified
 * @param source the Kafka config source
 */
record SettingValue(TopicSetting setting, String value, String defaultValue, byte source) {
  /** Kafka's config source for a per-topic override. */
  static final byte DYNAMIC_TOPIC_CONFIG = 1;

  /**
   * Kafka's config source for a cluster-wide default. MirrorMaker copies it, and Terraform ignores
   * it.
   */
  static final byte DYNAMIC_DEFAULT_BROKER_CONFIG = 3;

  /** Kafka's config source for a default value. */
  static final byte DEFAULT_CONFIG = 5;

  private static final int KAFKA_MIN_SEGMENT_BYTES = 1 << 20;

  /**
   * Returns the values of all configs of a topic. Those that Kafka 4 lacks are included only if
   * they are set.
   */
  static List<SettingValue> of(TopicConfig config, ClusterDescription cluster) {
    List<SettingValue> values = new ArrayList<>();
    for (TopicSetting setting : TopicSetting.values()) {
      String defaultValue =
          switch (setting) {
            case MIN_INSYNC_REPLICAS ->
                Integer.toString(defaultMinInSync(config, cluster.replicationFactor()));
            case REMOTE_STORAGE_ENABLE ->
                Boolean.toString(cluster.offloadsByDefault() && !config.compacted());
            default -> config.defaultText(setting);
          };
      String text = config.text(setting);
      if (config.overrides().containsKey(setting)) {
        values.add(new SettingValue(setting, text, defaultValue, DYNAMIC_TOPIC_CONFIG));
      } else if (setting.origin() == TopicSetting.Origin.KAFKA_4) {
        byte source =
            text.equals(setting.defaultText()) ? DEFAULT_CONFIG : DYNAMIC_DEFAULT_BROKER_CONFIG;
        values.add(new SettingValue(setting, defaultValue, defaultValue, source));
      }
    }
    return values;
  }

  /** A write needs a majority, but of a subset of the replicas it needs only the leader. */
  private static int defaultMinInSync(TopicConfig config, int replicas) {
    return config.replicationFactor(replicas) == replicas ? replicas / 2 + 1 : 1;
  }

  /** Describes the config's effect in Ottla, and its stability. */
  String documentation() {
    return effectText() + " " + setting.stability().helpText();
  }

  private String effectText() {
    return switch (setting.effect()) {
      case APPLIED -> "Takes effect. See 'Topic settings' in the Ottla manual.";
      case EXCEEDED ->
          "Regardless of this value, acknowledged events are on disk on a majority of the replicas,"
              + " and on every later leader.";
      case NOT_APPLICABLE ->
          "Has no effect, because it tunes a mechanism that Ottla does not have.";
    };
  }

  /**
   * Returns whether to flag the value as read-only, so that MirrorMaker does not copy it to Kafka,
   * which would reject the topic.
   */
  boolean isReadOnly() {
    return setting.origin() == TopicSetting.Origin.KAFKA_3
        || (setting == TopicSetting.SEGMENT_BYTES
            && Long.parseLong(value) < KAFKA_MIN_SEGMENT_BYTES);
  }
}
