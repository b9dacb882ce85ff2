import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/**
 * Summarizes the test reports of a build: {@code java build/TestSummary.java MODE START}, in the root of the checkout. START is
 * the time at which the build began, such as {@code 2027-01-01T12:00:00Z}; older reports are ignored.
 *
 * <ul>
 *   <li>{@code --after-verify} and {@code --after-merge-gate} print the counts, the skipped tests, and what later tiers check.
 *   <li>{@code --strict} exits with 1 if a test failed or none was found, and with 77 if one was skipped.
 *   <li>{@code --failures} prints the stack traces of the failed tests.
 * </ul>
 */
public final class TestSummary {
  private static final int EXIT_SKIPPED = 77;
  private static final int MAX_REASON_LENGTH = 120;

  private static final String MERGE_GATE = "  .ci/run      static analysis, tests with several nodes or many faults, the demo and the package";
  private static final String LATER_TIERS =
      """
        .ci/release  a sample of fault injection, restores, upgrades, the guides, third-party clients and a browser
        .ci/soak     all of those in full, with new random seeds
      qa/README.md describes these commands.""";

  private int passed;
  private int errors;
  private final List<String> failures = new ArrayList<>();
  private final Map<String, List<String>> skippedByReason = new TreeMap<>();

  public static void main(String[] args) throws Exception {
    TestSummary summary = new TestSummary();
    for (Path report : findReports(Instant.parse(args[1]))) {
      if (report.getFileName().toString().startsWith("TEST-")) {
        summary.read(report);
      } else {
        summary.addSkipped("all of " + report.getFileName(), Files.readString(report));
      }
    }
    switch (args[0]) {
      case "--after-verify" -> summary.print(MERGE_GATE + "\n" + LATER_TIERS);
      case "--after-merge-gate" -> summary.print(LATER_TIERS);
      case "--failures" -> summary.failures.forEach(System.out::println);
      case "--strict" -> System.exit(summary.judge());
      default -> throw new IllegalArgumentException("unknown mode " + args[0]);
    }
  }

  private static List<Path> findReports(Instant start) throws IOException {
    List<Path> reports = new ArrayList<>();
    for (Path parent : List.of(Path.of("."), Path.of("clients"), Path.of("qa"))) {
      for (Path module : list(parent, "")) {
        reports.addAll(list(module.resolve("target/surefire-reports"), "TEST-"));
        reports.addAll(list(module.resolve("target/failsafe-reports"), "TEST-"));
        reports.addAll(list(module.resolve("target/skipped-classes"), ""));
      }
    }
    reports.removeIf(file -> file.toFile().lastModified() < start.toEpochMilli());
    return reports;
  }

  private static List<Path> list(Path directory, String prefix) throws IOException {
    if (!Files.isDirectory(directory) || !Files.isReadable(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.getFileName().toString().startsWith(prefix)).sorted().toList();
    }
  }

  private void read(Path report) throws Exception {
    NodeList cases = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(report.toFile()).getElementsByTagName("testcase");
    for (int i = 0; i < cases.getLength(); i++) {
      Element test = (Element) cases.item(i);
      String className = test.getAttribute("classname");
      String name = className.substring(className.lastIndexOf('.') + 1) + "." + test.getAttribute("name");
      if (test.getElementsByTagName("failure").item(0) instanceof Element failure) {
        failures.add("== " + name + " failed\n" + failure.getTextContent());
      } else if (test.getElementsByTagName("error").item(0) instanceof Element error) {
        errors++;
        failures.add("== " + name + " failed\n" + error.getTextContent());
      } else if (test.getElementsByTagName("skipped").item(0) instanceof Element skipped) {
        addSkipped(name, skipped.hasAttribute("message") ? skipped.getAttribute("message") : skipped.getTextContent());
      } else {
        passed++;
      }
    }
  }

  private void addSkipped(String name, String message) {
    skippedByReason.computeIfAbsent(reasonOf(message), _ -> new ArrayList<>()).add(name);
  }

  /** Returns an assumption's description, without the name of its exception and the values that it compared. */
  private static String reasonOf(String text) {
    String reason = text.replaceFirst("(?s)^[^\\[\\n]*\\[(.*?)].*", "$1").strip().lines().findFirst().orElse("no reason given");
    reason = reason.replaceFirst("^[\\w.]+Exception: ", "").replaceFirst("^Assumption failed: ", "");
    return reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH));
  }

  /** Prints the totals in Surefire's format, which CI systems recognize. */
  private void printCounts() {
    int skipped = skippedByReason.values().stream().mapToInt(List::size).sum();
    int total = passed + failures.size() + skipped;
    System.out.printf(
        Locale.ROOT, "Tests run: %d, Failures: %d, Errors: %d, Skipped: %d%n", total, failures.size() - errors, errors, skipped);
    skippedByReason.forEach((reason, names) -> System.out.println("  skipped (" + reason + "): " + String.join(", ", names)));
  }

  private void print(String leftOut) {
    printCounts();
    System.out.println("Left out, and checked by other commands:");
    System.out.println(leftOut);
  }

  private int judge() {
    printCounts();
    if (!failures.isEmpty()) {
      return 1;
    }
    if (!skippedByReason.isEmpty()) {
      return EXIT_SKIPPED;
    }
    if (passed == 0) {
      System.out.println("No test matches the selection.");
      return 1;
    }
    return 0;
  }
}
