package io.ottla.testkit;

import java.time.Duration;

/**
 * A sleep for throttling generated load, where there is no condition to wait for. A test that waits
 * for something to happen must await that condition instead, because a fixed sleep is either flaky
 * or slow.
 */
public final class LoadPause {
  private LoadPause() {}

  /** Sleeps for the given duration. Returns immediately if it is not positive. */
  public static void pause(Duration duration) throws InterruptedException {
    Thread.sleep(duration);
  }
}
