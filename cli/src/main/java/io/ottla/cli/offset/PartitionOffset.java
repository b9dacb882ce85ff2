package io.ottla.cli.offset;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A {@code PARTITION:OFFSET} argument, such as {@code 2:17}. Immutable.
 *
 * @param partition the partition number
 * @param offset the offset of the next event to read
 */
record PartitionOffset(int partition, long offset) {
  /** Parses {@code PARTITION:OFFSET}. Neither number may be negative. */
  static final class OffsetConverter implements ITypeConverter<PartitionOffset> {
    @Override
    public PartitionOffset convert(String text) {
      int colon = text.indexOf(':');
      try {
        int partition = Integer.parseInt(text.substring(0, Math.max(colon, 0)));
        long offset = Long.parseLong(text.substring(colon + 1));
        if (partition >= 0 && offset >= 0) {
          return new PartitionOffset(partition, offset);
        }
      } catch (NumberFormatException e) {
        // reported below
      }
      throw new TypeConversionException(
          "expected PARTITION:OFFSET, such as 2:17, but got '" + text + "'");
    }
  }
}
