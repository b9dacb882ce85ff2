package io.ottla.server.config;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Reads settings from environment variables. An empty variable sets nothing. */
final class SettingVariables {
  /** The variable that names the configuration file. */
  static final String FILE = "OTTLA_CONFIG";

  /** The variables that begin like settings and belong to the launcher and to clients. */
  private static final Set<String> OTHERS =
      Set.of(
          FILE,
          "OTTLA_JAVA_OPTS",
          "OTTLA_URL",
          "OTTLA_TOKEN",
          "OTTLA_CACERT",
          "OTTLA_CERT",
          "OTTLA_CERT_KEY",
          "OTTLA_TOPIC",
          "OTTLA_PARTITION",
          "OTTLA_OFFSET");

  /**
   * The variables that Kubernetes sets in each container of a namespace with a service {@code
   * ottla}. One of them is {@code OTTLA_PORT}, whose value begins with {@code tcp:}.
   */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          "OTTLA_(\\w+_)?(SERVICE_HOST|SERVICE_PORT\\w*|PORT_\\d+_\\w+)=.*|\\w+=(tcp|udp|sctp)://.*",
          Pattern.DOTALL);

  private SettingVariables() {}

  /** Returns the settings that variables set. Adds a mistake for each unknown variable. */
  static Map<Setting<?>, GivenValue> read(Map<String, String> environment, List<String> mistakes) {
    Map<String, Setting<?>> settings = new LinkedHashMap<>();
    Settings.all().forEach(setting -> settings.put(setting.variable(), setting));
    Map<Setting<?>, GivenValue> found = new LinkedHashMap<>();
    new TreeMap<>(environment)
        .forEach(
            (name, value) -> {
              if (!name.startsWith(Setting.VARIABLES)
                  || OTHERS.contains(name)
                  || value.isEmpty()
                  || SERVICE_LINK.matcher(name + "=" + value).matches()) {
                return;
              }
              Setting<?> setting = settings.get(name);
              if (setting == null) {
                mistakes.add(
                    name
                        + " is not a variable of Ottla"
                        + SimilarName.hint(name, settings.keySet()));
              } else {
                found.put(setting, GivenValue.outsideOfFiles(name, texts(setting, value)));
              }
            });
    return found;
  }

  /** Returns whether a variable belongs to Ottla: to the server, the launcher or a client. */
  static boolean isKnown(String name) {
    return OTHERS.contains(name)
        || Settings.all().stream().anyMatch(setting -> setting.variable().equals(name));
  }

  private static List<String> texts(Setting<?> setting, String value) {
    return setting.type().shape() == ValueType.Shape.ONE
        ? List.of(value)
        : Arrays.stream(value.split(",", -1)).map(String::strip).toList();
  }
}
