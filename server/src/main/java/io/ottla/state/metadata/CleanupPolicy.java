package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/** Determines how a topic's old records are removed, like {@code cleanup.policy} in Kafka. */
public enum CleanupPolicy {
  /** Records are deleted by time-based and size-based retention. */
  @JsonProperty("delete")
  DELETE("delete"),
  /** The latest record for each key is retained indefinitely. */
  @JsonProperty("compact")
  COMPACT("compact"),
  /** The log is compacted, and retention also applies to the records that survive compaction. */
  @JsonProperty("compact,delete")
  COMPACT_AND_DELETE("compact,delete");

  private final String text;

  CleanupPolicy(String text) {
    this.text = text;
  }

  /** Returns the configuration value of this policy, which is the same as in Kafka. */
  public String text() {
    return text;
  }
}
