package io.ottla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JavaExampleTest {
  private static final Pattern SHOWN = Pattern.compile("(?s)```java\\n(.*?)\\n```");

  @ParameterizedTest
  @CsvSource({"docs/tour.md,tour,JavaExample,2", "docs/client.md,docs/client.md,ClientGuide,5"})
  void thePagesShowCodeThatCompiles(String page, String mark, String source, int count)
      throws IOException {
    Path root = Path.of("..");
    Path quoted = root.resolve("tests/src/test/java/io/ottla/system/client/" + source + ".java");
    Pattern blocks =
        Pattern.compile("(?s)// " + mark + ": [\\w ]+\\n(.*?)\\n\\s*// " + mark + ": end");

    List<String> shown = blocks(SHOWN, Files.readString(root.resolve(page)));

    assertThat(shown).isEqualTo(blocks(blocks, Files.readString(quoted))).hasSize(count);
  }

  private static List<String> blocks(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(found -> flush(found.group(1))).toList();
  }

  private static String flush(String code) {
    return code.lines().map(String::strip).collect(Collectors.joining("\n")).strip();
  }
}
