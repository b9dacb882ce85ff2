package io.ottla.testkit;

import io.ottla.driver.DefaultTimeout;
import java.time.Duration;

/**
 * The time after which a test considers a step to hang. It is far longer than any step takes on a
 * busy machine, so it says nothing about speed.
 */
public final class HangTimeout {
  /**
   * The limit of one wait, such as for a condition, a response or a process. Default: 2 minutes.
   * {@code -Dottla.hang.seconds=N} changes it, for example to see an expected failure sooner.
   */
  public static final Duration DURATION = DefaultTimeout.DURATION;

  /** {@link #DURATION} in seconds. */
  public static final long SECONDS = DURATION.toSeconds();

  /** {@link #DURATION} in milliseconds. */
  public static final int MILLIS = Math.toIntExact(DURATION.toMillis());

  private HangTimeout() {}
}
