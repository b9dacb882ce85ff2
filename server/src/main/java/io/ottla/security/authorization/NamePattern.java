package io.ottla.security.authorization;

/**
 * A pattern that matches one exact name, or a name prefix if it ends with {@code *}. Immutable.
 *
 * @param text the pattern, such as {@code orders-*}; 1 to 250 characters
 */
public record NamePattern(String text) {
  /** Matches every name. */
  static final NamePattern ANY = new NamePattern("*");

  private static final int MAX_CHARS = 250;

  /**
   * Validates the pattern.
   *
   * @throws IllegalArgumentException if it is empty, is too long or has a {@code *} before its end
   */
  public NamePattern {
    int star = text.indexOf('*');
    if (text.isEmpty() || text.length() > MAX_CHARS || (star >= 0 && star < text.length() - 1)) {
      throw new IllegalArgumentException(
          "a pattern must be a name, or a prefix followed by \"*\", not \"" + text + "\"");
    }
  }

  public boolean matches(String name) {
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
