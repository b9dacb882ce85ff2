package io.ottla.cli.terminal;

import io.ottla.platform.quantity.Units;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses the duration or size of an option: an integer with a unit, as in the server's settings. A
 * number without a unit is rejected, even zero. Immutable.
 */
public abstract sealed class QuantityConverter implements ITypeConverter<Long> {
  /** The value of the HTTP API for no limit. */
  private static final long UNLIMITED = -1;

  private final String kind;
  private final Units units;
  private final String examples;

  private QuantityConverter(String kind, Units units, String examples) {
    this.kind = kind;
    this.units = units;
    this.examples = examples;
  }

  @Override
  public Long convert(String text) {
    try {
      return units.parse(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(
          "'%s' is not a %s; write a whole number with a unit (%s), such as %s"
              .formatted(text, kind, units.names(), examples));
    }
  }

  /** Converts a duration to milliseconds. */
  public static final class Millis extends QuantityConverter {
    /** Called by picocli. */
    public Millis() {
      super("duration", Units.DURATIONS, "30s or 24h");
    }
  }

  /** Converts a size to bytes. */
  public static final class Bytes extends QuantityConverter {
    /** Called by picocli. */
    public Bytes() {
      super("size", Units.SIZES, "512KiB or 10GiB");
    }
  }

  /** Converts a duration to milliseconds, and {@code unlimited} to -1. */
  public static final class MillisOrUnlimited extends QuantityConverter {
    /** Called by picocli. */
    public MillisOrUnlimited() {
      super("duration", Units.DURATIONS, "7d, or write unlimited");
    }

    @Override
    public Long convert(String text) {
      return text.equals("unlimited") ? UNLIMITED : super.convert(text);
    }
  }

  /** Converts a size to bytes, and {@code unlimited} to -1. */
  public static final class BytesOrUnlimited extends QuantityConverter {
    /** Called by picocli. */
    public BytesOrUnlimited() {
      super("size", Units.SIZES, "10GiB, or write unlimited");
    }

    @Override
    public Long convert(String text) {
      return text.equals("unlimited") ? UNLIMITED : super.convert(text);
    }
  }
}
