package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that each listener and pool of the server, and each claim of the threat model, names a
 * test that attacks it. {@link DocumentedTestsTest} checks that these tests exist.
 */
class HostileTestsTest {
  private static final Path POOLS = Path.of("docs/internals/pools.md");
  private static final String EXEMPTIONS = "## Pools that no tenant can fill";

  private static final Pattern LISTENER =
      Pattern.compile(
          "\\.(?<!request\\.)accept\\(\\)|new \\w+Connector\\(|new"
              + " DatagramSocket\\(|DatagramChannel\\.open");

  /** Omits signals, pools without a limit, and executors that end with their method. */
  private static final Pattern POOL =
      Pattern.compile(
          "new (?:[a-z.]+\\.)?(?:Semaphore|FairPermits|MemoryPool|ConnectionSlots|PerOwnerLimiter|ForkJoinPool"
              + "|\\w*ThreadPool\\w*|\\w*Blocking(?:Queue|Deque))(?:<[^(]*>)?\\((?!0\\)|Long\\.MAX_VALUE)|extends"
              + " \\w*ThreadPool|Executors(?<!try \\(\\w{1,20} \\w{1,20} = Executors)\\.new");

  /** Finds a pool that counts by itself, in a class that has no other. */
  private static final Pattern COUNTED_POOL =
      Pattern.compile(
          "class \\w+(?:Pool|Slots|Permits)\\b"
              + "|int MAX_(?:CONCURRENT|CONNECTIONS|DOWNLOADS|IN_FLIGHT|THREADS)\\w* =");

  /** A class in the first column, with its number of listeners and pools if that is not 1. */
  private static final Pattern ENTRY = Pattern.compile("`(\\w+)`(?: \\((\\d+)\\))?");

  private static final Pattern TEST_METHOD = Pattern.compile("`\\w+(?:Test|IT)\\.\\w+…?`");

  @Test
  void everyListenerAndPoolHasAHostileTest() throws IOException {
    SourceTree tree = SourceTree.read();
    Map<String, String> sources = new TreeMap<>();
    for (Path file : tree.mainSources()) {
      if (file.startsWith("server")) {
        String name = file.getFileName().toString().replace(".java", "");
        sources.merge(name, tree.text(file).orElseThrow(), String::concat);
      }
    }

    assertThat(findPoolViolations(sources, tree.text(POOLS).orElseThrow()))
        .as("write a test that attacks the listener or pool, and name it in %s", POOLS)
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "permits = new Semaphore(8);",
        "permits = new FairPermits(8);",
        "memory = new MemoryPool(1 << 20);",
        "threads = Executors.newFixedThreadPool(8);",
        "queue = new ArrayBlockingQueue<>(8);",
        "client = serverSocket.accept();"
      })
  void newListenerOrPoolIsReported(String code) {
    String old = "old = new Semaphore(1);";
    String document = "| `Old` | `OldTest.attack` |\n" + EXEMPTIONS;

    assertThat(findPoolViolations(Map.of("Old", old), document)).isEmpty();
    assertThat(findPoolViolations(Map.of("Old", old, "New", code), document))
        .containsExactly("New has 1, but 0 are listed");
    assertThat(findPoolViolations(Map.of("Old", old + code), document))
        .containsExactly("Old has 2, but 1 are listed");
  }

  @Test
  void entryNeedsATestMethodAndAListenerCannotBeExempt() {
    Map<String, String> sources = Map.of("Port", "socket.accept();");

    assertThat(findPoolViolations(sources, "| `Port` | `PortTest` |\n" + EXEMPTIONS))
        .containsExactly("Port names no test method");
    assertThat(findPoolViolations(sources, EXEMPTIONS + "\n| `Port` | A reason |"))
        .containsExactly("Port is a listener");
  }

  private static List<String> findPoolViolations(Map<String, String> sources, String document) {
    List<String> violations = new ArrayList<>();
    Map<String, Long> listed = new TreeMap<>();
    boolean isExempt = false;
    for (String line : document.lines().toList()) {
      isExempt |= line.equals(EXEMPTIONS);
      String firstColumn = line.startsWith("|") ? line.split("\\|", -1)[1] : "";
      for (var entry : ENTRY.matcher(firstColumn).results().toList()) {
        String name = entry.group(1);
        listed.merge(name, entry.group(2) == null ? 1 : Long.parseLong(entry.group(2)), Long::sum);
        if (isExempt && LISTENER.matcher(sources.getOrDefault(name, "")).find()) {
          violations.add(name + " is a listener");
        } else if (!isExempt && !TEST_METHOD.matcher(line).find()) {
          violations.add(name + " names no test method");
        }
      }
    }
    sources.keySet().forEach(name -> listed.putIfAbsent(name, 0L));
    listed.forEach((name, expected) -> {
      long actual = countListenersAndPools(sources.getOrDefault(name, ""));
      if (actual != expected) {
        violations.add("%s has %d, but %d are listed".formatted(name, actual, expected));
      }
    });
    return violations;
  }

  private static long countListenersAndPools(String source) {
    long count =
        LISTENER.matcher(source).results().count() + POOL.matcher(source).results().count();
    return count == 0 && COUNTED_POOL.matcher(source).find() ? 1 : count;
  }

  @Test
  void everyClaimOfTheThreatModelNamesATest() throws IOException {
    String policy = SourceTree.read().text(Path.of("SECURITY.md")).orElseThrow();
    int start = policy.indexOf("\n## Threat model\n");
    assertThat(start).as("the section with the threat model").isPositive();

    assertThat(findClaimsWithoutTest(policy.substring(start, policy.indexOf("\n## ", start + 1))))
        .as("claims of SECURITY.md that name no test method")
        .isEmpty();
  }

  @Test
  void paragraphItemOrRowWithoutATestIsReported() {
    String text =
        """
        ### Heading

        A paragraph.

        This sentence only introduces a list:

        - An item
          with a test (`SomeTest.attack`).
        - An item with a class (`SomeTest`).

        | Claim | Test |
        |---|---|
        | A row | – |
        """;

    assertThat(findClaimsWithoutTest(text))
        .containsExactly("A paragraph.", "- An item with a class (`SomeTest`).", "| A row | – |");
  }

  /** Each paragraph, list item and table row is a claim, except a sentence that ends in a colon. */
  private static List<String> findClaimsWithoutTest(String markdown) {
    String body = markdown.replaceAll("(?m)^#.*$|^\\|.*\\n\\|---.*$", "");
    return Pattern.compile("\\n(?=\\n|- |\\|)")
        .splitAsStream(body)
        .map(String::strip)
        .filter(block -> !block.isEmpty() && !TEST_METHOD.matcher(block).find())
        .filter(block -> !block.endsWith(":") || Pattern.compile("\\.[\\s*]").matcher(block).find())
        .toList();
  }
}
