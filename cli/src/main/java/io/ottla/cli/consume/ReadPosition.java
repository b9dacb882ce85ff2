package io.ottla.cli.consume;

import io.ottla.cli.terminal.TimestampConverter;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A position in a topic's partitions at which consuming starts or stops. Immutable. */
sealed interface ReadPosition {
  /** The log start offset. */
  record Earliest() implements ReadPosition {}

  /** The last stable offset as a start position, and the log end offset as a stop position. */
  record Latest() implements ReadPosition {}

  /** The last {@code count} events of each partition. */
  record Last(long count) implements ReadPosition {}

  /** The first event at or after a timestamp, in epoch milliseconds. */
  record Timestamp(long timestampMs) implements ReadPosition {}

  /** An exact offset. */
  record Offset(long offset) implements ReadPosition {}

  /**
   * Resolves this position to an offset in the partition. Must not be called for a timestamp, which
   * only the server can resolve.
   */
  default long offsetIn(PartitionBounds partition) {
    return switch (this) {
      case Earliest() -> partition.startOffset();
      case Latest() -> partition.lastStableOffset();
      case Last(long count) ->
          Math.max(partition.startOffset(), partition.lastStableOffset() - count);
      case Timestamp(_) -> throw new IllegalStateException("a timestamp has no known offset");
      case Offset(long offset) -> offset;
    };
  }

  /**
   * Like {@link #offsetIn}, but for a stop position, where the end includes every acknowledged
   * event.
   */
  default long stopOffsetIn(PartitionBounds partition) {
    return this instanceof Latest ? partition.endOffset() : offsetIn(partition);
  }

  /**
   * Parses {@code earliest}, {@code latest}, {@code -10}, an ISO 8601 time or an offset. A number
   * is an offset, and never epoch milliseconds.
   */
  final class Converter implements ITypeConverter<ReadPosition> {
    private static final Pattern LAST = Pattern.compile("-[0-9]{1,18}");
    private static final Pattern TIME = Pattern.compile("[0-9]{4}-");
    private static final Pattern OFFSET = Pattern.compile("[0-9]{1,18}");

    @Override
    public ReadPosition convert(String text) {
      if (text.equals("earliest")) {
        return new Earliest();
      }
      if (text.equals("latest")) {
        return new Latest();
      }
      if (TIME.matcher(text).lookingAt()) {
        return new Timestamp(TimestampConverter.parseMillis(text));
      }
      if (LAST.matcher(text).matches()) {
        return new Last(Long.parseLong(text.substring(1)));
      }
      if (OFFSET.matcher(text).matches()) {
        return new Offset(Long.parseLong(text));
      }
      throw new TypeConversionException(
          "invalid position '"
              + text
              + "'; use earliest, latest, -COUNT, an offset, or a time such as 2026-01-31T12:00Z");
    }
  }
}
