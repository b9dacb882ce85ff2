package io.ottla.cli.consume;

import io.ottla.cli.terminal.Console;
import io.ottla.client.OttlaException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Retries requests that fail with a retriable error, for example during a leader election. Reports
 * each outage once on standard error. Thread-safe.
 */
final class Retrier {
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);

  private final Console console;
  private final Duration timeout;
  private final Duration reportDelay;
  private final AtomicBoolean failureReported = new AtomicBoolean();
  private volatile boolean cancelled;

  /**
   * Creates a retrier.
   *
   * @param timeout how long to retry each request
   * @param reportDelay how long to retry before reporting an error response; the lack of any
   *     response is reported immediately
   */
  Retrier(Console console, Duration timeout, Duration reportDelay) {
    this.console = console;
    this.timeout = timeout;
    this.reportDelay = reportDelay;
  }

  /** Returns a retrier that gives up after 30 s. */
  static Retrier withDefaultTimeout(Console console) {
    return new Retrier(console, Duration.ofSeconds(30), Duration.ofSeconds(2));
  }

  /** Returns a retrier that retries indefinitely, for {@code --follow}. */
  static Retrier withoutTimeout(Console console) {
    return new Retrier(console, Duration.ofNanos(Long.MAX_VALUE), Duration.ofSeconds(2));
  }

  /** Disables retries, including those of calls in progress. */
  void cancel() {
    cancelled = true;
  }

  /**
   * Runs the request until it succeeds, and returns its result.
   *
   * @throws OttlaException the last failure, if it is not retriable, the timeout has expired or
   *     retries were cancelled
   */
  <T> T call(Supplier<T> request) throws InterruptedException {
    long startedNanos = System.nanoTime();
    while (true) {
      try {
        T result = request.get();
        if (failureReported.compareAndSet(true, false)) {
          console.printMessage("ottla: the server is available again");
        }
        return result;
      } catch (OttlaException e) {
        if (Thread.interrupted() || e.code().equals("interrupted")) {
          throw new InterruptedException();
        }
        long elapsedNanos = System.nanoTime() - startedNanos;
        if (cancelled || !e.retriable() || elapsedNanos > timeout.toNanos()) {
          throw e;
        }
        // The client raises no_leader itself, with status 0, even though the server did respond.
        boolean noResponse = e.status() == 0 && !e.code().equals("no_leader");
        if ((noResponse || elapsedNanos > reportDelay.toNanos())
            && failureReported.compareAndSet(false, true)) {
          console.printMessage("ottla: " + e.getMessage() + " (" + e.code() + "); retrying");
        }
        Thread.sleep(RETRY_BACKOFF);
      }
    }
  }
}
