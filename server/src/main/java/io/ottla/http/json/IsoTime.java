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
 * Parses common ISO 8601 and RFC 3339 timestamps. A date without a time means midnight UTC; a date
 * with a time requires a zone offset. Seconds are optional, as are the colon and minutes of the
 * offset. Week dates and ordinal dates are not supported.
 */
public final class IsoTime {
  /**
   * The accepted formats. A space may replace the offset's plus sign, because query decoding turns
   * {@code +} into a space.
   */
  private static final Pattern TIME =
      Pattern.compile(
          "(\\d{4})-(\\d\\d)-(\\d\\d)"
              + "([Tt ](\\d\\d):(\\d\\d)(:(\\d\\d)([.,](\\d{1,9}))?)?"
              + "([Zz]|([+ -])(\\d\\d):?(\\d\\d)?))?");

  private static final int NANO_DIGITS = 9;

  private IsoTime() {}

  /**
   * Returns the parsed instant, or empty if the text is not a valid timestamp in a supported
   * format.
   */
  public static Optional<Instant> parse(String text) {
    Matcher matcher = TIME.matcher(text);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    try {
      LocalDate date =
          LocalDate.of(intGroup(matcher, 1), intGroup(matcher, 2), intGroup(matcher, 3));
      if (matcher.group(4) == null) {
        return Optional.of(date.atStartOfDay().toInstant(ZoneOffset.UTC));
      }
      LocalTime time =
          LocalTime.of(
              intGroup(matcher, 5), intGroup(matcher, 6), intGroup(matcher, 8), nanos(matcher));
      return Optional.of(date.atTime(time).toInstant(offset(matcher)));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  private static int nanos(Matcher matcher) {
    String digits = matcher.group(10);
    return digits == null
        ? 0
        : Integer.parseInt(digits + "0".repeat(NANO_DIGITS - digits.length()));
  }

  private static ZoneOffset offset(Matcher matcher) {
    if (matcher.group(12) == null) {
      return ZoneOffset.UTC;
    }
    int sign = matcher.group(12).equals("-") ? -1 : 1;
    return ZoneOffset.ofHoursMinutes(sign * intGroup(matcher, 13), sign * intGroup(matcher, 14));
  }

  private static int intGroup(Matcher matcher, int group) {
    return matcher.group(group) == null ? 0 : Integer.parseInt(matcher.group(group));
  }
}
