package io.ottla.state.schema;

/** What a new version of a subject must guarantee. The names are persisted, and are Confluent's. */
public enum Compatibility {
  NONE,
  BACKWARD,
  BACKWARD_TRANSITIVE,
  FORWARD,
  FORWARD_TRANSITIVE,
  FULL,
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
