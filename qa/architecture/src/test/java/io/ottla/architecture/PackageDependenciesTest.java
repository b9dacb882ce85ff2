package io.ottla.architecture;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The allowed dependencies between packages. The server is compiled as one module, so only this
 * test enforces its layers.
 *
 * <p>Names in the rules are relative to {@code io.ottla}, and include their subpackages.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PackageDependenciesTest {
  /** The server's top-level packages. Each may import only those before it. */
  private static final List<String> LAYERS =
      names("platform security storage replication state cluster service http kafka server");

  /**
   * Packages with stricter limits than their layer, and the other modules. A package may import
   * itself and the listed packages. The most specific entry applies.
   */
  private static final Map<String, List<String>> ALLOWED_IMPORTS =
      Map.ofEntries(
          allow("platform.concurrent"),
          allow("platform.json"),
          allow("platform.memory"),
          allow("platform.metrics"),
          allow("platform.result"),
          allow("platform.disk", "platform.metrics"),
          allow("platform.time", "platform.disk"),
          allow("security", "platform.concurrent platform.disk platform.json"),
          allow("storage.record", "platform.disk"),
          allow("storage.segment", "platform.disk storage.record"),
          allow("storage.log", "platform.disk storage.record storage.segment"),
          allow("storage.archive", "platform.json storage.record"),
          allow("storage.catalog"),
          allow("replication", "platform.concurrent platform.disk platform.metrics"),
          allow("replication.rpc", "platform.json security"),
          allow("state.group"),
          allow("state.queue"),
          allow("state.metadata", "platform.json storage.record replication.api"),
          allow(
              "http",
              "platform.concurrent platform.memory platform.metrics platform.result",
              "security storage.record replication.rpc state cluster service"),
          allow(
              "kafka",
              "platform.concurrent platform.memory platform.metrics platform.result",
              "security storage.record replication.api state cluster service"),
          allow(
              "server",
              "platform.disk platform.memory platform.result",
              "security storage.record replication cluster service http kafka"),
          allow("client"),
          allow("cli", "client platform.disk security storage.archive"),
          allow("testkit"),
          allow("demo", "testkit"),
          allow("benchmarks", "testkit client"),
          allow("torture", "testkit platform.disk security"));

  /** The order within a layer. A package may not import one from a later element of its list. */
  private static final Map<String, List<String>> SUBPACKAGE_ORDER =
      Map.of(
          "state", List.of("metadata group queue", "producer", "transaction", "partition"),
          "cluster",
              List.of(
                  "listener",
                  "append",
                  "api",
                  "directory",
                  "directory.layout",
                  "placement",
                  "reassignment",
                  "membership",
                  "forwarding",
                  "maintenance",
                  "runtime"),
          "service",
              List.of(
                  "monitoring.history",
                  "fetch.reader",
                  "produce",
                  "coordinator",
                  "fetch consumer",
                  "consumer.kafka",
                  "queue",
                  "transaction",
                  "webhook",
                  "search",
                  "admin",
                  "monitoring"),
          "http",
              List.of(
                  "json problem",
                  "wire",
                  "wire.response",
                  "codec",
                  "routing",
                  "proxy",
                  "handler.metrics",
                  "handler.event handler.upload",
                  "handler",
                  "handler.queue handler.backup handler.page handler.console",
                  "handler.audit",
                  "security",
                  "server"));

  /** A type with its package: in an import, or wherever the code spells it out. */
  private static final Pattern QUALIFIED = Pattern.compile("(?<![\\w.])((?:[a-z]\\w*+\\.)++)[A-Z]");

  /** Text blocks, strings, characters and comments, in which a name is not a dependency. */
  private static final Pattern NOT_CODE =
      Pattern.compile(
          "(?s)\"{3}.*?\"{3}|\"(?:[^\"\\\\]++|\\\\.)*+\"|'\\\\?.'|/\\*.*?\\*/|//[^\\n]*+");

  private static final String OURS = "io.ottla.";
  private static final Path INFO = Path.of("package-info.java");

  private final SourceTree tree = SourceTree.read();
  private final Map<Path, List<Path>> packages =
      tree.mainSources().stream().collect(groupingBy(Path::getParent, TreeMap::new, toList()));

  /** The other packages that each package of ours names. */
  private final Map<String, Set<String>> imports = new TreeMap<>();

  PackageDependenciesTest() throws IOException {
    packages.forEach((directory, files) -> imports.put(name(directory), importsOf(files)));
  }

  @Test
  void aQualifiedNameCountsAsAnImport() {
    String source =
        """
        import static imported.pkg.Type.member;
        /** {@link commented.Type} */
        char quote = '"'; new spelled.out.Type("quoted.Type \\" //", later.Type.ONE); // remarked.Type
        """;

    assertThat(packagesIn(source)).containsExactly("imported.pkg", "spelled.out", "later");
  }

  @Test
  void thereAreNoPackageCycles() {
    List<String> inCycles =
        imports.keySet().stream().filter(name -> reachable(name).contains(name)).toList();

    assertThat(inCycles)
        .as("packages that import each other, perhaps through others: move what both need below")
        .isEmpty();
  }

  @Test
  void theServerConsistsOfItsLayers() {
    var topLevel =
        packages.keySet().stream()
            .filter(directory -> directory.startsWith("server"))
            .map(directory -> layer(name(directory).replace(OURS, "")));

    assertThat(topLevel).hasSameElementsAs(LAYERS);
  }

  @Test
  void everyPackageHasARuleAndEveryRuleNamesExistingPackages() {
    List<String> existing = ownPackages().toList();

    assertThat(existing)
        .allMatch(name -> isInAny(name, LAYERS) || isInAny(name, ALLOWED_IMPORTS.keySet()))
        .containsAll(ALLOWED_IMPORTS.keySet());
    ALLOWED_IMPORTS.values().forEach(allowed -> assertThat(allowed).isSubsetOf(existing));
  }

  @Test
  void aLayerImportsOnlyLowerLayers() {
    assertThat(dependencies().filter(edge -> isInAny(edge.from(), LAYERS)))
        .isNotEmpty()
        .allMatch(
            edge -> isInAny(edge.to(), LAYERS.subList(0, LAYERS.indexOf(layer(edge.from())) + 1)));
  }

  @Test
  void aRestrictedPackageImportsOnlyWhatIsListed() {
    assertThat(dependencies().filter(edge -> !isAllowed(edge)))
        .as("imports that ALLOWED_IMPORTS does not list")
        .isEmpty();
  }

  private static boolean isAllowed(Dependency edge) {
    return mostSpecific(edge.from(), ALLOWED_IMPORTS.keySet())
        .map(rule -> isIn(edge.to(), rule) || isInAny(edge.to(), ALLOWED_IMPORTS.get(rule)))
        .orElse(true);
  }

  @Test
  void onlyAdministrationAndMonitoringUseClusterInternals() {
    var importers =
        dependencies()
            .filter(edge -> isIn(edge.from(), "service") && isIn(edge.to(), "cluster"))
            .filter(
                edge -> !isInAny(edge.to(), names("cluster.api cluster.append cluster.listener")))
            .map(Dependency::from);

    assertThat(importers)
        .isNotEmpty()
        .allMatch(
            name ->
                names("service service.monitoring").contains(name) || isIn(name, "service.admin"));
  }

  @Test
  void subpackagesFollowTheOrderOfTheirLayer() {
    SUBPACKAGE_ORDER.forEach(this::assertOrder);
  }

  private void assertOrder(String layer, List<String> order) {
    Map<String, Integer> ranks = new TreeMap<>();
    for (int rank = 0; rank < order.size(); rank++) {
      for (String name : names(order.get(rank))) {
        ranks.put(layer + "." + name, rank);
      }
    }
    assertThat(ownPackages().filter(name -> name.startsWith(layer + ".")))
        .as("the subpackages of %s, compared with SUBPACKAGE_ORDER", layer)
        .containsAll(ranks.keySet())
        .allMatch(name -> isInAny(name, ranks.keySet()));

    var violations =
        dependencies()
            .filter(edge -> isIn(edge.from(), layer) && isIn(edge.to(), layer))
            .filter(edge -> rank(edge.to(), ranks) > rank(edge.from(), ranks));
    assertThat(violations).as("imports against SUBPACKAGE_ORDER").isEmpty();
  }

  /** A layer's root package ranks last, because it wires the subpackages. */
  private static int rank(String name, Map<String, Integer> ranks) {
    return mostSpecific(name, ranks.keySet()).map(ranks::get).orElse(Integer.MAX_VALUE);
  }

  @ParameterizedTest
  @CsvSource({
    "ch.qos.logback, server",
    "com.github.benmanes, security state.producer service",
    "com.github.luben, storage.record http",
    "com.google.re2j, service",
    "com.nimbusds, security",
    "com.standardwebhooks, cli",
    "io.github.bucket4j, security",
    "io.helidon, http",
    "io.prometheus, http",
    "net.jpountz, storage.record",
    "net.logstash, server",
    "org.apache.kafka, kafka benchmarks",
    "org.apache.ratis, replication",
    "org.pcollections, state.metadata",
    "org.slf4j, platform.concurrent platform.time security storage.catalog storage.log"
        + " storage.record storage.segment replication state.partition cluster service http"
        + " kafka server",
    "org.sqlite, storage.catalog",
    "org.xerial.snappy, storage.record",
    "picocli, server cli demo benchmarks torture",
    "tools.jackson.core, platform.json security storage.archive state cluster http server client cli",
    "tools.jackson.databind, platform.json security storage.archive replication.rpc state cluster"
        + " http testkit demo benchmarks torture",
    "tools.jackson.dataformat, http server testkit"
  })
  void exactlyThesePackagesUseALibrary(String library, String users) {
    List<String> expected = names(users);

    assertThat(usersOf(library).map(name -> mostSpecific(name, expected).orElse(name)))
        .hasSameElementsAs(expected);
  }

  @Test
  void theRpcTransportIsIndependentOfRatis() {
    assertThat(usersOf("org.apache.ratis")).noneMatch(name -> isIn(name, "replication.rpc"));
  }

  @Test
  void everyPackageAndItsParentHaveAPackageInfo() {
    List<String> documented =
        tree.mainSources().stream()
            .filter(file -> !isType(file))
            .map(file -> name(file.getParent()))
            .toList();
    List<String> parents =
        ownPackages()
            .filter(name -> name.contains("."))
            .map(name -> OURS + name.substring(0, name.lastIndexOf('.')))
            .toList();

    assertThat(documented)
        .as("packages with a package-info.java")
        .containsAll(imports.keySet())
        .containsAll(parents);
  }

  @Test
  void everyPackageIsNullMarked() {
    List<String> silent =
        packages.values().stream()
            .flatMap(List::stream)
            .filter(file -> !isType(file))
            .filter(file -> !tree.text(file).orElseThrow().contains("\n@NullMarked\n"))
            .map(Path::toString)
            .toList();

    assertThat(silent).as("packages without @NullMarked").isEmpty();
  }

  /** An import between two of Ottla's packages. */
  private record Dependency(String from, String to) {}

  private Stream<Dependency> dependencies() {
    return ownPackages()
        .flatMap(from -> relative(imports.get(OURS + from)).map(to -> new Dependency(from, to)));
  }

  private Stream<String> ownPackages() {
    return relative(imports.keySet());
  }

  private Stream<String> usersOf(String library) {
    return ownPackages()
        .filter(name -> imports.get(OURS + name).stream().anyMatch(used -> isIn(used, library)));
  }

  private static Stream<String> relative(Set<String> names) {
    return names.stream()
        .filter(name -> name.startsWith(OURS))
        .map(name -> name.substring(OURS.length()));
  }

  private static String layer(String name) {
    return name.split("\\.", -1)[0];
  }

  private static boolean isIn(String name, String ancestor) {
    return name.equals(ancestor) || name.startsWith(ancestor + ".");
  }

  private static boolean isInAny(String name, Collection<String> ancestors) {
    return mostSpecific(name, ancestors).isPresent();
  }

  private static Optional<String> mostSpecific(String name, Collection<String> ancestors) {
    return ancestors.stream()
        .filter(ancestor -> isIn(name, ancestor))
        .max(Comparator.comparingInt(String::length));
  }

  private static Map.Entry<String, List<String>> allow(String name, String... imports) {
    return Map.entry(name, Stream.of(imports).flatMap(line -> names(line).stream()).toList());
  }

  private static List<String> names(String spaceSeparated) {
    return List.of(spaceSeparated.split(" ", -1));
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

  private Set<String> importsOf(List<Path> files) {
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
    Deque<String> next = new ArrayDeque<>(imports.get(start));
    while (!next.isEmpty()) {
      String name = next.pop();
      if (found.add(name)) {
        next.addAll(imports.getOrDefault(name, Set.of()));
      }
    }
    return found;
  }
}
