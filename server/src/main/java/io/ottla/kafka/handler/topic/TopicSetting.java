package io.ottla.kafka.handler.topic;

import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.TopicConfig;
import java.util.function.Function;

/**
 * The definition of one Kafka topic config. Immutable.
 *
 * @param getter returns a topic's value in Kafka's string format
 * @param setter validates and applies a new value
 * @param isAlterable whether the value can be changed on an existing topic
 * @param documentation a human-readable description of the config's effect in Ottla
 */
record TopicSetting(
    String name,
    SettingType type,
    Function<TopicView, String> getter,
    Setter setter,
    boolean isAlterable,
    String documentation) {

  /** The properties of a topic from which config values are derived. */
  record TopicView(TopicConfig config, int replicationFactor) {}

  /** Applies a value that has already passed the type check. */
  @FunctionalInterface
  interface Setter {
    /** Returns the updated config, or an error whose message starts with the config name. */
    ServiceResult<TopicConfig> apply(TopicConfig config, String value);
  }

  /** Returns the topic config with the given value applied, or an error if the value is invalid. */
  ServiceResult<TopicConfig> set(TopicConfig config, String value) {
    String stripped = value.strip();
    return type.accepts(stripped)
        ? setter.apply(config, stripped)
        : ServiceResult.rejected(invalidValue(name, "must be " + type.description()));
  }

  /** Returns an error whose message is the config name followed by the violated rule. */
  static ServiceError invalidValue(String name, String rule) {
    return ServiceError.invalid(name, name + " " + rule);
  }
}
