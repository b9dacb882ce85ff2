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
}
