package io.ottla.state.metadata;

import java.util.List;

/** Determines how a topic's old records are removed, like {@code cleanup.policy} in Kafka. */
public enum CleanupPolicy {
  /** Records are deleted by time-based and size-based retention. */
  DELETE("delete"),
  /** The latest record for each key is retained indefinitely. */
  COMPACT("compact"),
  /** The log is compacted, and retention also applies to the records that survive compaction. */
  COMPACT_AND_DELETE("compact,delete"),
  /** All records are retained, as with an empty {@code cleanup.policy} in Kafka. */
  NONE("none");

  private final String text;

  CleanupPolicy(String text) {
    this.text = text;
  }

  /** Returns the policy for the elements of Kafka's {@code cleanup.policy}. */
  static CleanupPolicy of(List<String> policies) {
    if (policies.contains(COMPACT.text)) {
      return policies.contains(DELETE.text) ? COMPACT_AND_DELETE : COMPACT;
    }
    return policies.contains(DELETE.text) ? DELETE : NONE;
  }

  /** Returns the name of this policy in the HTTP API. */
  public String text() {
    return text;
  }
}
