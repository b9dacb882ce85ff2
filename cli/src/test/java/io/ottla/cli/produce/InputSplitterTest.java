package io.ottla.cli.produce;

import static io.ottla.cli.consume.LineEnd.CRLF;
import static io.ottla.cli.consume.LineEnd.DEFAULT;
import static io.ottla.cli.consume.LineEnd.NONE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cli.consume.LineEnd;
import io.ottla.cli.terminal.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class InputSplitterTest {
  @Test
  void lineEndsAtLfCrLfOrEndOfStream() throws IOException {
    assertThat(split("a\nb\r\nc", "\n")).containsExactly("a", "b", "c");
    assertThat(split("a\n", "\n")).containsExactly("a");
    assertThat(split("\n\r\n", "\n")).containsExactly("", "");
    assertThat(split("a\rb\nc\r", "\n")).containsExactly("a\rb", "c\r");
    assertThat(split("", "\n")).isEmpty();
  }

  @Test
  void dropsALeadingByteOrderMarkUnlessTheInputIsOneValue() throws IOException {
    assertThat(split("\uFEFFada:1\r\n\uFEFFb", "\n")).containsExactly("ada:1", "\uFEFFb");
    assertThat(split("\uFEFFa;b", ";")).containsExactly("a", "b");
    assertThat(split("\uFEFF", "\n")).isEmpty();
    assertThat(split("\uFEFFa", "")).containsExactly("\uFEFFa");
  }

  @Test
  void rejectsLinesInUtf16() {
    for (var charset : List.of(StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
      var in = new ByteArrayInputStream("\uFEFFada:1\r\n".getBytes(charset));

      assertThatThrownBy(new InputSplitter(in, new byte[] {'\n'})::next)
          .isInstanceOf(CommandFailure.class)
          .hasMessageContaining("iconv -f UTF-16 -t UTF-8");
    }
  }

  @Test
  void supportsArbitraryDelimiter() throws IOException {
    assertThat(split("a\nb\0c\0", "\0")).containsExactly("a\nb", "c");
    assertThat(split("a--b-c---d", "--")).containsExactly("a", "b-c", "-d");
  }

  @Test
  void emptyDelimiterYieldsOneValueEvenForEmptyInput() throws IOException {
    assertThat(split("a\nb\n", "")).containsExactly("a\nb\n");
    assertThat(split("", "")).containsExactly("");
  }

  @Test
  void reportsLineEndingOfEachValue() throws IOException {
    assertThat(lineEndings("a\nb\r\nc", "\n")).containsExactly(DEFAULT, CRLF, NONE);
    assertThat(lineEndings("a\r\nb\0c", "\0")).containsExactly(DEFAULT, NONE);
    assertThat(lineEndings("a\r\n", "")).containsExactly(NONE);
  }

  private static List<LineEnd> lineEndings(String text, String delimiter) throws IOException {
    InputSplitter splitter = newSplitter(text, delimiter);
    List<LineEnd> endings = new ArrayList<>();
    while (splitter.next() != null) {
      endings.add(splitter.lineEnd());
    }
    return endings;
  }

  @Test
  void splittingIsIndependentOfReadBoundaries() throws IOException {
    Random random = new Random(7);
    List<String> expected = new ArrayList<>();
    String delimiter = "--\n";
    for (int i = 0; i < 300; i++) {
      expected.add("x".repeat(random.nextInt(2_000)) + i);
    }
    byte[] bytes = String.join(delimiter, expected).getBytes(StandardCharsets.UTF_8);
    InputStream fragmented =
        new ByteArrayInputStream(bytes) {
          @Override
          public synchronized int read(byte[] buffer, int offset, int length) {
            return super.read(buffer, offset, Math.min(length, 1 + random.nextInt(5_000)));
          }
        };

    assertThat(
            readAll(new InputSplitter(fragmented, delimiter.getBytes(StandardCharsets.US_ASCII))))
        .isEqualTo(expected);
  }

  @Test
  void countsLinesAndBytes() throws IOException {
    InputSplitter splitter = newSplitter("ab\r\nc", "\n");

    readAll(splitter);

    assertThat(splitter.lineCount()).isEqualTo(2);
    assertThat(splitter.bytesConsumed()).isEqualTo(5);
  }

  @Test
  void rejectsLineExceedingSizeLimit() {
    InputStream endless =
        new InputStream() {
          @Override
          public int read() {
            return 'x';
          }

          @Override
          public int read(byte[] buffer, int offset, int length) {
            return length;
          }
        };

    assertThatThrownBy(() -> new InputSplitter(endless, new byte[] {'\n'}).next())
        .isInstanceOf(CommandFailure.class)
        .hasMessage("line 1 is longer than 16 MiB");
  }

  private static InputSplitter newSplitter(String text, String delimiter) {
    return new InputSplitter(
        new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)),
        delimiter.getBytes(StandardCharsets.UTF_8));
  }

  private static List<String> split(String text, String delimiter) throws IOException {
    return readAll(newSplitter(text, delimiter));
  }

  private static List<String> readAll(InputSplitter splitter) throws IOException {
    List<String> values = new ArrayList<>();
    for (byte[] line = splitter.next(); line != null; line = splitter.next()) {
      values.add(new String(line, StandardCharsets.UTF_8));
    }
    return values;
  }
}
