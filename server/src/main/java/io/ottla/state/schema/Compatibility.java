package io.ottla.state.schema;

import com.fasterxml.jackson.annotation.JsonProperty;

/** What a new version of a subject must guarantee. The names are persisted, and are Confluent's. */
public enum Compatibility {
  @JsonProperty("NONE")
  NONE,
  @JsonProperty("BACKWARD")
  BACKWARD,
  @JsonProperty("BACKWARD_TRANSITIVE")
  BACKWARD_TRANSITIVE,
  @JsonProperty("FORWARD")
  FORWARD,
  @JsonProperty("FORWARD_TRANSITIVE")
  FORWARD_TRANSITIVE,
  @JsonProperty("FULL")
  FULL,
  @JsonProperty("FULL_TRANSITIVE")
  FULL_TRANSITIVE;

  /** Returns whether the new version must be able to read data of earlier ones. */
  public boolean isBackward() {
    return this != NONE && this != FORWARD && this != FORWARD_TRANSITIVE;
  }

  /** Returns whether earlier versions must be able to read data of the new one. */
  public boolean isForward() {
    return this != NONE && this != BACKWARD && this != BACKWARD_TRANSITIVE;
  }

  /** Returns whether this applies to all earlier versions, instead of only the latest. */
  public boolean isTransitive() {
    return this == BACKWARD_TRANSITIVE || this == FORWARD_TRANSITIVE || this == FULL_TRANSITIVE;
  }
}
