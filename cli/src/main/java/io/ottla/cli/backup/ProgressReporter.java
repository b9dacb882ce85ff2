package io.ottla.cli.backup;

import io.ottla.cli.terminal.Console;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * Shows the progress of a long operation on standard error, from a background thread. On a terminal
 * it redraws one line twice per second. Otherwise it prints a line every 30 seconds. Thread-safe.
 */
final class ProgressReporter implements AutoCloseable {
  private static final Duration TERMINAL_INTERVAL = Duration.ofMillis(500);
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(30);
  private static final String CLEAR_LINE = "\r\033[K";
  private static final double MIB = 1 << 20;

  private final Console console;
  private final Supplier<Step> currentStep;
  private final Thread thread = Thread.ofPlatform().daemon().name("progress").unstarted(this::run);

  /**
   * A step of an operation.
   *
   * @param totalBytes 0 if the step has no known size
   */
  record Step(String phase, long doneBytes, long totalBytes) {
    Step(String phase) {
      this(phase, 0, 0);
    }

    String format(Duration elapsed) {
      String amount =
          totalBytes == 0
              ? ""
              : String.format(
                  Locale.ROOT,
                  ": %,.1f of %,.1f MiB, %d %%",
                  doneBytes / MIB,
                  totalBytes / MIB,
                  100 * Math.min(doneBytes, totalBytes) / totalBytes);
      return phase + amount + " (" + elapsed.toSeconds() + " s)";
    }
  }

  private ProgressReporter(Console console, Supplier<Step> currentStep) {
    this.console = console;
    this.currentStep = currentStep;
  }

  /** Starts reporting. The supplier may block, but must return when its thread is interrupted. */
  static ProgressReporter start(Console console, Supplier<Step> currentStep) {
    var reporter = new ProgressReporter(console, currentStep);
    reporter.thread.start();
    return reporter;
  }

  private void run() {
    long startNanos = System.nanoTime();
    boolean hasDrawn = false;
    try {
      while (true) {
        Thread.sleep(console.errIsTerminal() ? TERMINAL_INTERVAL : LOG_INTERVAL);
        String line = currentStep.get().format(Duration.ofNanos(System.nanoTime() - startNanos));
        if (console.errIsTerminal()) {
          console.printPartialMessage(CLEAR_LINE + line);
          hasDrawn = true;
        } else {
          console.printMessage(line);
        }
      }
    } catch (InterruptedException e) {
      if (hasDrawn) {
        console.printPartialMessage(CLEAR_LINE);
      }
    }
  }

  /** Stops reporting, and clears the line on a terminal. */
  @Override
  public void close() {
    thread.interrupt();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
