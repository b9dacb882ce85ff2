package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonValue;

/** The sources of a record's time. */
public enum TimestampType {
  /** A record keeps the time that its producer gave it. */
  CREATE_TIME("create_time"),
  /** A record gets the time of the entry that appends it. */
  LOG_APPEND_TIME("log_append_time");

  private final String text;

  TimestampType(String text) {
    this.text = text;
  }

  /** Returns the type as settings write it. */
  @JsonValue
  public String text() {
    return text;
  }
}
