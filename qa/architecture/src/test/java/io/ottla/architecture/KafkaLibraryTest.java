package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Restricts use of the Kafka client library to its protocol message classes. Much of the library is
 * not public API and changes between versions.
 */
class KafkaLibraryTest {
  private static final Pattern RESTRICTED_IMPORT =
      Pattern.compile(
          "^import (?:static"
              + " )?org\\.apache\\.kafka\\.(?!common\\.(?:message|protocol|requests|Uuid|TopicIdPartition)\\b)",
          Pattern.MULTILINE);

  /**
   * Files that may import other Kafka classes. All but the first three use the public clients: for
   * a training run, benchmarks and fault injection.
   */
  private static final List<String> EXEMPT_FILES =
      List.of(
          "Records.java",
          "server/KafkaServer.java",
          "race/WriteProbe.java",
          "race/KafkaSender.java",
          "race/CatchUpScenario.java",
          "race/ManyPartitionsScenario.java",
          "race/SystemUnderTest.java",
          "race/TopicAdmin.java",
          "KafkaLoad.java",
          "MultiNodeLoad.java",
          "KafkaProcessor.java",
          "KafkaPublisher.java",
          "LatencyProbes.java",
          "matrix/Workload.java",
          "TransactionalProducer.java");

  private final SourceTree tree = SourceTree.read();

  KafkaLibraryTest() throws IOException {}

  private List<String> filesMatching(Pattern pattern, List<Path> files) {
    return files.stream()
        .filter(file -> pattern.matcher(tree.text(file).orElseThrow()).find())
        .map(Path::toString)
        .toList();
  }

  @Test
  void onlyExemptFilesImportNonProtocolKafkaClasses() {
    List<Path> checkedFiles =
        tree.mainSources().stream()
            .filter(file -> EXEMPT_FILES.stream().noneMatch(file::endsWith))
            .toList();

    assertThat(filesMatching(RESTRICTED_IMPORT, checkedFiles)).isEmpty();
  }
}
