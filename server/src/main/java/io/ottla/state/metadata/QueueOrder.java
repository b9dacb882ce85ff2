package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonValue;

/** Determines which events of a queue are delivered in offset order. */
public enum QueueOrder {
  /** Events are delivered in any order. */
  NONE("none"),
  /** The events of a partition are delivered in order, to one worker at a time. */
  PARTITION("partition"),
  /** The events of a key are delivered in order, one at a time. */
  KEY("key");

  private final String text;

  QueueOrder(String text) {
    this.text = text;
  }

  /** Returns the name of this order in the HTTP API and in the metadata. */
  @JsonValue
  public String text() {
    return text;
  }
}
