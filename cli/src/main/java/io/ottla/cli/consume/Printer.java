package io.ottla.cli.consume;

import io.ottla.cli.terminal.Console;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.JsonEvent;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Prints events up to a maximum count. Not thread-safe, except for {@link #nextOffsets}. */
final class Printer {
  private final Console console;
  private final EventFormat format;
  private final Map<Integer, Long> nextOffsets = new ConcurrentHashMap<>();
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

  void print(JsonEvent event) {
    writePendingTerminator();
    format.print(console, event);
    ConsumerRecord record = event.record();
    pendingTerminator = format.terminator(record);
    if (!format.isUnterminated(record)) {
      writePendingTerminator();
    }
    nextOffsets.put(record.partition(), record.offset() + 1);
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

  /** Returns a live map from each partition to the offset after its last printed event. */
  Map<Integer, Long> nextOffsets() {
    return nextOffsets;
  }
}
