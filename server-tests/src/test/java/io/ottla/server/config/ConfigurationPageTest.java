package io.ottla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The pages and programs that name settings, compared with the table of settings. */
class ConfigurationPageTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern VARIABLE = Pattern.compile("\\bOTTLA_[A-Z_]+\\b");

  private static String row(Setting<?> setting) {
    return "| `%s` | %s | %s | %s |"
        .formatted(
            setting.key(),
            setting.type().form().replaceFirst(" \\(units: .*", ""),
            setting.defaultText().map(text -> "`" + text + "`").orElse(""),
            setting.description());
  }

  @Test
  void thePageHasARowForEachSetting() throws IOException {
    List<String> rows =
        Files.readAllLines(ROOT.resolve("docs/configuration.md")).stream()
            .filter(line -> line.startsWith("| `"))
            .toList();

    assertThat(rows)
        .containsExactlyElementsOf(
            Settings.all().stream().map(ConfigurationPageTest::row).toList());
  }

  @Test
  void theServerKnowsTheVariablesOfAllPrograms() throws IOException {
    try (Stream<Path> sources =
        Stream.of("ottla", "cli/src/main", "client/src/main")
            .flatMap(ConfigurationPageTest::filesBelow)) {
      List<String> unknown =
          sources
              .flatMap(file -> VARIABLE.matcher(text(file)).results())
              .map(found -> found.group())
              .filter(name -> !SettingVariables.isKnown(name))
              .distinct()
              .toList();

      assertThat(unknown).isEmpty();
    }
  }

  private static Stream<Path> filesBelow(String path) {
    try (Stream<Path> all = Files.walk(ROOT.resolve(path))) {
      return all.filter(Files::isRegularFile).toList().stream();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
