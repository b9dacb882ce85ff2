package io.ottla.torture.matrix;

import io.ottla.torture.run.Run;

/** Prints the steps of a case, with the time since it began. Thread-safe. */
final class CaseLog {
  private final long startNanos = System.nanoTime();

  void print(String message) {
    Run.print("  %5.1f s  %s", (System.nanoTime() - startNanos) / 1e9, message);
  }
}
