package io.ottla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that the examples in {@code docs/applications/java.md} match the compiled code in {@link
 * ClientGuide}.
 */
class JavaExampleTest {
  private static final Pattern JAVA_CODE_BLOCK = Pattern.compile("(?s)```java\\n(.*?)\\n```");

  @Test
  void guideExamplesMatchCompiledCode() throws IOException {
    Path root = Path.of("../..");
    Path sourceFile =
        root.resolve("qa/system-tests/src/test/java/io/ottla/system/client/ClientGuide.java");
    Pattern markedBlock =
        Pattern.compile(
            "(?s)// docs/applications/java.md: [\\w ]+\\n(.*?)\\n\\s*// docs/applications/java.md:"
                + " end");

    List<String> documented =
        extractBlocks(JAVA_CODE_BLOCK, Files.readString(root.resolve("docs/applications/java.md")));

    assertThat(documented)
        .isEqualTo(extractBlocks(markedBlock, Files.readString(sourceFile)))
        .hasSize(5);
  }

  private static List<String> extractBlocks(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> stripIndentation(match.group(1))).toList();
  }

  private static String stripIndentation(String code) {
    return code.lines().map(String::strip).collect(Collectors.joining("\n")).strip();
  }
}
