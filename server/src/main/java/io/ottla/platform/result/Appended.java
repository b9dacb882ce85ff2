package io.ottla.platform.result;

/** The certainty with which a refusal tells that its events are not in the log. */
public enum Appended {
  /** Nothing was or will be appended. */
  NO,
  /** Some or all events may have been appended, or may still be. */
  UNKNOWN
}
