package io.ottla.server.config;

import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.storage.bucket.BucketUrl;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.ParseResult;

/**
 * The validated settings of a server, with the origin of each value. In order of precedence, values
 * come from flags, environment variables, the configuration file and defaults. Immutable.
 */
public final class Configuration {
  /** A parsed value with its origin and the prefix for error messages about it. */
  private record ConfiguredValue(Object parsed, String origin, String errorPrefix) {}

  private static final int MAX_DISPLAY_CHARS = 100;
  private static final String DEFAULT_ORIGIN = "default";
  private static final String DEV_ORIGIN = "default with dev";

  private final Map<Setting<?>, ConfiguredValue> values = new HashMap<>();

  private final List<Configuration> otherIssuers = new ArrayList<>();

  private Configuration() {}

  /**
   * Reads and validates the configuration from all sources.
   *
   * @param flags the parsed arguments of a command that uses {@link SettingFlags}
   * @param environment the environment variables
   * @throws InvalidConfigurationException if the configuration is invalid; it lists all errors
   *     found
   */
  public static Configuration read(ParseResult flags, Map<String, String> environment)
      throws InvalidConfigurationException {
    List<String> errors = new ArrayList<>();
    Configuration configuration = defaults(errors);
    // The launcher lowers this default to the limit of the container or machine.
    Optional.ofNullable(System.getProperty("ottla.default.memory"))
        .map(text -> RawSettingValue.of(DEFAULT_ORIGIN, List.of(text)))
        .ifPresent(raw -> configuration.put(Settings.MEMORY, raw, errors));
    Optional<Path> file = SettingFlags.configFile(flags, environment);
    if (file.isPresent()) {
      configuration.putAll(ConfigurationFile.read(file.get(), "", errors), errors);
    }
    configuration.putAll(SettingVariables.read(environment, errors), errors);
    configuration.putAll(SettingFlags.read(flags), errors);
    if (configuration.get(Settings.DEV)) {
      configuration.applyDevDefaults(errors);
    }
    for (Path path : configuration.find(Settings.OIDC_OTHER_ISSUERS).orElse(List.of())) {
      configuration.otherIssuers.add(readOtherIssuer(path, errors));
    }
    if (errors.isEmpty()) {
      errors.addAll(ConfigurationValidator.validate(configuration));
    }
    if (!errors.isEmpty()) {
      throw new InvalidConfigurationException(errors);
    }
    return configuration;
  }

  private static Configuration defaults(List<String> errors) {
    Configuration configuration = new Configuration();
    for (Setting<?> setting : Settings.all()) {
      setting
          .defaultText()
          .map(text -> RawSettingValue.of(DEFAULT_ORIGIN, List.of(text)))
          .ifPresent(raw -> configuration.put(setting, raw, errors));
    }
    return configuration;
  }

  private static Configuration readOtherIssuer(Path file, List<String> errors) {
    Configuration provider = defaults(errors);
    provider.putAll(ConfigurationFile.read(file, "oidc.", errors), errors);
    if (provider.find(Settings.OIDC_ISSUER).isEmpty()) {
      errors.add(file + " must set issuer");
    }
    Stream.of(Settings.OIDC_OTHER_ISSUERS, Settings.OIDC_CONSOLE_CLIENT_ID)
        .filter(setting -> provider.find(setting).isPresent())
        .forEach(
            setting -> errors.add(provider.errorMessage(setting, "is not allowed in this file")));
    return provider;
  }

  /** Returns the {@code oidc} settings of each identity provider, beginning with this object. */
  public List<Configuration> identityProviders() {
    return Stream.concat(Stream.of(this), otherIssuers.stream())
        .filter(provider -> provider.find(Settings.OIDC_ISSUER).isPresent())
        .toList();
  }

  private void applyDevDefaults(List<String> errors) {
    for (Setting<Boolean> setting :
        List.of(Settings.CREATE_CLUSTER, Settings.KAFKA_AUTO_CREATE_TOPICS, Settings.INSECURE)) {
      if (isDefault(setting)) {
        put(setting, RawSettingValue.of(DEV_ORIGIN, List.of("true")), errors);
      }
    }
    // Such a server is usually in a container, with one port published to its host.
    if (find(Settings.KAFKA_ADVERTISED).isEmpty() && listensOnAllInterfaces()) {
      int port = get(Settings.KAFKA_PORT).orElse(KafkaPorts.ANY);
      String address = port == KafkaPorts.ANY ? "localhost" : "localhost:" + port;
      put(Settings.KAFKA_ADVERTISED, RawSettingValue.of(DEV_ORIGIN, List.of(address)), errors);
    }
  }

  private boolean listensOnAllInterfaces() {
    try {
      return InetAddress.getByName(get(Settings.HOST)).isAnyLocalAddress();
    } catch (UnknownHostException e) {
      return false; // ConfigurationValidator reports it
    }
  }

  private void putAll(Map<Setting<?>, RawSettingValue> rawValues, List<String> errors) {
    rawValues.forEach((setting, value) -> put(setting, value, errors));
  }

  private void put(Setting<?> setting, RawSettingValue raw, List<String> errors) {
    try {
      Object parsed = setting.type().parse(raw.texts(), raw.baseDirectory());
      values.put(setting, new ConfiguredValue(parsed, raw.origin(), raw.errorPrefix()));
    } catch (IllegalArgumentException e) {
      errors.add(
          "%s must be %s, not \"%s\""
              .formatted(raw.errorPrefix(), setting.type().description(), abbreviate(raw.texts())));
    }
  }

  /**
   * Returns a copy with the given data directory in place of the default one.
   *
   * @param flag the option that chose the directory
   * @throws InvalidConfigurationException if a data directory is configured explicitly
   */
  public Configuration withDataDirectory(Path directory, String flag)
      throws InvalidConfigurationException {
    if (!isDefault(Settings.DATA_DIR)) {
      throw invalidValue(Settings.DATA_DIR, "cannot be combined with " + flag);
    }
    Configuration copy = new Configuration();
    copy.values.putAll(values);
    copy.otherIssuers.addAll(otherIssuers);
    copy.values.put(Settings.DATA_DIR, new ConfiguredValue(List.of(directory), flag, flag));
    return copy;
  }

  /** Returns the value of a setting that has a default. */
  public <T> T get(Setting<T> setting) {
    return find(setting).orElseThrow();
  }

  /** Returns the value of a setting; empty if it has no default and is not set. */
  @SuppressWarnings("unchecked") // the value was parsed by this setting's type
  public <T> Optional<T> find(Setting<T> setting) {
    return Optional.ofNullable(values.get(setting)).map(value -> (T) value.parsed());
  }

  /** Returns whether a setting has its default because nothing has set it. */
  public boolean isDefault(Setting<?> setting) {
    return origin(setting).equals(Optional.of(DEFAULT_ORIGIN));
  }

  /** Returns whether clients must authenticate, with a token, a JWT or a certificate. */
  public boolean hasAuthentication() {
    return find(Settings.TOKEN_FILE).isPresent()
        || find(Settings.OIDC_ISSUER).isPresent()
        || find(Settings.TLS_CLIENT_CA).isPresent();
  }

  /** Returns the location of the bucket, or empty if the setting is absent or {@code off}. */
  public Optional<BucketUrl> bucket() {
    return find(Settings.BUCKET).flatMap(url -> url);
  }

  /**
   * Renders these settings as the lines of a configuration file. A comment after each value shows
   * its origin.
   */
  public List<String> toYamlLines() {
    return ConfigurationRenderer.render(this);
  }

  /**
   * Returns the origin of a value, such as a file and line number; empty if the setting has no
   * value.
   */
  Optional<String> origin(Setting<?> setting) {
    return Optional.ofNullable(values.get(setting)).map(ConfiguredValue::origin);
  }

  /**
   * Returns an exception for a value that is well-formed but cannot be used.
   *
   * @param reason the rest of the message, which follows the origin and name of the setting
   */
  public InvalidConfigurationException invalidValue(Setting<?> setting, String reason) {
    return new InvalidConfigurationException(List.of(errorMessage(setting, reason)));
  }

  /** Formats an error message for a setting, as in {@link #invalidValue}. */
  String errorMessage(Setting<?> setting, String reason) {
    ConfiguredValue value = values.get(setting);
    return (value == null ? setting.key() : value.errorPrefix()) + " " + reason;
  }

  /**
   * Formats raw values for an error message, as one line of bounded length without the passwords of
   * URLs.
   */
  private static String abbreviate(List<String> texts) {
    String text =
        String.join(",", texts).replaceAll("\\p{Cc}", "?").replaceFirst("://.*@", "://(hidden)@");
    return text.length() > MAX_DISPLAY_CHARS ? text.substring(0, MAX_DISPLAY_CHARS) + "…" : text;
  }
}
