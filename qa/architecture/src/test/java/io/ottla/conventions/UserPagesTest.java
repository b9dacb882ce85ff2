package io.ottla.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The pages for users are the README and {@code docs/}, without internals and decisions. */
class UserPagesTest {
  private static final Pattern PAGE =
      Pattern.compile("README\\.md|docs/(?!internals/|decisions/).*\\.md");
  private static final Path INDEX = Path.of("docs/README.md");

  private static SourceTree tree;
  private static List<Path> pages;

  @BeforeAll
  static void read() throws IOException {
    tree = SourceTree.read();
    pages =
        tree.files().stream()
            .filter(file -> PAGE.matcher(SourceTree.slashed(file)).matches())
            .filter(file -> !file.equals(INDEX))
            .toList();
  }

  /** Counts as {@code wc -w} does, so code and the bars of tables count too. */
  @Test
  void allTogetherHaveAtMost15000Words() {
    long words =
        Pattern.compile("(?U)\\S+")
            .matcher(text(pages) + " " + text(List.of(INDEX)))
            .results()
            .count();

    assertThat(words).isLessThanOrEqualTo(15_000);
  }

  @Test
  void theyHaveTheWordsThatPeopleSearchFor() {
    String text = text(pages).replaceAll("\\s+", " ").toLowerCase(Locale.ROOT);

    assertThat(
            List.of(
                "at least once",
                "exactly once",
                "ordering",
                "dead letter",
                "poison",
                "retry policy",
                "webhook",
                "outbox",
                "schema",
                "authentication",
                "production",
                "high availability",
                "not for"))
        .allMatch(text::contains);
  }

  @Test
  void theIndexLinksToEveryPage() {
    assertThat(
            DocumentedPathsTest.LINK
                .matcher(text(List.of(INDEX)))
                .results()
                .map(link -> INDEX.resolveSibling(link.group(1)).normalize()))
        .containsAll(pages);
  }

  private static String text(List<Path> files) {
    return files.stream()
        .map(file -> tree.text(file).orElseThrow())
        .collect(Collectors.joining(" "));
  }
}
