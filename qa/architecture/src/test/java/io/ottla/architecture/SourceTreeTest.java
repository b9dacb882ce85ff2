package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@link SourceTree} finds the sources of every module. Otherwise the other
 * architecture tests would pass trivially.
 */
class SourceTreeTest {
  private static final Pattern MODULE = Pattern.compile("<module>(.+?)</module>");

  @Test
  void findsSourcesOfEveryModule() throws IOException {
    SourceTree tree = SourceTree.read();
    String pom = tree.text(Path.of("pom.xml")).orElseThrow();
    List<String> modules = MODULE.matcher(pom).results().map(match -> match.group(1)).toList();

    assertThat(modules).contains("server", "clients/java", "qa/architecture");
    for (String module : modules) {
      assertFound(tree, module + "/src/main/java", tree.mainSources());
      assertFound(tree, module + "/src/test/java", tree.testSources());
    }
  }

  private static void assertFound(SourceTree tree, String directory, List<Path> sources) {
    assertThat(sources.stream().anyMatch(file -> file.startsWith(directory)))
        .as("sources found in %s", directory)
        .isEqualTo(tree.exists(directory));
  }
}
