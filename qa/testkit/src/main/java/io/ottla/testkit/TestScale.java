package io.ottla.testkit;

/** Scales the iteration count of repetitive tests: small by default, large with {@code -Pfull}. */
public final class TestScale {
  private static final boolean IS_FULL = Boolean.getBoolean("ottla.full");

  private TestScale() {}

  /** Returns {@code full} under {@code -Pfull}, and {@code quick} otherwise. */
  public static int of(int quick, int full) {
    return IS_FULL ? full : quick;
  }
}
