package io.ottla.testkit;

/**
 * The size of a test that only repeats itself: small in each build, and large with {@code -Pfull}.
 */
public final class Effort {
  private static final boolean IS_FULL = Boolean.getBoolean("ottla.full");

  private Effort() {}

  /** Returns the size for this build. */
  public static int of(int quick, int full) {
    return IS_FULL ? full : quick;
  }
}
