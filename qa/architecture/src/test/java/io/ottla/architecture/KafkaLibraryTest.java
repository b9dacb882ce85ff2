package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Kafka's library is used for the form of its messages. Most of the library is no public interface,
 * and changes from one version to the next.
 */
class KafkaLibraryTest {
  private static final Pattern INTERNAL =
      Pattern.compile(
          "^import (?:static"
              + " )?org\\.apache\\.kafka\\.(?!common\\.(?:message|protocol|requests|Uuid|TopicIdPartition)\\b)",
          Pattern.MULTILINE);

  /**
   * The classes that know more of the library. The last two use its producer, for a training run
   * and a benchmark.
   */
  private static final List<String> KNOW_MORE =
      List.of("Records.java", "KafkaLoad.java", "SpreadLoad.java");

  private final SourceTree tree = SourceTree.read();

  KafkaLibraryTest() throws IOException {}

  private List<String> with(Pattern pattern, List<Path> files) {
    return files.stream()
        .filter(file -> pattern.matcher(tree.text(file).orElseThrow()).find())
        .map(Path::toString)
        .toList();
  }

  @Test
  void fewClassesKnowMoreThanItsMessages() {
    List<Path> usual =
        tree.mainSources().stream()
            .filter(file -> !KNOW_MORE.contains(file.getFileName().toString()))
            .toList();

    assertThat(with(INTERNAL, usual)).isEmpty();
  }
}
