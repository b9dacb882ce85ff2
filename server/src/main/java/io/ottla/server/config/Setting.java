package io.ottla.server.config;

import io.ottla.platform.stability.Stability;
import java.util.Locale;
import java.util.Optional;

/**
 * The definition of a server setting. Its flag and environment variable are derived from its key.
 * Immutable.
 *
 * @param key the dot-separated path in the configuration file, such as {@code log.level}
 * @param defaultText the unparsed default value; empty if there is none
 * @param description the help text, to which the default value is appended
 */
public record Setting<T>(
    String key,
    Stability stability,
    ValueType<T> type,
    Optional<String> defaultText,
    String description) {
  static final String VARIABLE_PREFIX = "OTTLA_";

  /**
   * Returns the option of {@code ./ottla serve}, such as {@code --log-level} for {@code log.level}.
   */
  String flag() {
    return "--" + key.replace('.', '-').replace('_', '-');
  }

  /** Returns the environment variable, such as {@code OTTLA_LOG_LEVEL} for {@code log.level}. */
  String variable() {
    return VARIABLE_PREFIX + key.replace('.', '_').toUpperCase(Locale.ROOT);
  }
}
