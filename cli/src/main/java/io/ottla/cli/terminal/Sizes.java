package io.ottla.cli.terminal;

import java.util.List;
import java.util.Locale;

/** Formats sizes for tables. */
public final class Sizes {
  private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

  private Sizes() {}

  /** Returns a size in the largest binary unit that it reaches, such as {@code 1.5 GiB}. */
  public static String format(long sizeBytes) {
    if (sizeBytes < 1024) {
      return sizeBytes + " B";
    }
    int exponent = (Long.SIZE - 1 - Long.numberOfLeadingZeros(sizeBytes)) / 10;
    double value = (double) sizeBytes / (1L << (10 * exponent));
    return String.format(Locale.ROOT, "%.1f %s", value, UNITS.get(exponent - 1));
  }
}
