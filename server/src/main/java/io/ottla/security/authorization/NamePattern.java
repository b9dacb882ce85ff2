package io.ottla.security.authorization;

/**
 * A pattern of names: one name exactly, or all names with a prefix if it ends with {@code *}.
 * Immutable.
 *
 * @param text the pattern as it was written, such as {@code orders-*}
 */
public record NamePattern(String text) {
  /** The pattern of all names. */
  static final NamePattern ANY = new NamePattern("*");

  private static final int MAX_CHARS = 250;

  /** Checks the pattern. */
  public NamePattern {
    int star = text.indexOf('*');
    if (text.isEmpty() || text.length() > MAX_CHARS || (star >= 0 && star < text.length() - 1)) {
      throw new IllegalArgumentException(
          "a pattern is a name, or the beginning of names and then \"*\", not \"" + text + "\"");
    }
  }

  boolean matches(String name) {
    return isPrefix() ? name.regionMatches(0, text, 0, text.length() - 1) : name.equals(text);
  }

  private boolean isPrefix() {
    return text.endsWith("*");
  }

  @Override
  public String toString() {
    return text;
  }
}
