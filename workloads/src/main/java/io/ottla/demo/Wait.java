package io.ottla.demo;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;

/** One wait of the demo, which starts when this object is created. Immutable. */
final class Wait {
  /**
   * The limit of every wait and request. It only detects hangs: the demo checks correctness, and
   * must pass on a slow or busy machine.
   */
  static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final Duration BACKOFF = Duration.ofMillis(50);

  private final long startedNanos = System.nanoTime();

  /** A query of the server. */
  interface Query<T> {
    T run() throws IOException, InterruptedException;
  }

  /**
   * Repeats the query until its result is acceptable or the wait has expired. Returns the last
   * result, which the caller must check.
   */
  <T> T until(Query<T> query, Predicate<T> isAcceptable) throws IOException, InterruptedException {
    T result = query.run();
    while (!isAcceptable.test(result) && backOff()) {
      result = query.run();
    }
    return result;
  }

  /** Pauses before another attempt. Returns false if the wait has expired. */
  boolean backOff() throws InterruptedException {
    Thread.sleep(BACKOFF);
    return !hasExpired();
  }

  boolean hasExpired() {
    return elapsed().compareTo(TIMEOUT) > 0;
  }

  Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startedNanos);
  }

  double elapsedSeconds() {
    return elapsed().toMillis() / 1e3;
  }
}
