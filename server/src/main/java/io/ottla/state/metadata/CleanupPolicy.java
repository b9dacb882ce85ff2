package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/** The ways to clean up a topic's old records. */
public enum CleanupPolicy {
  /** Records are removed by their age and by the partition's size. */
  @JsonProperty("delete")
  DELETE("delete"),
  /** The newest record of each key stays, for ever. */
  @JsonProperty("compact")
  COMPACT("compact"),
  /** Both at once: retention removes records that compaction keeps. */
  @JsonProperty("compact,delete")
  COMPACT_AND_DELETE("compact,delete");

  private final String text;

  CleanupPolicy(String text) {
    this.text = text;
  }

  /** Returns the policy as settings write it, which is Kafka's text. */
  public String text() {
    return text;
  }
}
