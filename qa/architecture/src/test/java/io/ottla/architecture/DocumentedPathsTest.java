package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that the paths and sections referenced in Markdown files exist. A path is a link target,
 * or inline code that starts with a top-level directory or has a source file extension. Fenced
 * blocks are ignored because they contain example commands and output. Also checks that the
 * decision records cited in any file exist.
 */
class DocumentedPathsTest {
  private static final Pattern FENCE = Pattern.compile("(?ms)^\\s*```.*?^\\s*```");
  private static final Pattern USER_PAGE =
      Pattern.compile("README\\.md|docs/(?!internals/|decisions/).*\\.md");
  private static final Pattern LINK = Pattern.compile("\\]\\(([^)#\\s]+)[^)]*\\)");
  private static final Pattern SECTION_LINK = Pattern.compile("\\]\\(([\\w./-]+\\.md)?#([^)]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
  private static final Pattern CODE_SPAN = Pattern.compile("`([^`\\s]+)`");
  private static final Pattern PATH = Pattern.compile("(\\./)?[\\w.-]+(/[\\w.-]+)*/?");
  private static final Pattern SOURCE_FILE = Pattern.compile("[\\w./-]+\\.(java|xml|md|ndjson)");

  /** Matches "decision N", "decisions N, M and K" and "decisions/N", also across comment lines. */
  private static final Pattern DECISION_REFERENCE =
      Pattern.compile(
          "[Dd]ecisions?[\\s*/#\\[]+0*[1-9]\\d*(?:(?:,|,?[\\s*/#]+(?:and|or))[\\s*/#]+\\d+)*");

  private static final Pattern DECISION_RECORD = Pattern.compile("docs/decisions/(\\d+)-.*\\.md");
  private static final Pattern NUMBER = Pattern.compile("\\d+");

  @Test
  void topLevelDocumentsExist() throws IOException {
    SourceTree tree = SourceTree.read();

    assertThat(List.of("README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md"))
        .allMatch(tree::exists);
  }

  @Test
  void referencedPathsExist() throws IOException {
    SourceTree tree = SourceTree.read();
    Set<String> fileNames =
        tree.files().stream()
            .map(file -> file.getFileName().toString())
            .collect(Collectors.toSet());

    List<String> missing = new ArrayList<>();
    for (Path document : tree.files()) {
      if (document.toString().endsWith(".md")) {
        missing.addAll(findMissingPaths(tree, document, fileNames));
      }
    }

    assertThat(missing).as("documented paths that do not exist").isEmpty();
  }

  @Test
  void linkedSectionsExist() throws IOException {
    SourceTree tree = SourceTree.read();

    List<String> missing = new ArrayList<>();
    for (Path document : tree.files()) {
      if (document.toString().endsWith(".md")) {
        for (MatchResult link : SECTION_LINK.matcher(prose(tree, document)).results().toList()) {
          Path target = link.group(1) == null ? document : document.resolveSibling(link.group(1));
          if (!anchors(prose(tree, target)).contains(link.group(2))) {
            missing.add(document + ": " + link.group());
          }
        }
      }
    }

    assertThat(missing).as("linked sections that do not exist").isEmpty();
  }

  @Test
  void citedDecisionRecordsExist() throws IOException {
    SourceTree tree = SourceTree.read();
    Set<Integer> records =
        tree.files().stream()
            .map(file -> DECISION_RECORD.matcher(SourceTree.toUnixPath(file)))
            .filter(Matcher::matches)
            .map(name -> Integer.valueOf(name.group(1)))
            .collect(Collectors.toSet());

    List<String> missing = new ArrayList<>();
    for (Path file : tree.files()) {
      DECISION_REFERENCE
          .matcher(tree.text(file).orElse(""))
          .results()
          .flatMap(reference -> NUMBER.matcher(reference.group()).results())
          .filter(number -> !records.contains(Integer.valueOf(number.group())))
          .forEach(number -> missing.add(file + ": " + number.group()));
    }

    assertThat(missing).as("cited decision records that do not exist").isEmpty();
  }

  @Test
  void indexLinksToEveryUserPage() throws IOException {
    SourceTree tree = SourceTree.read();
    Path index = Path.of("docs/README.md");

    List<Path> linked =
        LINK.matcher(prose(tree, index))
            .results()
            .map(link -> index.resolveSibling(link.group(1)).normalize())
            .toList();

    assertThat(tree.files())
        .filteredOn(
            file -> USER_PAGE.matcher(SourceTree.toUnixPath(file)).matches() && !file.equals(index))
        .isNotEmpty()
        .isSubsetOf(linked);
  }

  /** Returns the anchors of all headings, as GitHub derives them. */
  private static List<String> anchors(String text) {
    return HEADING
        .matcher(text)
        .results()
        .map(heading -> heading.group(1).toLowerCase(Locale.ROOT))
        .map(title -> title.replaceAll("[^\\w -]", "").replace(' ', '-'))
        .toList();
  }

  private static String prose(SourceTree tree, Path document) {
    return FENCE.matcher(tree.text(document).orElseThrow()).replaceAll("");
  }

  private static List<String> findMissingPaths(
      SourceTree tree, Path document, Set<String> fileNames) {
    String text = prose(tree, document);
    List<String> missing = new ArrayList<>();
    LINK.matcher(text)
        .results()
        .map(match -> match.group(1))
        .filter(target -> !target.contains("://") && !target.startsWith("mailto:"))
        .filter(target -> !Files.exists(tree.root().resolve(document).resolveSibling(target)))
        .forEach(target -> missing.add(document + ": link to " + target));
    CODE_SPAN
        .matcher(text)
        .results()
        .map(match -> match.group(1))
        .filter(span -> isPath(tree, span) && !pathExists(tree, span, fileNames))
        .forEach(span -> missing.add(document + ": " + span));
    return missing;
  }

  private static boolean isPath(SourceTree tree, String span) {
    if (!PATH.matcher(span).matches()) {
      return false;
    }
    String path = span.startsWith("./") ? span.substring(2) : span;
    String first = path.split("/", -1)[0];
    // A path that omits the leading "qa/" is reported as missing, not ignored.
    boolean startsAtRoot = path.contains("/") && (tree.exists(first) || tree.exists("qa/" + first));
    return startsAtRoot || span.startsWith("./") || SOURCE_FILE.matcher(span).matches();
  }

  private static boolean pathExists(SourceTree tree, String span, Set<String> fileNames) {
    return tree.exists(span)
        || SourceTree.isIgnored(Path.of(span))
        || (!span.contains("/") && fileNames.contains(span));
  }
}
