package io.ottla.driver;

import java.time.Duration;

/** The limit of a wait whose caller names none. It is long enough to detect only a hang. */
public final class DefaultTimeout {
  /** Default: 2 minutes. {@code -Dottla.hang.seconds=N} changes it. */
  public static final Duration DURATION =
      Duration.ofSeconds(Integer.getInteger("ottla.hang.seconds", 120));

  private DefaultTimeout() {}
}
