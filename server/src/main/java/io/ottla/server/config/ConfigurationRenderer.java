package io.ottla.server.config;

import io.ottla.http.json.JsonBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Renders a configuration as YAML that can be used as a configuration file. A comment after each
 * value shows its origin. Stateless.
 */
final class ConfigurationRenderer {
  private static final String INDENT = "  ";
  private static final int COMMENT_COLUMN = 40;

  /** Matches strings that need no quotes in YAML, even inside a list. */
  private static final Pattern PLAIN_SCALAR =
      Pattern.compile(
          "(?!null$)[A-Za-z0-9/](?:[A-Za-z0-9/._+-]|:(?=[^ ]))*", Pattern.CASE_INSENSITIVE);

  private ConfigurationRenderer() {}

  /** Returns one line per setting and section. Settings without a value are commented out. */
  static List<String> render(Configuration configuration) {
    List<String> lines = new ArrayList<>();
    List<String> openSections = List.of();
    for (Setting<?> setting : Settings.all()) {
      List<String> path = Arrays.asList(setting.key().split("\\.", -1));
      List<String> sections = path.subList(0, path.size() - 1);
      for (int depth = 0; depth < sections.size(); depth++) {
        if (openSections.size() <= depth
            || !sections.subList(0, depth + 1).equals(openSections.subList(0, depth + 1))) {
          lines.add(INDENT.repeat(depth) + sections.get(depth) + ":");
        }
      }
      openSections = sections;
      lines.add(
          renderSetting(configuration, setting, INDENT.repeat(sections.size()), path.getLast()));
    }
    return lines;
  }

  private static <T> String renderSetting(
      Configuration configuration, Setting<T> setting, String indent, String name) {
    String text =
        configuration
            .find(setting)
            .map(value -> indent + name + ": " + renderValue(setting.type(), value))
            .orElse(indent + "# " + name + ":");
    String origin = configuration.origin(setting).orElse("not set");
    return ("%-" + COMMENT_COLUMN + "s # %s").formatted(text, origin);
  }

  private static <T> String renderValue(ValueType<T> type, T value) {
    List<String> texts = type.format(value);
    return switch (type.shape()) {
      case SCALAR -> renderScalar(texts.getFirst());
      case LIST ->
          texts.size() == 1
              ? renderScalar(texts.getFirst())
              : texts.stream()
                  .map(ConfigurationRenderer::renderScalar)
                  .collect(Collectors.joining(", ", "[", "]"));
      case MAP, EXPRESSION_MAP ->
          texts.stream()
              .map(text -> renderEntry(text, type.shape().separatorIndex(text)))
              .collect(Collectors.joining(", ", "{", "}"));
    };
  }

  private static String renderEntry(String text, int equalsIndex) {
    return renderScalar(text.substring(0, equalsIndex))
        + ": "
        + renderScalar(text.substring(equalsIndex + 1));
  }

  /** Quotes a string if necessary. Uses JSON escaping, because every JSON string is valid YAML. */
  private static String renderScalar(String text) {
    return PLAIN_SCALAR.matcher(text).matches()
        ? text
        : new JsonBuffer(text.length()).string(text).toString();
  }
}
