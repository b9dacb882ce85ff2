package io.ottla.cli.consume;

import io.ottla.cli.terminal.Time;
import io.ottla.client.admin.PartitionDescription;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A place in a topic's partitions at which reading starts or ends. Immutable. */
sealed interface Place {
  /** The first event that is stored. */
  record Beginning() implements Place {}

  /** The next event that will come. */
  record End() implements Place {}

  /** The last {@code count} events of each partition. */
  record Last(long count) implements Place {}

  /** The first event of that time or later, in milliseconds since 1970. */
  record At(long timestampMs) implements Place {}

  /** An exact offset. */
  record Offset(long offset) implements Place {}

  /**
   * Returns the offset of this place in a partition; -1 for a time, whose offset only the server
   * knows.
   */
  default long in(PartitionDescription partition) {
    return switch (this) {
      case Beginning() -> partition.startOffset();
      case End() -> partition.endOffset();
      case Last(long count) -> Math.max(partition.startOffset(), partition.endOffset() - count);
      case At(_) -> -1;
      case Offset(long offset) -> offset;
    };
  }

  /** Reads {@code beginning}, {@code end}, {@code -10}, {@code @time} or an offset. */
  final class PlaceConverter implements ITypeConverter<Place> {
    private static final Pattern LAST = Pattern.compile("-[0-9]{1,18}");
    private static final Pattern OFFSET = Pattern.compile("[0-9]{1,18}");

    @Override
    public Place convert(String text) {
      if (text.equals("beginning")) {
        return new Beginning();
      }
      if (text.equals("end")) {
        return new End();
      }
      if (text.startsWith("@")) {
        return new At(Time.millis(text.substring(1)));
      }
      if (LAST.matcher(text).matches()) {
        return new Last(Long.parseLong(text.substring(1)));
      }
      if (OFFSET.matcher(text).matches()) {
        return new Offset(Long.parseLong(text));
      }
      throw new TypeConversionException(
          "'" + text + "' is neither beginning, end, -COUNT, @TIME nor an offset");
    }
  }
}
