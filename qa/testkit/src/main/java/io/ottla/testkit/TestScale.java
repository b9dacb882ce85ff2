package io.ottla.testkit;

/** Scales the iteration count of repetitive tests: small by default, large with {@code -Pfull}. */
public final class TestScale {
  private static final boolean IS_FULL = Boolean.getBoolean("ottla.full");
  private static final long FULL_PERCENT = Long.getLong("ottla.full.percent", 100);

  private TestScale() {}

  /**
   * Returns {@code full} under {@code -Pfull}, and {@code quick} otherwise. With {@code
   * -Dottla.full.percent}, from 0 to 100, {@code -Pfull} interpolates between the two.
   */
  public static int of(int quick, int full) {
    return IS_FULL ? Math.toIntExact(quick + (full - quick) * FULL_PERCENT / 100) : quick;
  }
}
