package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** What {@code ./ottla} runs, as seen from outside the programs. */
class ProgramsTest {
  @Test
  void everyProgramWritesItsNumbersTheSameWherever() throws IOException {
    SourceTree tree = SourceTree.read();

    var mains =
        tree.sources().stream()
            .filter(source -> SourceTree.slashed(source).contains("/src/main/"))
            .filter(source -> source.endsWith("Main.java") || source.endsWith("RecoverMain.java"))
            .toList();

    assertThat(mains).hasSizeGreaterThanOrEqualTo(6);
    for (var main : mains) {
      assertThat(tree.text(main).orElseThrow())
          .as(main.toString())
          .contains("Locale.setDefault(Locale.ROOT);");
    }
  }
}
