package io.ottla.security.audit;

import java.util.regex.Pattern;

/** Makes client-supplied text safe for a line of the audit log or the access log. Stateless. */
public final class LogValues {
  /** Stands for a value that is not known. */
  public static final String UNKNOWN = "-";

  private static final Pattern NOT_PRINTABLE = Pattern.compile("[^\\x21-\\x7e]");
  private static final int MAX_CHARACTERS = 200;

  private LogValues() {}

  /**
   * Truncates text to {@value #MAX_CHARACTERS} characters, and replaces every character other than
   * visible ASCII with {@code ?}. Spaces are replaced too, because they separate a line's values.
   */
  public static String sanitize(String text) {
    String truncated = text.length() > MAX_CHARACTERS ? text.substring(0, MAX_CHARACTERS) : text;
    return NOT_PRINTABLE.matcher(truncated).replaceAll("?");
  }
}
