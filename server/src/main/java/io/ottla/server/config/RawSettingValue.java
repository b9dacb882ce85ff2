package io.ottla.server.config;

import java.nio.file.Path;
import java.util.List;

/**
 * The unparsed value of a setting. Immutable.
 *
 * @param origin the source of the value: a file and line number, an environment variable, a flag,
 *     or "default"
 * @param errorPrefix the prefix for error messages, which identifies the origin and the setting
 * @param baseDirectory the directory against which relative paths are resolved
 */
record RawSettingValue(String origin, String errorPrefix, List<String> texts, Path baseDirectory) {
  private static final Path WORKING_DIRECTORY = Path.of("");

  /**
   * Returns a value from a flag, environment variable or default. Its relative paths are resolved
   * against the working directory.
   */
  static RawSettingValue of(String origin, List<String> texts) {
    return new RawSettingValue(origin, origin, texts, WORKING_DIRECTORY);
  }
}
