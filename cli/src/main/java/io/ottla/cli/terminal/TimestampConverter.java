package io.ottla.cli.terminal;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.TemporalAccessor;
import java.util.Locale;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a timestamp argument: epoch milliseconds, or an ISO 8601 date with an optional time of
 * day. As in the HTTP API, a date alone means midnight UTC, and a time of day requires a zone
 * offset, which may be written as {@code Z}, {@code +02}, {@code +0200} or {@code +02:00}.
 */
public final class TimestampConverter implements ITypeConverter<Long> {
  private static final Pattern MILLIS = Pattern.compile("[0-9]{1,18}");
  private static final DateTimeFormatter ISO =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .append(DateTimeFormatter.ISO_LOCAL_DATE)
          .optionalStart()
          .appendPattern("['T'][ ]")
          .append(DateTimeFormatter.ISO_LOCAL_TIME)
          .appendPattern("[XXX][XX][X]")
          .optionalEnd()
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  /**
   * Parses a timestamp into epoch milliseconds.
   *
   * @throws TypeConversionException if the text is not in a supported format
   */
  public static long parseMillis(String text) {
    if (MILLIS.matcher(text).matches()) {
      return Long.parseLong(text);
    }
    try {
      TemporalAccessor parsed =
          ISO.parseBest(text, OffsetDateTime::from, LocalDateTime::from, LocalDate::from);
      return toInstant(text, parsed).toEpochMilli();
    } catch (DateTimeException | ArithmeticException e) {
      throw new TypeConversionException(
          "'"
              + text
              + "' is not a valid time; use a format such as 2026-01-31, 2026-01-31T12:00+02:00"
              + " or 1764000000000 (epoch milliseconds)");
    }
  }

  private static Instant toInstant(String text, TemporalAccessor parsed) {
    return switch (parsed) {
      case OffsetDateTime dateTime -> dateTime.toInstant();
      case LocalDateTime local ->
          throw missingOffset(text, ZoneId.systemDefault().getRules().getOffset(local));
      default -> LocalDate.from(parsed).atTime(LocalTime.MIDNIGHT).toInstant(ZoneOffset.UTC);
    };
  }

  static TypeConversionException missingOffset(String text, ZoneOffset localOffset) {
    String message = "'%1$s' has no zone offset; write '%1$sZ' for UTC".formatted(text);
    if (!localOffset.equals(ZoneOffset.UTC)) {
      message += ", or '%s%s' for local time".formatted(text, localOffset);
    }
    return new TypeConversionException(message);
  }

  @Override
  public Long convert(String text) {
    return parseMillis(text);
  }
}
