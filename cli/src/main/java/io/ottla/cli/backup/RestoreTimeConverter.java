package io.ottla.cli.backup;

import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.cli.terminal.TimestampConverter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses the time that selects a restore point, in the formats of {@link TimestampConverter}, or as
 * a duration before now. A date alone is rejected, because it leaves both the time of day and the
 * zone to a default.
 */
final class RestoreTimeConverter implements ITypeConverter<Instant> {
  static final String DESCRIPTION =
      "Use the last restore point at or before this time, such as 2026-01-31T12:00+02:00, or 10m"
          + " for ten minutes ago.";

  private static final Pattern DATE = Pattern.compile("[0-9]{4}-[0-9]{2}-[0-9]{2}");
  private static final Pattern DURATION = Pattern.compile("[0-9]+[a-z]+");

  @Override
  public Instant convert(String text) {
    if (DATE.matcher(text).matches()) {
      throw new TypeConversionException(
          "'%1$s' needs a time of day and a zone offset, such as '%1$sT12:00Z'".formatted(text));
    }
    return DURATION.matcher(text).matches()
        ? Instant.now()
            .truncatedTo(ChronoUnit.MILLIS)
            .minusMillis(new QuantityConverter.Millis().convert(text))
        : Instant.ofEpochMilli(TimestampConverter.parseMillis(text));
  }
}
