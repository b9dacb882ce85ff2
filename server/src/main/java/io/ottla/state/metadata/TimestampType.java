package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/** Determines the source of record timestamps, like {@code message.timestamp.type} in Kafka. */
public enum TimestampType {
  /** Records keep the timestamp set by the producer. */
  @JsonProperty("create_time")
  CREATE_TIME("create_time"),
  /** Records get the append time of their journal entry. */
  @JsonProperty("log_append_time")
  LOG_APPEND_TIME("log_append_time");

  private final String text;

  TimestampType(String text) {
    this.text = text;
  }

  /** Returns the configuration value of this type. */
  public String text() {
    return text;
  }
}
