package io.ottla.cli.consume;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.Page;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Prints events up to a maximum count. Not thread-safe. */
final class Printer {
  private final Console console;
  private final EventFormat format;
  private final Set<Integer> reportedPartitions = new HashSet<>();
  private final AtomicLong filterErrors = new AtomicLong();
  private long remaining;

  /** The terminator of the last printed event; null if it has already been written. */
  private byte @Nullable [] pendingTerminator;

  Printer(Console console, EventFormat format, long maxEvents) {
    this.console = console;
    this.format = format;
    this.remaining = maxEvents;
  }

  /** Returns whether the maximum number of events has been printed. */
  boolean isDone() {
    return remaining <= 0;
  }

  /** Returns whether more than this many events may still be printed. */
  boolean needsMoreThan(int eventCount) {
    return remaining > eventCount;
  }

  /**
   * Flushes the output and reports, once per partition, that an open transaction delays the rest.
   */
  void reportOpenTransaction(int partition) {
    flush();
    if (reportedPartitions.add(partition)) {
      console.printMessage("ottla: waiting for an open transaction in partition " + partition);
    }
  }

  /** Warns that a partition ends before the position of its reader. Any thread may call this. */
  void reportTruncation(int partition, long endOffset) {
    console.printMessage(
        "ottla: partition %s was truncated at offset %s; continuing from there"
            .formatted(partition, endOffset));
  }

  /** Warns once that the filter could not be evaluated. Any thread may call this. */
  void reportFilterErrors(Page page) {
    if (page.filterErrors() > 0 && filterErrors.getAndAdd(page.filterErrors()) == 0) {
      console.printMessage(
          "ottla: skipping events for which the filter failed, for example because a field has"
              + " the wrong type");
    }
  }

  /**
   * Throws if the filter has failed on an event that may belong in the output. After the maximum
   * count, such an event may lie beyond the last one printed.
   */
  void requireNoFilterErrors() {
    long count = filterErrors.get();
    if (count > 0 && !isDone()) {
      throw CommandFailure.failed(
          "the output may be incomplete, because the filter failed on %s"
              .formatted(count + (count == 1 ? " event" : " events")));
    }
  }

  /** Prints a warning on standard error. Any thread may call this. */
  void warn(String message) {
    console.printMessage("ottla: " + message);
  }

  void print(ConsumerRecord event) {
    writePendingTerminator();
    format.print(console, event);
    pendingTerminator = format.terminator(event);
    if (!format.isUnterminated(event)) {
      writePendingTerminator();
    }
    remaining--;
  }

  private void writePendingTerminator() {
    if (pendingTerminator != null) {
      console.write(pendingTerminator);
      pendingTerminator = null;
    }
  }

  /**
   * Flushes the output. Terminates the last line first, because a downstream process may be waiting
   * for a complete line.
   */
  void flush() {
    writePendingTerminator();
    console.flush();
  }

  /**
   * Flushes the output for the last time. If the last event was produced from an unterminated line,
   * it stays unterminated unless the output is a terminal.
   */
  void finish() {
    if (console.outIsTerminal()) {
      writePendingTerminator();
    }
    console.flush();
  }
}
