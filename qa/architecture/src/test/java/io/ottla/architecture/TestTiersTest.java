package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.maven.surefire.api.testset.TestListResolver;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that every test belongs to one of the tiers that {@code qa/README.md} describes. */
class TestTiersTest {
  private static final Path SOAK_STEPS = Path.of("qa/checks/soak-steps.sh");
  private static final Pattern TEST_METHOD =
      Pattern.compile(
          "(?m)^\\s*@(Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate)\\b");
  private static final Pattern TAG = Pattern.compile("(?m)^\\s*@Tag\\((.*)\\)");
  private static final Pattern DISABLED = Pattern.compile("(?m)^\\s*@Disabled\\b");
  private static final Pattern SELECTION = Pattern.compile("-D(it\\.)?test='?([^'\\s]+)");
  private static final Pattern CHECK = Pattern.compile("qa/checks/[\\w.-]+");
  private static final Pattern SCRIPT_TEST = Pattern.compile(".*\\.test\\.mjs|test_.*\\.py");

  private static SourceTree tree;

  /**
   * The value of a {@code -Dtest} or {@code -Dit.test} option.
   *
   * @param suffix {@code Test} or {@code IT}
   */
  private record Selection(String suffix, String patterns) {
    boolean selects(Path source) {
      String classFile =
          SourceTree.toUnixPath(source).replaceAll(".*/src/test/java/(.*)\\.java", "$1.class");
      return classFile.endsWith(suffix + ".class")
          && new TestListResolver(patterns).shouldRun(classFile, null);
    }
  }

  @BeforeAll
  static void readTree() throws IOException {
    tree = SourceTree.read();
  }

  @Test
  void everyTagNamesATier() {
    var tags =
        tree.testSources().stream()
            .flatMap(file -> TAG.matcher(text(file)).results())
            .map(tag -> tag.group(1))
            .distinct();

    assertThat(tags).containsOnly("\"merge\"", "\"soak\"");
  }

  @Test
  void noTestIsDisabled() {
    assertThat(tree.testSources()).noneMatch(file -> DISABLED.matcher(text(file)).find());
  }

  @Test
  void mavenFindsEveryClassWithTests() {
    var classes =
        tree.sources().stream()
            .filter(file -> TEST_METHOD.matcher(text(file)).find())
            .filter(file -> !text(file).contains("abstract class " + className(file)));

    assertThat(classes.map(SourceTree::toUnixPath))
        .isNotEmpty()
        .allMatch(file -> file.matches(".*/src/test/java/.*(Test|IT|Benchmark)\\.java"));
  }

  @Test
  void everyModuleWithIntegrationTestsRunsThem() {
    var poms =
        testClasses()
            .map(SourceTree::toUnixPath)
            .filter(file -> file.endsWith("IT.java"))
            .map(file -> Path.of(file.replaceAll("src/test/.*", "pom.xml")))
            .distinct();

    assertThat(poms).isNotEmpty().allMatch(pom -> text(pom).contains("maven-failsafe-plugin"));
  }

  /** This covers the tests tagged "soak", and those that a pom excludes by their path. */
  @Test
  void aSoakStepSelectsEveryTestClass() {
    List<Selection> selections = selectionsIn(scriptsReachedFrom(SOAK_STEPS));

    assertThat(testClasses().filter(file -> selections.stream().noneMatch(s -> s.selects(file))))
        .as("tests that no step of %s runs", SOAK_STEPS)
        .isEmpty();
  }

  @Test
  void everyPatternOfAStepSelectsATest() {
    var patterns =
        selectionsIn(scriptsOfAllTiers()).stream()
            .flatMap(selection ->
                Stream.of(selection.patterns().split(",", -1))
                    .filter(pattern -> !pattern.startsWith("!"))
                    .map(pattern -> new Selection(selection.suffix(), pattern)));

    assertThat(patterns).isNotEmpty().allMatch(pattern -> testClasses().anyMatch(pattern::selects));
  }

  @Test
  void aTierRunsEveryCheck() {
    var checks =
        tree.files().stream()
            .filter(file -> file.startsWith("qa/checks"))
            .filter(file -> Files.isExecutable(tree.root().resolve(file)));

    assertThat(checks).isNotEmpty().isSubsetOf(scriptsOfAllTiers());
  }

  @Test
  void aCheckRunsEveryNodeAndPythonTest() {
    String commands =
        commandsOf(Path.of("qa/checks/libraries"))
            + commandsOf(Path.of("examples/shop/run"))
            + commandsOf(Path.of("examples/saas/run"));

    var names =
        tree.files().stream()
            .map(file -> file.getFileName().toString())
            .filter(SCRIPT_TEST.asMatchPredicate())
            .map(name -> name.replace(".py", ""));

    assertThat(names).isNotEmpty().allMatch(commands::contains);
  }

  private static Stream<Path> testClasses() {
    return tree.testSources().stream().filter(file -> className(file).matches(".*(Test|IT)"));
  }

  private static List<Path> scriptsOfAllTiers() {
    return scriptsReachedFrom(Path.of(".ci/run"), Path.of(".ci/release"), Path.of(".ci/soak"));
  }

  /** Returns the given scripts, and the files of {@code qa/checks} that they use transitively. */
  private static List<Path> scriptsReachedFrom(Path... entryPoints) {
    List<Path> scripts = new ArrayList<>(List.of(entryPoints));
    for (int i = 0; i < scripts.size(); i++) {
      CHECK
          .matcher(commandsOf(scripts.get(i)))
          .results()
          .map(check -> Path.of(check.group()))
          .filter(check -> !scripts.contains(check))
          .forEach(scripts::add);
    }
    return scripts;
  }

  private static List<Selection> selectionsIn(List<Path> scripts) {
    return scripts.stream()
        .filter(script -> !script.endsWith("maven-tests"))
        .flatMap(script -> SELECTION.matcher(commandsOf(script)).results())
        .map(option -> new Selection(option.group(1) == null ? "Test" : "IT", option.group(2)))
        .toList();
  }

  private static String commandsOf(Path script) {
    return text(script).replaceAll("(?m)^\\s*#.*", "");
  }

  private static String className(Path file) {
    return file.getFileName().toString().replace(".java", "");
  }

  private static String text(Path file) {
    return tree.text(file).orElseThrow();
  }
}
