package io.ottla.server.config;

import java.nio.file.Path;
import java.util.List;

/**
 * The value of a setting as it was written somewhere. Immutable.
 *
 * @param origin the place: a file and its line, a variable, a flag, or "default"
 * @param subject the beginning of a message about the value, which names the place and the setting
 * @param directory the directory at which relative paths begin
 */
record GivenValue(String origin, String subject, List<String> texts, Path directory) {
  private static final Path WORKING_DIRECTORY = Path.of("");

  /** Returns a value from the command line or the environment. */
  static GivenValue outsideOfFiles(String name, List<String> texts) {
    return new GivenValue(name, name, texts, WORKING_DIRECTORY);
  }
}
