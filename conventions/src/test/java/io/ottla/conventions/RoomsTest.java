package io.ottla.conventions;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The packages of each module are rooms of a house: each has one job, and needs point one way. */
class RoomsTest {
  private static final Pattern IMPORT =
      Pattern.compile("^import (?:static )?((?:[a-z]\\w*\\.)+)[A-Z]", Pattern.MULTILINE);
  private static final Pattern WORD = Pattern.compile("[a-z][a-z-]*");
  private static final String OURS = "io.ottla.";
  private static final Path INFO = Path.of("package-info.java");

  private final SourceTree tree = SourceTree.read();
  private final Map<Path, List<Path>> packages =
      tree.mainSources().stream().collect(groupingBy(Path::getParent, TreeMap::new, toList()));

  RoomsTest() throws IOException {}

  @Test
  void noPackageNeedsOneThatNeedsIt() {
    Map<String, Set<String>> needs = new TreeMap<>();
    packages.forEach((directory, files) -> needs.put(name(directory), imports(files)));

    List<String> inCircles =
        needs.keySet().stream().filter(name -> reachable(name, needs).contains(name)).toList();

    assertThat(inCircles)
        .as("packages that import each other, perhaps through others: move what both need below")
        .isEmpty();
  }

  @Test
  void everyModuleNeedsOnlyWhatTheArchitectureSays() {
    Map<String, List<String>> allowed = new TreeMap<>();
    for (List<String> row : rowsBelow("## The modules")) {
      allowed.put(words(row.getFirst()).getFirst(), words(row.getLast()));
    }

    assertThat(allowed).containsKeys("log", "broker", "http");
    assertThat(
            arrows()
                .filter(arrow -> !arrow.from(0).equals(arrow.to(0)))
                .filter(
                    arrow -> !allowed.getOrDefault(arrow.from(0), List.of()).contains(arrow.to(0))))
        .as("imports between modules that the table in ARCHITECTURE.md does not have")
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"broker", "http"})
  void aRoomNeedsNoRoomBelowItInTheArchitecture(String module) {
    Map<String, Integer> floors = new TreeMap<>();
    List<List<String>> rows = rowsBelow("**`" + module + "/`**");
    for (int floor = 0; floor < rows.size(); floor++) {
      for (String room : words(rows.get(floor).getFirst())) {
        floors.put(room, floor);
      }
    }
    floors.put("", rows.size()); // the module's own package wires its rooms

    assertThat(
            packages.keySet().stream()
                .map(RoomsTest::name)
                .filter(name -> level(name, 0).equals(module))
                .map(name -> level(name, 1)))
        .as("the rooms of %s, and those in ARCHITECTURE.md", module)
        .hasSameElementsAs(floors.keySet());
    assertThat(
            arrows()
                .filter(arrow -> arrow.from(0).equals(module) && arrow.to(0).equals(module))
                .filter(arrow -> floors.get(arrow.to(1)) > floors.get(arrow.from(1))))
        .as("imports of a room that stands lower in its table in ARCHITECTURE.md")
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "org.apache.ratis, replication",
    "io.prometheus, http",
    "io.helidon, http",
    "org.sqlite, catalog"
  })
  void onlyOneModuleKnowsALibrary(String library, String module) {
    assertThat(
            packages.entrySet().stream()
                .filter(each -> name(each.getKey()).startsWith(OURS))
                .filter(
                    each ->
                        imports(each.getValue()).stream()
                            .anyMatch(name -> name.startsWith(library)))
                .map(each -> level(name(each.getKey()), 0)))
        .containsOnly(module);
  }

  @Test
  void everyPackageSaysWhatItIsFor() {
    List<String> silent =
        packages.entrySet().stream()
            .filter(each -> each.getValue().stream().allMatch(RoomsTest::isType))
            .map(each -> name(each.getKey()))
            .toList();

    assertThat(silent).as("packages without a package-info.java").isEmpty();
  }

  @Test
  void everyPackageSaysByTypesWhatMayBeNull() throws IOException {
    List<String> silent =
        packages.values().stream()
            .flatMap(List::stream)
            .filter(file -> !isType(file))
            .filter(file -> !tree.text(file).orElseThrow().contains("\n@NullMarked\n"))
            .map(Path::toString)
            .toList();

    assertThat(silent).as("packages without @NullMarked").isEmpty();
  }

  /** One package of ours imports another. */
  private record Arrow(String importing, String imported) {
    String from(int level) {
      return level(importing, level);
    }

    String to(int level) {
      return level(imported, level);
    }
  }

  private Stream<Arrow> arrows() {
    return packages.entrySet().stream()
        .flatMap(
            each -> imports(each.getValue()).stream().map(to -> new Arrow(name(each.getKey()), to)))
        .filter(arrow -> arrow.importing().startsWith(OURS) && arrow.imported().startsWith(OURS));
  }

  /** Returns a package's module at level 0, and its room at level 1; empty if it has none. */
  private static String level(String name, int level) {
    String[] levels = name.replace(OURS, "").split("\\.", -1);
    return level < levels.length ? levels[level] : "";
  }

  /** Returns the cells of the first table below that line of ARCHITECTURE.md, without its head. */
  private List<List<String>> rowsBelow(String heading) {
    return tree.text(Path.of("ARCHITECTURE.md"))
        .orElseThrow()
        .lines()
        .dropWhile(line -> !line.equals(heading))
        .dropWhile(line -> !line.startsWith("| `"))
        .takeWhile(line -> line.startsWith("| `"))
        .map(line -> List.of(line.substring(1).split("\\|")))
        .toList();
  }

  private static List<String> words(String cell) {
    return WORD.matcher(cell).results().map(MatchResult::group).toList();
  }

  private static boolean isType(Path file) {
    return !file.endsWith(INFO);
  }

  private static String name(Path directory) {
    Path java = directory;
    while (!java.endsWith("java")) {
      java = java.getParent();
    }
    return java.relativize(directory)
        .toString()
        .replace(directory.getFileSystem().getSeparator(), ".");
  }

  /** The packages that these files import, as far as there are any of that name here. */
  private Set<String> imports(List<Path> files) {
    Set<String> all = new TreeSet<>();
    for (Path file : files) {
      IMPORT
          .matcher(tree.text(file).orElseThrow())
          .results()
          .map(RoomsTest::importedPackage)
          .forEach(all::add);
    }
    all.remove(name(files.getFirst().getParent()));
    return all;
  }

  private static String importedPackage(MatchResult found) {
    return found.group(1).substring(0, found.group(1).length() - 1);
  }

  private static Set<String> reachable(String start, Map<String, Set<String>> needs) {
    Set<String> found = new TreeSet<>();
    Deque<String> next = new ArrayDeque<>(needs.get(start));
    while (!next.isEmpty()) {
      String name = next.pop();
      if (found.add(name)) {
        next.addAll(needs.getOrDefault(name, Set.of()));
      }
    }
    return found;
  }
}
