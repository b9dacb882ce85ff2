package io.ottla.cli.consume;

import io.ottla.cli.terminal.Console;
import io.ottla.client.OttlaException;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Implements {@code --lag}: queries the lag every two seconds on its own thread, and prints it when
 * it changes, until it is closed. Thread-safe.
 */
final class LagReporter implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final Thread thread;

  /**
   * Starts the thread.
   *
   * @param lagSupplier queries the server for the lag, in events
   */
  LagReporter(Console console, LongSupplier lagSupplier) {
    thread = Thread.ofVirtual().name("lag").start(() -> run(console, lagSupplier));
  }

  private static void run(Console console, LongSupplier lagSupplier) {
    Long reportedLag = null;
    try {
      while (true) {
        try {
          long lag = lagSupplier.getAsLong();
          if (reportedLag == null || lag != reportedLag) {
            console.printMessage(lag + " events behind");
            reportedLag = lag;
          }
        } catch (OttlaException e) {
          // The consume loop reports failed requests.
        }
        Thread.sleep(INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
