package io.ottla.http.json;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads times as people and programs write them (ISO 8601, RFC 3339). A date alone is its midnight
 * in UTC; a date with a time needs a zone. Seconds may be left out, and so may the colon and the
 * minutes of a zone. Week dates and ordinal dates are not read.
 */
public final class IsoTime {
  /** The accepted formats. A space before an offset was a plus sign until the query was decoded. */
  private static final Pattern TIME =
      Pattern.compile(
          "(\\d{4})-(\\d\\d)-(\\d\\d)"
              + "([Tt ](\\d\\d):(\\d\\d)(:(\\d\\d)([.,](\\d{1,9}))?)?"
              + "([Zz]|([+ -])(\\d\\d):?(\\d\\d)?))?");

  private static final int NANO_DIGITS = 9;

  private IsoTime() {}

  /** Returns the time; empty if the text has none of these formats. */
  public static Optional<Instant> parse(String text) {
    Matcher parts = TIME.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    try {
      LocalDate date = LocalDate.of(number(parts, 1), number(parts, 2), number(parts, 3));
      if (parts.group(4) == null) {
        return Optional.of(date.atStartOfDay().toInstant(ZoneOffset.UTC));
      }
      LocalTime time =
          LocalTime.of(number(parts, 5), number(parts, 6), number(parts, 8), nanos(parts));
      return Optional.of(date.atTime(time).toInstant(offset(parts)));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  private static int nanos(Matcher parts) {
    String digits = parts.group(10);
    return digits == null
        ? 0
        : Integer.parseInt(digits + "0".repeat(NANO_DIGITS - digits.length()));
  }

  private static ZoneOffset offset(Matcher parts) {
    if (parts.group(12) == null) {
      return ZoneOffset.UTC;
    }
    int sign = parts.group(12).equals("-") ? -1 : 1;
    return ZoneOffset.ofHoursMinutes(sign * number(parts, 13), sign * number(parts, 14));
  }

  private static int number(Matcher parts, int group) {
    return parts.group(group) == null ? 0 : Integer.parseInt(parts.group(group));
  }
}
