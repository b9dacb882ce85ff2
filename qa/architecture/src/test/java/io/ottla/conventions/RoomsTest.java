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
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Packages are the rooms of a house: each has one job, and needs point one way. A layer is a
 * package right below {@code io.ottla}, with all its rooms. The server's layers are compiled
 * together, so only this test keeps them apart.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RoomsTest {
  /** A type with its package: in an import, or wherever the code spells it out. */
  private static final Pattern QUALIFIED = Pattern.compile("(?<![\\w.])((?:[a-z]\\w*+\\.)++)[A-Z]");

  /** Text blocks, strings, characters and comments, in which a name is no need. */
  private static final Pattern NOT_CODE =
      Pattern.compile(
          "(?s)\"{3}.*?\"{3}|\"(?:[^\"\\\\]++|\\\\.)*+\"|'\\\\?.'|/\\*.*?\\*/|//[^\\n]*+");

  private static final Pattern WORD = Pattern.compile("[a-z][a-z-]*");
  private static final String OURS = "io.ottla.";
  private static final Path INFO = Path.of("package-info.java");

  private final SourceTree tree = SourceTree.read();
  private final Map<Path, List<Path>> packages =
      tree.mainSources().stream().collect(groupingBy(Path::getParent, TreeMap::new, toList()));

  /** The other packages that each package of ours names. */
  private final Map<String, Set<String>> needs = new TreeMap<>();

  RoomsTest() throws IOException {
    packages.forEach((directory, files) -> needs.put(name(directory), needsOf(files)));
  }

  @Test
  void aNameInTheCodeIsANeedEvenWithoutAnImport() {
    String source =
        """
        import static imported.room.Type.member;
        /** {@link commented.Type} */
        char quote = '"'; new spelled.out.Type("quoted.Type \\" //", later.Type.ONE); // remarked.Type
        """;

    assertThat(packagesIn(source)).containsExactly("imported.room", "spelled.out", "later");
  }

  @Test
  void noPackageNeedsOneThatNeedsIt() {
    List<String> inCircles =
        needs.keySet().stream().filter(name -> reachable(name).contains(name)).toList();

    assertThat(inCircles)
        .as("packages that import each other, perhaps through others: move what both need below")
        .isEmpty();
  }

  @Test
  void everyLayerNeedsOnlyWhatTheArchitectureSays() {
    Map<String, List<String>> allowed = new TreeMap<>();
    for (List<String> row : rowsBelow("## The layers")) {
      assertThat(allowed.keySet())
          .as("the layers above %s", row.getFirst())
          .containsAll(words(row.getLast()));
      allowed.put(words(row.getFirst()).getFirst(), words(row.getLast()));
    }

    assertThat(allowed).containsKeys("log", "broker", "http");
    assertThat(
            arrows()
                .filter(arrow -> !arrow.from(0).equals(arrow.to(0)))
                .filter(
                    arrow -> !allowed.getOrDefault(arrow.from(0), List.of()).contains(arrow.to(0))))
        .as("imports between layers that the table in ARCHITECTURE.md does not have")
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"broker", "http"})
  void aRoomNeedsNoRoomBelowItInTheArchitecture(String layer) {
    Map<String, Integer> floors = new TreeMap<>();
    List<List<String>> rows = rowsBelow("**`" + layer + "`**");
    for (int floor = 0; floor < rows.size(); floor++) {
      for (String room : words(rows.get(floor).getFirst())) {
        floors.put(room, floor);
      }
    }
    floors.put("", rows.size()); // the layer's own package wires its rooms

    assertThat(
            packages.keySet().stream()
                .map(RoomsTest::name)
                .filter(name -> level(name, 0).equals(layer))
                .map(name -> level(name, 1)))
        .as("the rooms of %s, and those in ARCHITECTURE.md", layer)
        .hasSameElementsAs(floors.keySet());
    assertThat(
            arrows()
                .filter(arrow -> arrow.from(0).equals(layer) && arrow.to(0).equals(layer))
                .filter(arrow -> floors.get(arrow.to(1)) > floors.get(arrow.from(1))))
        .as("imports of a room that stands lower in its table in ARCHITECTURE.md")
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "ch.qos.logback, server",
    "com.github.benmanes, access broker",
    "com.github.luben, log http",
    "com.google.re2j, broker",
    "com.nimbusds, access",
    "com.standardwebhooks, cli",
    "io.github.bucket4j, access",
    "io.helidon, http",
    "io.prometheus, http",
    "net.jpountz, log",
    "net.logstash, server",
    "org.apache.kafka, kafka benchmarks",
    "org.apache.ratis, replication",
    "org.pcollections, metadata",
    "org.slf4j, loop access peer log replication catalog broker http kafka server",
    "org.sqlite, catalog",
    "org.xerial.snappy, log",
    "picocli, server cli demo benchmarks torture",
    "tools.jackson.core, access backup metadata groups broker http server client cli",
    "tools.jackson.databind, access backup metadata groups broker http testkit demo benchmarks"
        + " torture",
    "tools.jackson.dataformat, http server testkit"
  })
  void onlyTheseLayersKnowALibrary(String library, String layers) {
    assertThat(
            needs.keySet().stream()
                .filter(name -> name.startsWith(OURS))
                .filter(name -> needs.get(name).stream().anyMatch(need -> need.startsWith(library)))
                .map(name -> level(name, 0)))
        .hasSameElementsAs(words(layers));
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
    return needs.entrySet().stream()
        .flatMap(each -> each.getValue().stream().map(to -> new Arrow(each.getKey(), to)))
        .filter(arrow -> arrow.importing().startsWith(OURS) && arrow.imported().startsWith(OURS));
  }

  /** Returns a package's layer at level 0, and its room at level 1; empty if it has none. */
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

  private Set<String> needsOf(List<Path> files) {
    Set<String> all = new TreeSet<>();
    for (Path file : files) {
      packagesIn(tree.text(file).orElseThrow()).forEach(all::add);
    }
    all.remove(name(files.getFirst().getParent()));
    return all;
  }

  private static Stream<String> packagesIn(String source) {
    return QUALIFIED
        .matcher(NOT_CODE.matcher(source).replaceAll(" "))
        .results()
        .map(found -> found.group(1).substring(0, found.group(1).length() - 1));
  }

  private Set<String> reachable(String start) {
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
