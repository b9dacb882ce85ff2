package io.ottla.server.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.ParseResult;

/**
 * The settings of a server, checked, with the origin of each. A flag comes before a variable, a
 * variable before the configuration file, and the file before the default. Immutable.
 */
public final class Configuration {
  /** A value with its origin, and the beginning of messages about it. */
  private record ConfiguredValue(Object object, String origin, String subject) {}

  private static final int MOST_SHOWN = 100;

  private final Map<Setting<?>, ConfiguredValue> values = new HashMap<>();

  private Configuration() {}

  /**
   * Reads the settings of a command with {@link SettingFlags}.
   *
   * @param environment the environment variables
   * @throws InvalidConfigurationException if anything is wrong, with all mistakes at once
   */
  public static Configuration read(ParseResult flags, Map<String, String> environment)
      throws InvalidConfigurationException {
    Configuration configuration = new Configuration();
    List<String> mistakes = new ArrayList<>();
    for (Setting<?> setting : Settings.all()) {
      setting
          .defaultText()
          .map(text -> GivenValue.outsideOfFiles("default", List.of(text)))
          .ifPresent(given -> configuration.put(setting, given, mistakes));
    }
    Optional<Path> file = SettingFlags.file(flags, environment);
    if (file.isPresent()) {
      configuration.putAll(ConfigurationFile.read(file.get(), mistakes), mistakes);
    }
    configuration.putAll(SettingVariables.read(environment, mistakes), mistakes);
    configuration.putAll(SettingFlags.read(flags), mistakes);
    if (mistakes.isEmpty()) {
      mistakes.addAll(Consistency.mistakesIn(configuration));
    }
    if (!mistakes.isEmpty()) {
      throw new InvalidConfigurationException(mistakes);
    }
    return configuration;
  }

  /** Returns the configuration for these flags alone, without a file and without variables. */
  static Configuration of(String... flags) throws InvalidConfigurationException {
    return read(SettingFlags.parse(flags), Map.of());
  }

  private void putAll(Map<Setting<?>, GivenValue> given, List<String> mistakes) {
    given.forEach((setting, value) -> put(setting, value, mistakes));
  }

  private void put(Setting<?> setting, GivenValue given, List<String> mistakes) {
    try {
      Object object = setting.type().read(given.texts(), given.directory());
      values.put(setting, new ConfiguredValue(object, given.origin(), given.subject()));
    } catch (IllegalArgumentException e) {
      mistakes.add(
          "%s must be %s, not \"%s\""
              .formatted(given.subject(), setting.type().form(), shown(given.texts())));
    }
  }

  /** Returns the value of a setting that has a default. */
  public <T> T get(Setting<T> setting) {
    return find(setting).orElseThrow();
  }

  /** Returns the value of a setting; empty if it has no default and is not set. */
  @SuppressWarnings("unchecked") // the setting's own type has read the object
  public <T> Optional<T> find(Setting<T> setting) {
    return Optional.ofNullable(values.get(setting)).map(value -> (T) value.object());
  }

  /**
   * Returns the lines of a configuration file with these settings. A comment behind each value has
   * its origin, and secrets are masked.
   */
  public List<String> lines() {
    return ConfigurationText.lines(this);
  }

  /** Returns the origin of a value, such as a file with a line; empty if there is no value. */
  Optional<String> origin(Setting<?> setting) {
    return Optional.ofNullable(values.get(setting)).map(ConfiguredValue::origin);
  }

  /**
   * Returns the refusal of a value that has the right type and still cannot be used.
   *
   * @param reason the rest of the sentence, behind the place and the name of the setting
   */
  public InvalidConfigurationException refusal(Setting<?> setting, String reason) {
    return new InvalidConfigurationException(List.of(mistake(setting, reason)));
  }

  /** Returns the sentence of a {@link #refusal}. */
  String mistake(Setting<?> setting, String reason) {
    ConfiguredValue value = values.get(setting);
    return (value == null ? setting.key() : value.subject()) + " " + reason;
  }

  /** Returns a text for a message: on one line, and not long. */
  private static String shown(List<String> texts) {
    String text = String.join(",", texts).replaceAll("\\p{Cntrl}", "?");
    return text.length() > MOST_SHOWN ? text.substring(0, MOST_SHOWN) + "…" : text;
  }
}
