package io.ottla.cli.documents;

import static java.util.Map.entry;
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

/** Checks that every guide with commands or code is covered by a test. Coverage is per page. */
class ManualCoverageTest {
  /** Starts a block that {@link DocumentsIT} neither runs nor compares with a command's output. */
  private static final Pattern SKIPPED_CODE_BLOCK =
      Pattern.compile("(?m)^ *```(?!json$|text$)\\w+");

  /** The tests of pages whose examples need other software or a differently configured server. */
  private static final Map<String, String> DEDICATED_TESTS =
      Map.ofEntries(
          entry("README.md", "clients/test/pages.test.mjs"),
          entry("docs/start/inside.md", "clients/test/pages.test.mjs"),
          entry("docs/jobs/workers.md", "clients/test/pages.test.mjs"),
          entry("docs/jobs/webhooks.md", "clients/test/pages.test.mjs"),
          entry(
              "docs/operations/backup.md",
              "server/src/test/java/io/ottla/server/config/BucketConfigurationTest.java"),
          entry("docs/applications/clients.md", "clients/test/pages.test.mjs"),
          entry(
              "docs/operations/configuration.md",
              "server/src/test/java/io/ottla/server/config/ConfigurationDocsTest.java"),
          entry(
              "docs/kafka/from-kafka.md",
              "qa/system-tests/src/test/java/io/ottla/compatibility/FromKafkaPageIT.java"),
          entry(
              "docs/events/filters.md",
              "server/src/test/java/io/ottla/server/config/ConfigurationTest.java"),
          entry("docs/applications/frameworks.md", "qa/checks/applications"),
          entry("docs/operations/install.md", "qa/checks/installing.sh"),
          entry(
              "docs/operations/integrations.md",
              "cli/src/test/java/io/ottla/cli/network/ProxiesIT.java"),
          entry(
              "docs/applications/java.md",
              "qa/system-tests/src/test/java/io/ottla/system/client/JavaExampleTest.java"),
          entry(
              "docs/operations/machines.md",
              "cli/src/test/java/io/ottla/cli/network/MachinesIT.java"),
          entry(
              "docs/operations/monitoring.md",
              "server/src/test/java/io/ottla/http/api/MetricsReferenceTest.java"),
          entry(
              "docs/kafka/migration.md",
              "qa/system-tests/src/test/java/io/ottla/compatibility/ecosystem/MirrorMakerIT.java"),
          entry("docs/jobs/queues.md", "clients/test/pages.test.mjs"),
          entry(
              "docs/applications/manifests.md",
              "server/src/test/java/io/ottla/http/api/SchemaRegistryTest.java"),
          entry("docs/events/schemas.md", "qa/system-tests/registry/FlinkClient.java"),
          entry("docs/applications/testing.md", "clients/test/testing.test.mjs"),
          entry("docs/events/files.md", "qa/checks/files.py"),
          entry("docs/operations/tiered-storage.md", "qa/checks/sql"),
          entry("docs/applications/recipes.md", "clients/test/pages.test.mjs"),
          entry(
              "docs/operations/security.md",
              "qa/system-tests/src/test/java/io/ottla/compatibility/DefaultTopicsIT.java"));

  @Test
  void readingOrderIncludesEveryGuide() throws IOException {
    try (Stream<Path> files = Files.walk(Manual.ROOT.resolve("docs"))) {
      assertThat(files.map(file -> Manual.ROOT.relativize(file).toString()))
          .filteredOn(name -> name.matches("docs/(?!internals/|decisions/).*\\.md"))
          .as("DocumentsIT runs only the guides that are linked in " + Manual.INDEX)
          .isNotEmpty()
          .isSubsetOf(Manual.readingOrder());
    }
  }

  @Test
  void everyPageWithSkippedCodeBlockHasDedicatedTest() throws IOException {
    List<String> pages = new ArrayList<>();
    for (String page : Manual.readingOrder()) {
      if (SKIPPED_CODE_BLOCK.matcher(Manual.read(page)).find()) {
        pages.add(page);
      }
    }

    assertThat(pages)
        .as("remove a block's language so that DocumentsIT runs it, or add a dedicated test")
        .hasSameElementsAs(DEDICATED_TESTS.keySet());
  }

  @Test
  void everyDedicatedTestNamesItsPageInAStringLiteral() throws IOException {
    for (var test : DEDICATED_TESTS.entrySet()) {
      String fileName = Path.of(test.getKey()).getFileName().toString();

      assertThat(Manual.read(test.getValue()))
          .as(test.getValue())
          .containsAnyOf(fileName + "\"", fileName + "'");
    }
  }
}
