package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/** The sources of a record's time. */
public enum TimestampType {
  /** A record keeps the time that its producer gave it. */
  @JsonProperty("create_time")
  CREATE_TIME("create_time"),
  /** A record gets the time of the entry that appends it. */
  @JsonProperty("log_append_time")
  LOG_APPEND_TIME("log_append_time");

  private final String text;

  TimestampType(String text) {
    this.text = text;
  }

  /** Returns the type as settings write it. */
  public String text() {
    return text;
  }
}
