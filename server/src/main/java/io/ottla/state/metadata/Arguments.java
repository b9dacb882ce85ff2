package io.ottla.state.metadata;

/** Checks of a caller's arguments. A failed check is a bug of the caller. */
final class Arguments {
  private Arguments() {}

  /** Throws if the value is not in [{@code lowest}, {@code highest}]. */
  static void check(String what, long value, long lowest, long highest) {
    if (value < lowest || value > highest) {
      throw new IllegalArgumentException(
          what + " is " + value + ", must be from " + lowest + " to " + highest);
    }
  }

  /**
   * Throws if the hours are neither -1 (for ever) nor in [0, {@link
   * TopicConfig#MAX_RETENTION_HOURS}].
   */
  static void checkRetentionHours(double hours) {
    if (hours != -1 && !(hours >= 0 && hours <= TopicConfig.MAX_RETENTION_HOURS)) {
      throw new IllegalArgumentException("retention hours are " + hours);
    }
  }
}
