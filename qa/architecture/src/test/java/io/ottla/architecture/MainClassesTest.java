package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Checks conventions for the main classes that {@code ./ottla} launches. */
class MainClassesTest {
  @Test
  void everyMainClassSetsRootLocale() throws IOException {
    SourceTree tree = SourceTree.read();

    var mainClasses =
        tree.sources().stream()
            .filter(source -> SourceTree.toUnixPath(source).contains("/src/main/"))
            .filter(source -> source.endsWith("Main.java") || source.endsWith("RecoverMain.java"))
            .toList();

    assertThat(mainClasses).hasSizeGreaterThanOrEqualTo(6);
    for (var mainClass : mainClasses) {
      assertThat(tree.text(mainClass).orElseThrow())
          .as(mainClass.toString())
          .contains("Locale.setDefault(Locale.ROOT);");
    }
  }
}
