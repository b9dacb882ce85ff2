package io.ottla.kafka.handler.topic;

import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.TopicConfig;
import java.util.function.Function;

/**
 * One of the settings that topics have in Kafka. Immutable.
 *
 * @param value returns the value that a topic has, as Kafka writes it
 * @param change gives a topic another value
 * @param isAlterable whether the value of an existing topic can be changed
 * @param documentation what the setting does here, for people
 */
record TopicSetting(
    String name,
    SettingType type,
    Function<Shown, String> value,
    Setter change,
    boolean isAlterable,
    String documentation) {

  /** A topic whose settings are shown: its own settings, and the number of its replicas. */
  record Shown(TopicConfig config, int replicas) {}

  /** A change of a topic's settings to a text that has the right type. */
  @FunctionalInterface
  interface Setter {
    /** Returns the changed settings, or a refusal that begins with the setting's name. */
    ServiceResult<TopicConfig> apply(TopicConfig before, String value);
  }

  /**
   * Returns the settings with another value for this one, or a refusal if there is no such value.
   */
  ServiceResult<TopicConfig> set(TopicConfig before, String value) {
    String given = value.strip();
    return type.accepts(given)
        ? change.apply(before, given)
        : ServiceResult.rejected(bad(name, "must be " + type.form()));
  }

  /** Returns the refusal of a value, with the rule that it breaks. */
  static ServiceError bad(String name, String rule) {
    return ServiceError.invalid(name, name + " " + rule);
  }
}
