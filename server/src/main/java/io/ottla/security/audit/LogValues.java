package io.ottla.security.audit;

import java.util.HexFormat;
import java.util.regex.Pattern;

/** Makes client-supplied text safe for a line of the audit log or the access log. Stateless. */
public final class LogValues {
  /** Stands for a value that is not known. */
  public static final String UNKNOWN = "-";

  private static final Pattern NOT_PRINTABLE = Pattern.compile("[^\\x21-\\x7e]");
  private static final int MAX_CHARACTERS = 200;
  private static final int MAX_FIELD_CHARACTERS = 1_000;

  /** A token's text. Group 1 is its public part. */
  private static final Pattern TOKEN = Pattern.compile("(ottla_[0-9A-Za-z]{8}_)[0-9A-Za-z]{32}");

  private LogValues() {}

  /**
   * Truncates text to {@value #MAX_CHARACTERS} characters, and replaces every character other than
   * visible ASCII with {@code ?}. Spaces are replaced too, because they separate a line's values.
   */
  public static String sanitize(String text) {
    String truncated = text.length() > MAX_CHARACTERS ? text.substring(0, MAX_CHARACTERS) : text;
    return NOT_PRINTABLE.matcher(truncated).replaceAll("?");
  }

  /**
   * Removes the secret from a token that a client has mistaken for its name, as in a revocation.
   */
  static String hideTokens(String text) {
    return TOKEN.matcher(text).replaceAll("$1(hidden)");
  }

  /** Truncates text to {@value #MAX_FIELD_CHARACTERS} characters, and marks it if it was longer. */
  static String abbreviate(String text) {
    if (text.length() <= MAX_FIELD_CHARACTERS) {
      return text;
    }
    boolean splitsPair = Character.isHighSurrogate(text.charAt(MAX_FIELD_CHARACTERS - 1));
    return text.substring(0, MAX_FIELD_CHARACTERS - (splitsPair ? 1 : 0)) + "…";
  }

  /** Replaces quotes, backslashes, spaces and all but visible ASCII with the escapes of JSON. */
  static String escape(String text) {
    StringBuilder escaped = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c > ' ' && c <= '~' && c != '"' && c != '\\') {
        escaped.append(c);
      } else {
        escaped.append("\\u").append(HexFormat.of().toHexDigits(c));
      }
    }
    return escaped.toString();
  }
}
