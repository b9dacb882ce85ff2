package io.ottla.platform.result;

/** Whether the events of a failed request may have reached the log. */
public enum Appended {
  /** Nothing was or will be appended. */
  NO,
  /** Some or all events may have been appended, or may still be. */
  UNKNOWN
}
