package io.ottla.testkit;

import java.time.Duration;
import java.util.Random;

/**
 * Repeats a randomized test with fresh seeds for a fixed time, so that a regular build covers a few
 * seeds and a nightly run covers many.
 *
 * <p>{@code -Dottla.seeds.seconds=600} gives each test ten minutes instead of two seconds. A
 * failure reports its seed, and {@code -Dottla.seed=…} reruns only that seed.
 */
public final class Seeds {
  private static final Duration TIME_BUDGET =
      Duration.ofSeconds(Integer.getInteger("ottla.seeds.seconds", 2));

  private Seeds() {}

  /** The test body, which is run once per seed. */
  @FunctionalInterface
  public interface SeededTest {
    void run(long seed) throws Exception;
  }

  /**
   * Runs the test at least once, and then with further seeds until the time budget is spent.
   *
   * @throws AssertionError with the seed in its message and the failure as its cause, if a run
   *     fails
   */
  public static void tryEach(SeededTest test) {
    Long fixedSeed = Long.getLong("ottla.seed");
    if (fixedSeed != null) {
      run(test, fixedSeed);
      return;
    }
    Random seeds = new Random(System.nanoTime());
    long deadlineNanos = System.nanoTime() + TIME_BUDGET.toNanos();
    int runs = 0;
    do {
      run(test, seeds.nextLong());
      runs++;
    } while (System.nanoTime() - deadlineNanos < 0);
    System.out.println(runs + " seeds tried");
  }

  private static void run(SeededTest test, long seed) {
    try {
      test.run(seed);
    } catch (Exception | AssertionError e) {
      throw new AssertionError("with -Dottla.seed=" + seed + ": " + e.getMessage(), e);
    }
  }
}
