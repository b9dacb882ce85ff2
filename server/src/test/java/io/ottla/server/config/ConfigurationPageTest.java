package io.ottla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The pages and programs that name settings, compared with the table of settings. */
class ConfigurationPageTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern VARIABLE = Pattern.compile("\\bOTTLA_[A-Z_]+\\b");

  @Test
  void theHelpHasEachSettingWithItsRangeAndDefault() {
    for (Setting<?> setting : Settings.all()) {
      assertThat(String.join(" ", SettingFlags.option(setting).description()))
          .contains(setting.description(), setting.defaultText().orElse(""));
    }
    assertThat(SettingFlags.option(Settings.PORT).description())
        .contains("Range: 0 to 65535", "Default: 8080");
  }

  @Test
  void theServerTakesTheFileOnThePage(@TempDir Path directory)
      throws IOException, InvalidConfigurationException {
    String shown = text(ROOT.resolve("docs/configuration.md")).split("```(yaml)?", -1)[1];
    Path file = Files.writeString(directory.resolve("ottla.yaml"), shown);

    assertThat(Configuration.of("--config", file.toString()).get(Settings.PORT)).isEqualTo(9090);
  }

  @Test
  void theServerKnowsTheVariablesOfAllPrograms() throws IOException {
    try (Stream<Path> sources =
        Stream.of("ottla", "cli/src/main", "clients/java/src/main")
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
