package io.ottla.server.config;

import io.ottla.platform.result.NameSuggester;
import io.ottla.platform.yaml.YamlNode;
import io.ottla.platform.yaml.YamlNode.InvalidYamlException;
import io.ottla.server.config.ValueType.Shape;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reads settings from a YAML file, and collects all errors with their line numbers. Not
 * thread-safe.
 */
final class ConfigurationFile {
  private final Path file;
  private final List<String> errors;
  private final Map<Setting<?>, RawSettingValue> values = new LinkedHashMap<>();

  /** The line number of each key and section read so far, to detect duplicates. */
  private final Map<String, Integer> lineByKey = new HashMap<>();

  /** The keys of all settings, and the names of their sections. */
  private final Set<String> knownKeys = new TreeSet<>();

  private ConfigurationFile(Path file, List<String> errors) {
    this.file = file;
    this.errors = errors;
    for (Setting<?> setting : Settings.all()) {
      String key = setting.key();
      knownKeys.add(key);
      for (int dot = key.indexOf('.'); dot > 0; dot = key.indexOf('.', dot + 1)) {
        knownKeys.add(key.substring(0, dot));
      }
    }
  }

  /**
   * Returns the raw settings in a file. Adds a message to the error list for anything that is not a
   * valid entry.
   *
   * @param prefix the section that the file holds, followed by a dot; empty for all settings
   */
  static Map<Setting<?>, RawSettingValue> read(Path file, String prefix, List<String> errors) {
    ConfigurationFile reader = new ConfigurationFile(file, errors);
    try {
      switch (YamlNode.parse(Files.readString(file))) {
        case YamlNode.Mapping settings -> reader.readSection(prefix, settings);
        case YamlNode.Empty _ -> {}
        case YamlNode other ->
            reader.addError(other.line(), "expected key-value pairs such as \"port: 8080\"");
      }
    } catch (InvalidYamlException e) {
      reader.addError(e.line(), "invalid YAML: " + e.getMessage());
    } catch (IOException e) {
      errors.add(file + " cannot be read: " + describeError(e));
    }
    return reader.values;
  }

  private static String describeError(IOException e) {
    return switch (e) {
      case NoSuchFileException _ -> "no such file";
      case AccessDeniedException _ -> "permission denied";
      case CharacterCodingException _ -> "not valid UTF-8";
      default -> String.valueOf(e.getMessage());
    };
  }

  private void addError(int line, String message) {
    errors.add(file + ":" + line + ": " + message);
  }

  /** Records a key. If it is a duplicate, adds an error and returns false. */
  private boolean checkUnique(String key, int line) {
    Integer firstLine = lineByKey.putIfAbsent(key, line);
    if (firstLine != null) {
      addError(line, "duplicate key " + key + "; first defined on line " + firstLine);
    }
    return firstLine == null;
  }

  /** Reads a section whose keys begin with {@code prefix}. */
  private void readSection(String prefix, YamlNode.Mapping section) {
    for (YamlNode.Field entry : section.entries()) {
      String key = prefix + entry.name();
      Optional<Setting<?>> setting = Settings.find(key);
      if (!checkUnique(key, entry.line())) {
        continue;
      }
      if (setting.isPresent()) {
        readValue(setting.get(), entry);
      } else if (!knownKeys.contains(key)) {
        addError(entry.line(), "unknown setting " + key + NameSuggester.hint(key, knownKeys));
      } else if (entry.value() instanceof YamlNode.Mapping settings) {
        readSection(key + ".", settings);
      } else if (!(entry.value() instanceof YamlNode.Empty)) {
        String example =
            knownKeys.stream().filter(name -> name.startsWith(key + ".")).findFirst().orElseThrow();
        addError(entry.line(), key + " is a section and must contain settings such as " + example);
      }
    }
  }

  private void readValue(Setting<?> setting, YamlNode.Field entry) {
    if (entry.value() instanceof YamlNode.Mapping mapping) {
      mapping
          .entries()
          .forEach(field -> checkUnique(setting.key() + "." + field.name(), field.line()));
    }
    String origin = file + ":" + entry.line();
    String errorPrefix = origin + ": " + setting.key();
    List<String> texts = new ArrayList<>();
    if (collectTexts(setting.type().shape(), entry.value(), texts)) {
      Path directory = file.toAbsolutePath().resolveSibling("");
      values.put(setting, new RawSettingValue(origin, errorPrefix, texts, directory));
    } else {
      errors.add(errorPrefix + " must be " + setting.type().description());
    }
  }

  /**
   * Adds the strings in a YAML value to {@code texts}. Returns false if the value does not have the
   * expected shape.
   */
  private static boolean collectTexts(Shape shape, YamlNode value, List<String> texts) {
    return switch (value) {
      case YamlNode.Scalar scalar when !shape.isMap() -> texts.add(scalar.text());
      case YamlNode.Sequence sequence when shape == Shape.LIST ->
          sequence.items().stream().allMatch(item -> collectTexts(Shape.SCALAR, item, texts));
      case YamlNode.Mapping mapping when shape.isMap() ->
          mapping.entries().stream().allMatch(entry -> collectMapEntry(entry, texts));
      default -> false;
    };
  }

  /** Adds a map entry as {@code name=value}. The items of a list value are joined with spaces. */
  private static boolean collectMapEntry(YamlNode.Field entry, List<String> texts) {
    List<String> parts = new ArrayList<>();
    return collectTexts(Shape.LIST, entry.value(), parts)
        && texts.add(entry.name() + "=" + String.join(" ", parts));
  }
}
