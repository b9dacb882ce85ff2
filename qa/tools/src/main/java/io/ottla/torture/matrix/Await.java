package io.ottla.torture.matrix;

import java.io.IOException;
import java.time.Duration;

/** Waits for conditions that a correct deployment eventually meets. Stateless. */
final class Await {
  /** Longer than the server's own timeouts, such as the minute that a split waits for a node. */
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final Duration BACKOFF = Duration.ofMillis(200);

  private Await() {}

  /** An action that is safe to repeat, and that throws until its condition is met. */
  interface Attempt<T> {
    T run() throws IOException, InterruptedException;
  }

  /**
   * Repeats an attempt until it succeeds, and returns its result.
   *
   * @throws IOException with the condition and the last failure, after {@link #TIMEOUT}
   */
  static <T> T until(String condition, Attempt<T> attempt)
      throws IOException, InterruptedException {
    return until(condition, BACKOFF, attempt);
  }

  static <T> T until(String condition, Duration backoff, Attempt<T> attempt)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        return attempt.run();
      } catch (IOException e) {
        if (System.nanoTime() - deadlineNanos > 0) {
          throw new IOException("timed out waiting until " + condition + ": " + e, e);
        }
      }
      Thread.sleep(backoff);
    }
  }
}
