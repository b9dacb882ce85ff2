package io.ottla.platform.stability;

import java.util.Locale;

/**
 * Which releases may change a setting or a metric incompatibly. See {@code
 * docs/reference/stability.md}.
 */
public enum Stability {
  /** Only a major release. */
  STABLE,
  /** A minor release, with an entry in the changelog. */
  EXPERIMENTAL,
  /** Any release, without notice. */
  INTERNAL;

  /** Returns the sentence for a help text, such as {@code Stability: stable.} */
  public String helpText() {
    return "Stability: " + name().toLowerCase(Locale.ROOT) + ".";
  }
}
