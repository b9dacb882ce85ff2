package io.ottla.benchmarks.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Counts the events of one topic in a JSON, NDJSON or server-sent events response, and verifies
 * that the offsets of each partition are consecutive. Not thread-safe.
 *
 * <p>Instead of parsing JSON, the scanner matches the following event prefix. This works because
 * benchmark values contain no braces.
 *
 * <pre>
 * {"topic":"name","partition":1,"offset":17,…
 * </pre>
 */
public final class EventScanner {
  private static final byte[] OFFSET = ascii(",\"offset\":");
  private static final byte[] VALUE = ascii("\"value\":\"");

  private final byte[] eventPrefix;
  private final long[] nextOffsets;
  private final @Nullable TimeSink timeSink;
  private Phase phase = Phase.SEEK;
  private int matchedBytes;
  private long number;
  private int partition;
  private long events;

  private enum Phase {
    SEEK,
    PREFIX,
    PARTITION,
    OFFSET_NAME,
    OFFSET_NUMBER,
    VALUE_NAME,
    VALUE_DIGITS
  }

  /** Receives the send time that is encoded at the start of each event value. */
  @FunctionalInterface
  public interface TimeSink {
    /** Called once per event. */
    void accept(long sentNanos);
  }

  private EventScanner(String topic, int partitions, @Nullable TimeSink timeSink) {
    this.eventPrefix = ascii("{\"topic\":\"" + topic + "\",\"partition\":");
    this.nextOffsets = new long[partitions];
    this.timeSink = timeSink;
  }

  /** Creates a scanner that expects every partition to start at offset 0. */
  public static EventScanner of(String topic, int partitions) {
    return new EventScanner(topic, partitions, null);
  }

  /**
   * Like {@link #of}, but also reports the decimal number at the start of each value to {@code
   * timeSink}. Values must be JSON strings.
   */
  public static EventScanner withTimes(String topic, int partitions, TimeSink timeSink) {
    return new EventScanner(topic, partitions, timeSink);
  }

  /** Returns the number of events scanned so far. */
  public long events() {
    return events;
  }

  public long nextOffset(int partitionIndex) {
    return nextOffsets[partitionIndex];
  }

  /**
   * Scans {@code bytes[from, to)}. An event may be split across calls at any byte.
   *
   * @throws IOException if an event does not have the next offset of its partition
   */
  public void scan(byte[] bytes, int from, int to) throws IOException {
    int position = from;
    while (position < to) {
      switch (phase) {
        case SEEK -> {
          while (position < to && bytes[position] != '{') {
            position++;
          }
          if (position < to) {
            transitionTo(Phase.PREFIX);
          }
        }
        case PREFIX -> position = match(bytes[position], eventPrefix, Phase.PARTITION, position);
        case PARTITION -> position = scanPartition(bytes[position], position);
        case OFFSET_NAME ->
            position = match(bytes[position], OFFSET, Phase.OFFSET_NUMBER, position);
        case OFFSET_NUMBER -> position = scanOffset(bytes[position], position);
        case VALUE_NAME -> position = seekValue(bytes[position], position);
        case VALUE_DIGITS -> position = scanValue(bytes[position], position);
      }
    }
  }

  private void transitionTo(Phase next) {
    phase = next;
    matchedBytes = 0;
    number = 0;
  }

  /**
   * Consumes the byte if it is the next one of {@code expected}. Otherwise restarts the search for
   * an event at that byte. Returns the new position.
   */
  private int match(byte next, byte[] expected, Phase nextPhase, int position) {
    if (next != expected[matchedBytes]) {
      // Do not consume the byte: it may be the opening brace of the next event.
      phase = Phase.SEEK;
      return position;
    }
    if (++matchedBytes == expected.length) {
      transitionTo(nextPhase);
    }
    return position + 1;
  }

  private boolean appendDigit(byte next) {
    boolean digit = next >= '0' && next <= '9';
    if (digit) {
      number = number * 10 + (next - '0');
    }
    return digit;
  }

  private int scanPartition(byte next, int position) {
    if (appendDigit(next)) {
      return position + 1;
    }
    partition = (int) number;
    transitionTo(Phase.OFFSET_NAME);
    return position;
  }

  private int scanOffset(byte next, int position) throws IOException {
    if (appendDigit(next)) {
      return position + 1;
    }
    if (number != nextOffsets[partition]) {
      throw new IOException(
          "partition %d: got offset %d, expected %d"
              .formatted(partition, number, nextOffsets[partition]));
    }
    nextOffsets[partition]++;
    events++;
    transitionTo(timeSink == null ? Phase.SEEK : Phase.VALUE_NAME);
    return position;
  }

  private int seekValue(byte next, int position) {
    matchedBytes = next == VALUE[matchedBytes] ? matchedBytes + 1 : next == VALUE[0] ? 1 : 0;
    if (matchedBytes == VALUE.length) {
      transitionTo(Phase.VALUE_DIGITS);
    }
    return position + 1;
  }

  private int scanValue(byte next, int position) {
    if (appendDigit(next)) {
      return position + 1;
    }
    if (timeSink != null) {
      timeSink.accept(number);
    }
    phase = Phase.SEEK;
    return position;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
