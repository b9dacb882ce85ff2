package io.ottla.demo;

import java.io.Console;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Prints the demo's output and collects failed checks. Not thread-safe. */
final class Report {
  private static final String INDENT = "   ";

  private final PrintStream out;
  private final boolean colored;
  private final List<String> failures = new ArrayList<>();
  private final long startedNanos = System.nanoTime();
  private int checks;
  private int chapters;

  Report(PrintStream out, boolean colored) {
    this.out = out;
    this.colored = colored;
  }

  /**
   * Creates a report that uses color if it writes to a terminal and {@code NO_COLOR} is not set.
   */
  static Report onStandardOutput() {
    boolean terminal =
        Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
    return new Report(System.out, terminal && System.getenv("NO_COLOR") == null);
  }

  void title(String text) {
    out.println(colorize("1", text));
  }

  void chapter(String text) {
    chapters++;
    heading("%-3d%s".formatted(chapters, text));
  }

  void heading(String text) {
    out.println();
    title(text);
  }

  void line(String text) {
    out.println(INDENT + text);
  }

  /**
   * Records and prints the result of a check.
   *
   * @param actual the observed state, printed only if the check failed
   */
  void check(boolean passed, String description, Object actual) {
    checks++;
    if (passed) {
      out.println(INDENT + colorize("32", "✓ ") + description);
    } else {
      failures.add(description + ": " + actual);
      out.println(INDENT + colorize("31", "✗ ") + description + ": " + actual);
    }
  }

  boolean hasFailures() {
    return !failures.isEmpty();
  }

  /** Prints the summary. Returns true if no check has failed. */
  boolean printSummary() {
    out.println();
    if (failures.isEmpty()) {
      long seconds = Duration.ofNanos(System.nanoTime() - startedNanos).toSeconds();
      out.println(colorize("1;32", "all " + checks + " checks passed in " + seconds + " s"));
    } else {
      out.println(colorize("1;31", failures.size() + " of " + checks + " checks failed:"));
      failures.forEach(failure -> out.println(INDENT + failure));
    }
    return failures.isEmpty();
  }

  private String colorize(String ansiCode, String text) {
    return colored ? "\u001b[" + ansiCode + "m" + text + "\u001b[0m" : text;
  }
}
