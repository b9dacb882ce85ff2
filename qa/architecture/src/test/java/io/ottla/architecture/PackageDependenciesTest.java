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
      names(
          "platform security storage replication state content cluster service http kafka server");

  /**
   * Packages with stricter limits than their layer, and the other modules. A package may import
   * itself and the listed packages. The most specific entry applies.
   */
  private static final Map<String, List<String>> ALLOWED_IMPORTS =
      Map.ofEntries(
          allow("platform.codec", "platform.memory"),
          allow("platform.concurrent"),
          allow("platform.gzip"),
          allow("platform.http"),
          allow("platform.json", "platform.memory platform.result"),
          allow("platform.memory"),
          allow("platform.metrics"),
          allow("platform.net"),
          allow("platform.quantity"),
          allow("platform.result"),
          allow("platform.stability"),
          allow("platform.text"),
          allow("platform.yaml"),
          allow("platform.disk", "platform.metrics platform.text"),
          allow("platform.time", "platform.codec platform.disk"),
          allow(
              "security",
              "platform.concurrent platform.disk platform.json platform.memory platform.result",
              "platform.text"),
          allow("storage.record", "platform.disk platform.gzip platform.memory"),
          allow("storage.segment", "platform.disk platform.memory storage.record"),
          allow(
              "storage.log",
              "platform.codec platform.concurrent platform.disk platform.memory",
              "storage.record storage.segment"),
          allow("storage.index", "platform.disk"),
          allow(
              "storage.ids",
              "platform.disk storage.index storage.log storage.record storage.segment"),
          allow("storage.topic"),
          allow("storage.catalog"),
          allow("storage.bucket", "platform.concurrent platform.disk"),
          allow(
              "replication",
              "platform.codec platform.concurrent platform.disk platform.metrics platform.time"),
          allow("replication.rpc", "platform.concurrent platform.json platform.memory security"),
          allow(
              "content.filter",
              "platform.json platform.memory platform.result storage.record content.schema"),
          allow("content.schema", "platform.json platform.memory"),
          allow("state.limit", "platform.result"),
          allow(
              "state.group",
              "platform.codec platform.json platform.memory security.authorization state.limit"),
          allow(
              "state.queue",
              "platform.codec platform.memory platform.time state.limit storage.record"),
          allow("state.schema", "security.authorization"),
          allow(
              "state.metadata",
              "platform.result platform.stability platform.time state.limit state.schema"
                  + " storage.record storage.segment storage.topic",
              "platform.json security.authorization storage.record replication.api state.queue"),
          allow(
              "http",
              "platform.concurrent platform.http platform.memory platform.metrics platform.result",
              "platform.gzip platform.json platform.net platform.text platform.yaml",
              "security storage.bucket storage.record replication.rpc state content cluster"
                  + " service"),
          allow(
              "kafka",
              "platform.concurrent platform.memory platform.metrics platform.net platform.result",
              "security storage.record replication.api state cluster service"),
          allow(
              "server",
              "platform.disk platform.memory platform.quantity platform.result platform.yaml",
              "platform.gzip platform.http platform.stability storage.bucket",
              "security storage.record replication content cluster service http kafka"),
          allow("client"),
          allow("junit", "client"),
          allow(
              "cli",
              "client platform.disk platform.result security storage.bucket cluster.backup.restore",
              "platform.json platform.quantity platform.text storage.record storage.segment",
              "cluster.serving.append content.schema http.codec http.file http.json"),
          allow("ratis"),
          allow("driver"),
          allow("testkit", "driver"),
          allow("demo", "driver platform.text"),
          allow("benchmarks", "driver platform.disk platform.quantity security.tls"),
          allow("benchmarks.race", "benchmarks.load client driver testkit"),
          allow("torture", "driver testkit platform.disk security"));

  /** The order within a layer. A package may not import one from a later element of its list. */
  private static final Map<String, List<String>> SUBPACKAGE_ORDER =
      Map.of(
          "state",
              List.of(
                  "limit",
                  "group queue schema",
                  "metadata webhook",
                  "producer",
                  "transaction",
                  "partition",
                  "datagroup"),
          "cluster",
              List.of("serving", "api", "directory", "backup", "node", "maintenance", "runtime"),
          "service",
              List.of(
                  "monitoring.history resource",
                  "fetch.reader",
                  "produce",
                  "coordinator",
                  "fetch consumer",
                  "consumer.kafka",
                  "queue",
                  "transaction",
                  "webhook schedule",
                  "search",
                  "admin",
                  "monitoring"),
          "http",
              List.of(
                  "json problem",
                  "wire",
                  "wire.response",
                  "codec file",
                  "routing",
                  "proxy",
                  "handler.metrics",
                  "handler.event handler.upload",
                  "handler",
                  "handler.queue handler.backup handler.page handler.console",
                  "handler.webhook handler.schedule",
                  "handler.registry",
                  "handler.manifest",
                  "handler.audit",
                  "security",
                  "server"));

  /**
   * Matches a fully qualified type name, in an import or in code. Group 1 is its package, with a
   * trailing dot.
   */
  private static final Pattern QUALIFIED_TYPE =
      Pattern.compile("(?<![\\w.])((?:[a-z]\\w*+\\.)++)[A-Z]");

  /** Text blocks, strings, characters and comments, in which a name is not a dependency. */
  private static final Pattern LITERAL_OR_COMMENT =
      Pattern.compile(
          "(?s)\"{3}.*?\"{3}|\"(?:[^\"\\\\]++|\\\\.)*+\"|'\\\\?.'|/\\*.*?\\*/|//[^\\n]*+");

  private static final String OTTLA_PREFIX = "io.ottla.";
  private static final Path PACKAGE_INFO = Path.of("package-info.java");

  private final SourceTree tree = SourceTree.read();
  private final Map<Path, List<Path>> sourcesByDirectory =
      tree.mainSources().stream()
          .filter(file -> !file.endsWith("module-info.java"))
          .collect(groupingBy(Path::getParent, TreeMap::new, toList()));

  /** Maps each Ottla package to the other packages that it references. */
  private final Map<String, Set<String>> imports = new TreeMap<>();

  PackageDependenciesTest() throws IOException {
    sourcesByDirectory.forEach(
        (directory, files) -> imports.put(packageName(directory), importsOf(files)));
  }

  @Test
  void qualifiedNameCountsAsImport() {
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
        imports.keySet().stream().filter(name -> transitiveImports(name).contains(name)).toList();

    assertThat(inCycles)
        .as("packages in an import cycle: move the shared code to a lower package")
        .isEmpty();
  }

  @Test
  void topLevelServerPackagesMatchLayers() {
    var topLevel =
        sourcesByDirectory.keySet().stream()
            .filter(directory -> directory.startsWith("server/src/main/java/io"))
            .map(directory -> layer(packageName(directory).replace(OTTLA_PREFIX, "")));

    assertThat(topLevel).hasSameElementsAs(LAYERS);
  }

  @Test
  void everyPackageHasARuleAndEveryRuleNamesExistingPackages() {
    List<String> existing = ottlaPackages().toList();

    assertThat(existing)
        .allMatch(name -> isInAny(name, LAYERS) || isInAny(name, ALLOWED_IMPORTS.keySet()))
        .containsAll(ALLOWED_IMPORTS.keySet());
    ALLOWED_IMPORTS.values().forEach(allowed -> assertThat(allowed).isSubsetOf(existing));
  }

  @Test
  void layerImportsOnlyLowerLayers() {
    assertThat(dependencies().filter(edge -> isInAny(edge.from(), LAYERS)))
        .isNotEmpty()
        .allMatch(
            edge -> isInAny(edge.to(), LAYERS.subList(0, LAYERS.indexOf(layer(edge.from())) + 1)));
  }

  @Test
  void restrictedPackageImportsOnlyAllowedPackages() {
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
            .filter(edge -> !isInAny(edge.to(), names("cluster.api cluster.serving")))
            .map(Dependency::from);

    assertThat(importers)
        .isNotEmpty()
        .allMatch(name ->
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
    assertThat(ottlaPackages().filter(name -> name.startsWith(layer + ".")))
        .as("the subpackages of %s, compared with SUBPACKAGE_ORDER", layer)
        .containsAll(ranks.keySet())
        .allMatch(name -> isInAny(name, ranks.keySet()));

    var violations =
        dependencies()
            .filter(edge -> isIn(edge.from(), layer) && isIn(edge.to(), layer))
            .filter(edge -> rank(edge.to(), ranks) > rank(edge.from(), ranks));
    assertThat(violations).as("imports that violate SUBPACKAGE_ORDER").isEmpty();
  }

  /** A layer's root package ranks last, because it wires the subpackages. */
  private static int rank(String name, Map<String, Integer> ranks) {
    return mostSpecific(name, ranks.keySet()).map(ranks::get).orElse(Integer.MAX_VALUE);
  }

  @ParameterizedTest
  @CsvSource({
    "ch.qos.logback, server",
    "com.cronutils, service.schedule",
    "com.fulcrumgenomics, platform.gzip",
    "com.github.benmanes, platform.memory security state.datagroup state.metadata state.producer"
        + " state.transaction content cluster.api cluster.maintenance.scan service"
        + " storage.record storage.segment",
    "com.github.luben, storage.record http",
    "com.google.protobuf, content.schema",
    "com.google.re2j, content.schema service",
    "com.networknt, content.schema",
    "com.nimbusds, security",
    "com.rabbitmq, benchmarks",
    "com.squareup, content.schema",
    "de.siegmar, http.file",
    "dev.cel, content.filter",
    "io.github.bucket4j, security",
    "io.nats, benchmarks",
    "io.prometheus, http",
    "net.jpountz, storage.record",
    "net.logstash, server",
    "org.apache.avro, content.schema",
    "org.apache.kafka, kafka benchmarks torture",
    "org.apache.ratis, replication",
    "org.pcollections, state.metadata state.schema",
    "org.postgresql, benchmarks",
    "org.eclipse.jetty, http.wire http.proxy http.server service.webhook",
    "org.slf4j, platform.concurrent platform.gzip platform.net platform.time security"
        + " storage.bucket storage.catalog storage.ids storage.index storage.log"
        + " storage.record storage.segment"
        + " replication state.datagroup cluster service http kafka server",
    "org.sqlite, storage.catalog",
    "org.xerial.snappy, storage.record",
    "picocli, server cli demo benchmarks torture",
    "software.amazon.awssdk, storage.bucket",
    "tools.jackson.core, platform.json security state cluster"
        + " platform.yaml content http client cli",
    "tools.jackson.databind, platform.json security replication.rpc state cluster"
        + " content.schema service.admin.backup http driver testkit demo benchmarks torture",
    "tools.jackson.dataformat, platform.yaml http testkit"
  })
  void libraryIsUsedByExactlyTheListedPackages(String library, String users) {
    List<String> expected = names(users);

    assertThat(usersOf(library).map(name -> mostSpecific(name, expected).orElse(name)))
        .hasSameElementsAs(expected);
  }

  @Test
  void rpcTransportIsIndependentOfRatis() {
    assertThat(usersOf("org.apache.ratis")).noneMatch(name -> isIn(name, "replication.rpc"));
  }

  @Test
  void everyPackageAndItsParentHaveAPackageInfo() {
    List<String> documented =
        tree.mainSources().stream()
            .filter(file -> !isType(file))
            .map(file -> packageName(file.getParent()))
            .toList();
    List<String> parents =
        ottlaPackages()
            .filter(name -> name.contains("."))
            .map(name -> OTTLA_PREFIX + name.substring(0, name.lastIndexOf('.')))
            .toList();

    assertThat(documented)
        .as("packages with a package-info.java")
        .containsAll(imports.keySet())
        .containsAll(parents);
  }

  @Test
  void everyPackageIsNullMarked() {
    List<String> unmarked =
        sourcesByDirectory.values().stream()
            .flatMap(List::stream)
            .filter(file -> !isType(file))
            .filter(file -> !tree.text(file).orElseThrow().contains("\n@NullMarked\n"))
            .map(Path::toString)
            .toList();

    assertThat(unmarked).as("packages without @NullMarked").isEmpty();
  }

  /** An import between two of Ottla's packages. */
  private record Dependency(String from, String to) {}

  private Stream<Dependency> dependencies() {
    return ottlaPackages()
        .flatMap(from ->
            relativeNames(imports.get(OTTLA_PREFIX + from)).map(to -> new Dependency(from, to)));
  }

  private Stream<String> ottlaPackages() {
    return relativeNames(imports.keySet());
  }

  private Stream<String> usersOf(String library) {
    return ottlaPackages()
        .filter(name ->
            imports.get(OTTLA_PREFIX + name).stream().anyMatch(used -> isIn(used, library)));
  }

  private static Stream<String> relativeNames(Set<String> names) {
    return names.stream()
        .filter(name -> name.startsWith(OTTLA_PREFIX))
        .map(name -> name.substring(OTTLA_PREFIX.length()));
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
    return !file.endsWith(PACKAGE_INFO);
  }

  private static String packageName(Path directory) {
    Path java = directory;
    while (!java.endsWith("java")) {
      java = java.getParent();
    }
    return java.relativize(directory)
        .toString()
        .replace(directory.getFileSystem().getSeparator(), ".");
  }

  private Set<String> importsOf(List<Path> files) {
    Set<String> importedPackages = new TreeSet<>();
    for (Path file : files) {
      packagesIn(tree.text(file).orElseThrow()).forEach(importedPackages::add);
    }
    importedPackages.remove(packageName(files.getFirst().getParent()));
    return importedPackages;
  }

  private static Stream<String> packagesIn(String source) {
    return QUALIFIED_TYPE
        .matcher(LITERAL_OR_COMMENT.matcher(source).replaceAll(" "))
        .results()
        .map(match -> match.group(1).substring(0, match.group(1).length() - 1));
  }

  private Set<String> transitiveImports(String start) {
    Set<String> visited = new TreeSet<>();
    Deque<String> pending = new ArrayDeque<>(imports.get(start));
    while (!pending.isEmpty()) {
      String name = pending.pop();
      if (visited.add(name)) {
        pending.addAll(imports.getOrDefault(name, Set.of()));
      }
    }
    return visited;
  }
}
