package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonValue;

/** The ways to clean up a topic's old records. */
public enum CleanupPolicy {
  /** Records are removed by their age and by the partition's size. */
  DELETE("delete"),
  /** The newest record of each key stays, for ever. */
  COMPACT("compact"),
  /** Both at once: retention removes records that compaction keeps. */
  COMPACT_AND_DELETE("compact,delete");

  private final String text;

  CleanupPolicy(String text) {
    this.text = text;
  }

  /** Returns the policy as settings write it, which is Kafka's text. */
  @JsonValue
  public String text() {
    return text;
  }
}
