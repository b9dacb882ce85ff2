package io.ottla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the help, the documentation and the other programs are consistent with {@link
 * Settings}.
 */
class ConfigurationDocsTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern VARIABLE = Pattern.compile("\\bOTTLA_[A-Z_]+\\b");

  @Test
  void helpListsEverySettingWithRangeAndDefault() {
    for (Setting<?> setting : Settings.all()) {
      assertThat(String.join(" ", SettingFlags.option(setting).description()))
          .contains(setting.description(), setting.defaultText().orElse(""));
    }
    assertThat(SettingFlags.option(Settings.PORT).description())
        .contains("Range: 0 to 65535", "Default: 8080");
  }

  @Test
  void documentedExampleFileIsValid(@TempDir Path directory)
      throws IOException, InvalidConfigurationException {
    String example =
        readFile(ROOT.resolve("docs/operations/configuration.md")).split("```(yaml)?", -1)[1];
    Path file = Files.writeString(directory.resolve("ottla.yaml"), example);

    assertThat(TestConfigurations.of("--config", file.toString()).get(Settings.PORT))
        .isEqualTo(9090);
  }

  @Test
  void serverRecognizesEnvironmentVariablesOfAllPrograms() throws IOException {
    try (Stream<Path> sources =
        Stream.of("ottla", "cli/src/main", "clients/java/src/main")
            .flatMap(ConfigurationDocsTest::filesUnder)) {
      List<String> errors = new ArrayList<>();
      sources
          .flatMap(file -> VARIABLE.matcher(readFile(file)).results())
          .map(match -> match.group())
          .distinct()
          .forEach(name -> SettingVariables.read(Map.of(name, "value"), errors));

      assertThat(errors).isEmpty();
    }
  }

  private static Stream<Path> filesUnder(String path) {
    try (Stream<Path> paths = Files.walk(ROOT.resolve(path))) {
      return paths.filter(Files::isRegularFile).toList().stream();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static String readFile(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
