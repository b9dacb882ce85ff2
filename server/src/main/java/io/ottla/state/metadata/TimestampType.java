package io.ottla.state.metadata;

/** Determines the source of record timestamps, like {@code message.timestamp.type} in Kafka. */
public enum TimestampType {
  /** Records keep the timestamp set by the producer. */
  CREATE_TIME("create_time"),
  /** Records get the append time of their journal entry. */
  LOG_APPEND_TIME("log_append_time");

  private final String text;

  TimestampType(String text) {
    this.text = text;
  }

  /** Returns the name of this type in the HTTP API. */
  public String text() {
    return text;
  }
}
