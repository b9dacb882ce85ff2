package io.ottla.platform.text;

import java.util.regex.Pattern;

/** Formats the commands that messages suggest. Stateless. */
public final class Shell {
  /** A word may not begin with an equals sign, which zsh would expand. */
  private static final Pattern PLAIN_WORD = Pattern.compile("(?!=)[\\w./:,@=-]+");

  private Shell() {}

  /** Quotes a word for a POSIX shell, unless that is unnecessary. */
  public static String quote(String word) {
    return PLAIN_WORD.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
