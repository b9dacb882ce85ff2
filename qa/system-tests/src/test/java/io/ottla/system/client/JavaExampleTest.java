package io.ottla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class JavaExampleTest {
  private static final Pattern SHOWN = Pattern.compile("(?s)```java\\n(.*?)\\n```");

  @Test
  void thePageShowsCodeThatCompiles() throws IOException {
    Path root = Path.of("../..");
    Path quoted =
        root.resolve("qa/system-tests/src/test/java/io/ottla/system/client/ClientGuide.java");
    Pattern blocks =
        Pattern.compile("(?s)// docs/java.md: [\\w ]+\\n(.*?)\\n\\s*// docs/java.md: end");

    List<String> shown = blocks(SHOWN, Files.readString(root.resolve("docs/java.md")));

    assertThat(shown).isEqualTo(blocks(blocks, Files.readString(quoted))).hasSize(4);
  }

  private static List<String> blocks(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> flush(found.group(1))).toList();
  }

  private static String flush(String code) {
    return code.lines().map(String::strip).collect(Collectors.joining("\n")).strip();
  }
}
