package io.ottla.state.metadata;

/**
 * Argument precondition checks. A failure indicates a bug in the caller and throws {@code
 * IllegalArgumentException}.
 */
final class Arguments {
  private Arguments() {}

  /** Requires the value to be between {@code min} and {@code max}, inclusive. */
  static void checkRange(String name, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          name + " must be between " + min + " and " + max + ", but was " + value);
    }
  }

  /**
   * Requires the retention to be -1 (unlimited) or between 0 and {@link
   * TopicConfig#MAX_RETENTION_HOURS}, inclusive.
   */
  static void checkRetentionHours(double hours) {
    if (hours != -1 && !(hours >= 0 && hours <= TopicConfig.MAX_RETENTION_HOURS)) {
      throw new IllegalArgumentException("retention hours out of range: " + hours);
    }
  }
}
