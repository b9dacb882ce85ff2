package io.ottla.server.config;

import io.ottla.server.config.ValueType.Shape;
import io.ottla.server.config.YamlNode.InvalidYamlException;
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

/** Reads the settings in a YAML file. Notes every mistake with its line. One owner. */
final class ConfigurationFile {
  private final Path file;
  private final List<String> mistakes;
  private final Map<Setting<?>, GivenValue> found = new LinkedHashMap<>();

  /** The line of each key and section so far. */
  private final Map<String, Integer> lines = new HashMap<>();

  /** The keys of all settings, and the names of their sections. */
  private final Set<String> names = new TreeSet<>();

  private ConfigurationFile(Path file, List<String> mistakes) {
    this.file = file;
    this.mistakes = mistakes;
    for (Setting<?> setting : Settings.all()) {
      String key = setting.key();
      names.add(key);
      for (int dot = key.indexOf('.'); dot > 0; dot = key.indexOf('.', dot + 1)) {
        names.add(key.substring(0, dot));
      }
    }
  }

  /** Returns the settings in a file. Adds a mistake for everything in it that is not one. */
  static Map<Setting<?>, GivenValue> read(Path file, List<String> mistakes) {
    ConfigurationFile reading = new ConfigurationFile(file, mistakes);
    try {
      switch (YamlNode.read(Files.readString(file))) {
        case YamlNode.Mapping settings -> reading.readSection("", settings);
        case YamlNode.Nothing _ -> {}
        case YamlNode other -> reading.add(other.line(), "lines must be such as \"port: 8080\"");
      }
    } catch (InvalidYamlException e) {
      reading.add(e.line(), "this is not valid YAML: " + e.getMessage());
    } catch (IOException e) {
      mistakes.add(file + " cannot be read: " + reason(e));
    }
    return reading.found;
  }

  private static String reason(IOException e) {
    return switch (e) {
      case NoSuchFileException _ -> "there is no such file";
      case AccessDeniedException _ -> "permission denied";
      case CharacterCodingException _ -> "it is not text in UTF-8";
      default -> String.valueOf(e.getMessage());
    };
  }

  private void add(int line, String mistake) {
    mistakes.add(file + ":" + line + ": " + mistake);
  }

  /** Notes a key. Adds a mistake and returns false if the file has it already. */
  private boolean isFirst(String key, int line) {
    Integer before = lines.putIfAbsent(key, line);
    if (before != null) {
      add(line, key + " stands here a second time; the first is in line " + before);
    }
    return before == null;
  }

  /** Reads a section whose keys begin with {@code prefix}. */
  private void readSection(String prefix, YamlNode.Mapping section) {
    for (YamlNode.YamlField entry : section.entries()) {
      String key = prefix + entry.name();
      Optional<Setting<?>> setting = Settings.find(key);
      if (!isFirst(key, entry.line())) {
        continue;
      }
      if (setting.isPresent()) {
        readValue(setting.get(), entry);
      } else if (!names.contains(key)) {
        add(entry.line(), "there is no setting " + key + SimilarName.hint(key, names));
      } else if (entry.value() instanceof YamlNode.Mapping settings) {
        readSection(key + ".", settings);
      } else if (!(entry.value() instanceof YamlNode.Nothing)) {
        String example =
            names.stream().filter(name -> name.startsWith(key + ".")).findFirst().orElseThrow();
        add(entry.line(), key + " is a section, with settings such as " + example + " below it");
      }
    }
  }

  private void readValue(Setting<?> setting, YamlNode.YamlField entry) {
    if (entry.value() instanceof YamlNode.Mapping mapping) {
      mapping.entries().forEach(each -> isFirst(setting.key() + "." + each.name(), each.line()));
    }
    String place = file + ":" + entry.line();
    String subject = place + ": " + setting.key();
    List<String> texts = new ArrayList<>();
    if (addTexts(setting.type().shape(), entry.value(), texts)) {
      Path directory = file.toAbsolutePath().resolveSibling("");
      found.put(setting, new GivenValue(place, subject, texts, directory));
    } else {
      mistakes.add(subject + " must be " + setting.type().form());
    }
  }

  /** Adds the texts in a value. Returns false if the value has another shape. */
  private static boolean addTexts(Shape shape, YamlNode value, List<String> texts) {
    return switch (value) {
      case YamlNode.Scalar scalar when shape != Shape.MAP -> texts.add(scalar.text());
      case YamlNode.Sequence sequence when shape == Shape.LIST ->
          sequence.items().stream().allMatch(item -> addTexts(Shape.ONE, item, texts));
      case YamlNode.Mapping mapping when shape == Shape.MAP ->
          mapping.entries().stream().allMatch(entry -> addNamedText(entry, texts));
      default -> false;
    };
  }

  /** Adds the text of a name. A list stands for its texts with spaces between them. */
  private static boolean addNamedText(YamlNode.YamlField entry, List<String> texts) {
    List<String> parts = new ArrayList<>();
    return addTexts(Shape.LIST, entry.value(), parts)
        && texts.add(entry.name() + "=" + String.join(" ", parts));
  }
}
