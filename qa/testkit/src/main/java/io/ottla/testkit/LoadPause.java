package io.ottla.testkit;

import java.time.Duration;

/**
 * A pause between two steps of a load. A load has no event to wait for: its pace is what the test
 * chooses. A test that waits for something to happen awaits that instead, because a fixed time is
 * either too short or wasted.
 */
public final class LoadPause {
  private LoadPause() {}

  /** Returns after the given time, or at once if the time is not positive. */
  public static void pause(Duration time) throws InterruptedException {
    Thread.sleep(time);
  }
}
