package io.ottla.testkit;

import java.time.Duration;

/**
 * The seeds of randomized tests. They are fixed, so that two runs of one commit make the same
 * choices. {@code -Dottla.seed=N} selects other ones, as {@code .ci/soak} does for each step.
 */
public final class Seeds {
  private static final long CURRENT = Long.getLong("ottla.seed", 1);
  private static final Duration MIN_DURATION =
      Duration.ofSeconds(Integer.getInteger("ottla.seeds.seconds", 0));

  private Seeds() {}

  /** The test body, which is run once per seed. */
  @FunctionalInterface
  public interface SeededTest {
    void run(long seed) throws Exception;
  }

  /** Returns the value of {@code -Dottla.seed}. Default: 1. */
  public static long current() {
    return CURRENT;
  }

  /**
   * Runs the test with {@code count} consecutive seeds, beginning with {@link #current}. With
   * {@code -Dottla.seeds.seconds=N}, it continues with further seeds until N seconds have passed.
   *
   * @throws AssertionError with the seed in its message and the failure as its cause, if a run
   *     fails
   */
  public static void tryEach(int count, SeededTest test) {
    long deadlineNanos = System.nanoTime() + MIN_DURATION.toNanos();
    for (long i = 0; i < count || System.nanoTime() - deadlineNanos < 0; i++) {
      run(test, CURRENT + i);
    }
  }

  private static void run(SeededTest test, long seed) {
    try {
      test.run(seed);
    } catch (Exception | AssertionError e) {
      throw new AssertionError("with -Dottla.seed=" + seed + ": " + e.getMessage(), e);
    }
  }
}
