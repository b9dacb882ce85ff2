package io.ottla.testkit;

import java.time.Duration;
import java.util.Random;

/**
 * Seeds for random trials: always new ones, as many as fit into a time. So a quick build tries a
 * few, and a long night tries many.
 *
 * <p>{@code -Dottla.trial.seconds=600} gives each test ten minutes instead of two seconds. A failed
 * trial names its seed, and {@code -Dottla.seed=…} repeats this one alone.
 */
public final class Seeds {
  private static final Duration TIME =
      Duration.ofSeconds(Integer.getInteger("ottla.trial.seconds", 2));

  private Seeds() {}

  /** What is tried with each seed. */
  @FunctionalInterface
  public interface Trial {
    void run(long seed) throws Exception;
  }

  /**
   * Runs the trial with one seed after the other until the time is over, at least once.
   *
   * @throws AssertionError if a trial failed; it names the seed, and its cause is the failure
   */
  public static void tryEach(Trial trial) {
    Long fixed = Long.getLong("ottla.seed");
    if (fixed != null) {
      run(trial, fixed);
      return;
    }
    Random seeds = new Random(System.nanoTime());
    long endNanos = System.nanoTime() + TIME.toNanos();
    int tried = 0;
    do {
      run(trial, seeds.nextLong());
      tried++;
    } while (System.nanoTime() - endNanos < 0);
    System.out.println(tried + " seeds tried");
  }

  private static void run(Trial trial, long seed) {
    try {
      trial.run(seed);
    } catch (Exception | AssertionError e) {
      throw new AssertionError("with -Dottla.seed=" + seed + ": " + e.getMessage(), e);
    }
  }
}
