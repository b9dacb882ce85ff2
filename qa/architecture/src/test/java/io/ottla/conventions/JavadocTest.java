package io.ottla.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The Javadoc of main sources, as a new engineer reads it. */
class JavadocTest {
  private static final int MOST_WORDS = 25;
  private static final int ONE_OF = 100;
  private static final Pattern COMMENT = Pattern.compile("/\\*\\*(.*?)\\*/", Pattern.DOTALL);
  private static final Pattern MARGIN = Pattern.compile("^\\s*\\* ?", Pattern.MULTILINE);
  private static final Pattern CODE = Pattern.compile("<pre>.*?</pre>", Pattern.DOTALL);
  private static final Pattern LINK_TEXT =
      Pattern.compile("\\{@link(?:plain)?\\s+[^\\s}]+\\s+([^{}]*)}");
  private static final Pattern INLINE =
      Pattern.compile("\\{@(?:link|linkplain|code|literal|value)\\s+([^{}]*)}");
  private static final Pattern TAG = Pattern.compile("^@(\\w+)\\s*", Pattern.MULTILINE);
  private static final Pattern BLOCK = Pattern.compile("</?(?:p|li|ul|ol|h\\d)>|\\n\\s*\\n");
  private static final Pattern SENTENCE_END = Pattern.compile("(?<=[.!?])\\s+(?=[A-Z0-9{\"(])");

  /** A clause that begins so has no noun that it could be about. */
  private static final Set<String> HEADLESS =
      Set.of(
          "What", "Whether", "Whose", "That", "Where", "Who", "Whom", "How", "Why", "When",
          "Which");

  private final List<String> firstSentences = new ArrayList<>();
  private final List<String> headless = new ArrayList<>();
  private final List<String> sentences = new ArrayList<>();
  private final List<String> tooLong = new ArrayList<>();

  JavadocTest() throws IOException {
    SourceTree tree = SourceTree.read();
    for (Path file : tree.mainSources()) {
      Matcher comment = COMMENT.matcher(tree.text(file).orElseThrow());
      while (comment.find()) {
        read(file, plain(comment.group(1)));
      }
    }
  }

  @Test
  void firstSentencesNameAThingOrStartWithAVerb() {
    assertThat(headless)
        .as("of %d first sentences; at most one of %d", firstSentences.size(), ONE_OF)
        .hasSizeLessThanOrEqualTo(firstSentences.size() / ONE_OF);
  }

  @Test
  void sentencesAreReadOnce() {
    assertThat(tooLong)
        .as("of %d sentences, more than %d words", sentences.size(), MOST_WORDS)
        .hasSizeLessThanOrEqualTo(sentences.size() / ONE_OF);
  }

  private static String plain(String comment) {
    String text = MARGIN.matcher(comment).replaceAll("");
    text = CODE.matcher(text).replaceAll(" . ");
    text = LINK_TEXT.matcher(text).replaceAll("$1");
    return INLINE
        .matcher(text)
        .replaceAll(
            code -> Matcher.quoteReplacement(code.group(1).replace('.', '-').replace(' ', '-')));
  }

  private void read(Path file, String text) {
    Matcher tag = TAG.matcher(text);
    int from = 0;
    String name = "";
    while (tag.find()) {
      read(file, name, text.substring(from, tag.start()));
      name = tag.group(1);
      from = tag.end();
    }
    read(file, name, text.substring(from));
  }

  private void read(Path file, String tag, String text) {
    String said =
        Set.of("param", "throws").contains(tag) ? text.replaceFirst("^\\S+\\s*", "") : text;
    boolean isFirst = tag.isEmpty();
    for (String block : BLOCK.split(said, -1)) {
      String words = block.replaceAll("<[^>]+>", "").strip().replaceAll("\\s+", " ");
      if (words.isEmpty()) {
        continue;
      }
      for (String sentence : SENTENCE_END.split(words, -1)) {
        judge(file + ": " + sentence, sentence.split(" "), isFirst);
        isFirst = false;
      }
    }
  }

  private void judge(String where, String[] words, boolean isFirst) {
    sentences.add(where);
    if (words.length > MOST_WORDS) {
      tooLong.add(where);
    }
    if (isFirst) {
      firstSentences.add(where);
      if (HEADLESS.contains(words[0])) {
        headless.add(where);
      }
    }
  }
}
