package io.ottla.system.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that each procedure has a test. A procedure is a section with numbered steps. */
class RunbookCoverageTest {
  private static final List<String> PAGES =
      List.of("production.md", "recovery.md", "machines.md", "backup.md");
  private static final Path TESTS = Path.of("src/test/java/io/ottla/system/runbook");
  private static final Pattern SECTION_NAME = Pattern.compile("\"(\\w+\\.md: [^\"]+)\"");
  private static final Pattern FIRST_STEP = Pattern.compile("(?m)^(\\*\\*)?1\\. ");

  /** The sections with numbered steps that no test of this package follows. */
  private static final Set<String> EXCEPTIONS =
      Set.of(
          "production.md: Before production", // a checklist
          "production.md: Upgrade", // the soak step upgrade
          "machines.md: Set up", // MachinesIT
          "machines.md: From one server to three"); // SingleNodeMigrationIT

  private record Section(String name, boolean hasSteps) {}

  @Test
  void everyProcedureOfTheManualHasATest() throws IOException {
    assertThat(readSections())
        .filteredOn(Section::hasSteps)
        .map(Section::name)
        .isNotEmpty()
        .isSubsetOf(namedSections());
  }

  @Test
  void everyNamedSectionExists() throws IOException {
    assertThat(readSections()).map(Section::name).containsAll(namedSections());
  }

  /** Returns the exceptions, and what the {@link Procedure} annotations of this package name. */
  private static List<String> namedSections() throws IOException {
    List<String> names = new ArrayList<>(EXCEPTIONS);
    try (var tests = Files.newDirectoryStream(TESTS, "*IT.java")) {
      for (Path test : tests) {
        SECTION_NAME.matcher(Files.readString(test)).results().forEach(m -> names.add(m.group(1)));
      }
    }
    return names;
  }

  private static List<Section> readSections() throws IOException {
    List<Section> sections = new ArrayList<>();
    for (String page : PAGES) {
      for (String text :
          Files.readString(Path.of("../../docs/operations", page)).split("\n##+ ", -1)) {
        String heading = text.lines().findFirst().orElseThrow();
        sections.add(new Section(page + ": " + heading, FIRST_STEP.matcher(text).find()));
      }
    }
    return sections;
  }
}
