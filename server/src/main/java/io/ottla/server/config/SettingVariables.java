package io.ottla.server.config;

import io.ottla.platform.result.NameSuggester;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads settings from environment variables. An empty variable is treated as unset. */
final class SettingVariables {
  /** The variable that names the configuration file. */
  static final String CONFIG_VARIABLE = "OTTLA_CONFIG";

  /**
   * Variables that have the {@code OTTLA_} prefix but are not settings, such as those of the
   * launcher and of clients.
   */
  private static final Set<String> NON_SETTING_VARIABLES =
      Set.of(
          CONFIG_VARIABLE,
          "OTTLA_JAVA_OPTS",
          "OTTLA_COMMAND",
          "OTTLA_URL",
          "OTTLA_TOKEN",
          "OTTLA_ACCESS_TOKEN_FILE",
          "OTTLA_CACERT",
          "OTTLA_CERT",
          "OTTLA_CERT_KEY",
          "OTTLA_SOURCE_USER_INFO",
          "OTTLA_TOPIC",
          "OTTLA_PARTITION",
          "OTTLA_OFFSET",
          "OTTLA_UID",
          "OTTLA_TIMESTAMP",
          "OTTLA_KEY",
          "OTTLA_ID",
          "OTTLA_HEADERS",
          "OTTLA_DELIVERY");

  /**
   * Matches the variables that Kubernetes injects into every container of a namespace that has a
   * service named {@code ottla}. They include {@code OTTLA_PORT}, with a value that starts with
   * {@code tcp:}.
   */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          "OTTLA_(\\w+_)?(SERVICE_HOST|SERVICE_PORT\\w*|PORT_\\d+_\\w+)=.*|\\w+=(tcp|udp|sctp)://.*",
          Pattern.DOTALL);

  private SettingVariables() {}

  /**
   * Returns the raw values of the settings in the environment. Adds an error for each unknown
   * {@code OTTLA_} variable.
   */
  static Map<Setting<?>, RawSettingValue> read(
      Map<String, String> environment, List<String> errors) {
    Map<String, Setting<?>> settingsByVariable = new LinkedHashMap<>();
    Settings.all().forEach(setting -> settingsByVariable.put(setting.variable(), setting));
    Map<Setting<?>, RawSettingValue> values = new LinkedHashMap<>();
    new TreeMap<>(environment)
        .forEach((name, value) -> {
          if (!name.startsWith(Setting.VARIABLE_PREFIX)
              || NON_SETTING_VARIABLES.contains(name)
              || value.isEmpty()
              || SERVICE_LINK.matcher(name + "=" + value).matches()) {
            return;
          }
          Setting<?> setting = settingsByVariable.get(name);
          if (setting == null) {
            errors.add(
                "unknown environment variable "
                    + name
                    + NameSuggester.hint(name, settingsByVariable.keySet()));
          } else {
            values.put(setting, RawSettingValue.of(name, split(setting, value)));
          }
        });
    return values;
  }

  private static List<String> split(Setting<?> setting, String value) {
    return switch (setting.type().shape()) {
      case SCALAR -> List.of(value);
      case LIST, MAP -> Arrays.stream(value.split(",", -1)).map(String::strip).toList();
      case EXPRESSION_MAP -> value.lines().map(String::strip).toList();
    };
  }
}
