package io.ottla.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * A text that a test makes, and that must equal its file in {@code qa/testkit/golden}. The files
 * hold what users and their disks rely on. One owner at a time.
 *
 * <p>No test changes a golden file. A text that differs is left in {@code target/golden}, for a
 * person to read and perhaps to copy.
 */
public final class Golden {
  private static final Path DIRECTORY = Path.of("qa", "testkit", "golden");
  private static final int ROW_BYTES = 32;

  private final Path known;
  private final Path made;
  private final StringBuilder text = new StringBuilder();

  Golden(Path known, Path made) {
    this.known = known;
    this.made = made;
  }

  /** Begins the text for the file {@code NAME.txt}, in the checkout of the working directory. */
  public static Golden named(String name) {
    Path here = Path.of("").toAbsolutePath();
    for (Path root = here; root != null; root = root.getParent()) {
      if (Files.isDirectory(root.resolve(DIRECTORY))) {
        Path file = Path.of(name + ".txt");
        return new Golden(
            root.resolve(DIRECTORY).resolve(file), here.resolve("target/golden").resolve(file));
      }
    }
    throw new IllegalStateException("there is no " + DIRECTORY + " above " + here);
  }

  /** Adds a section with a text. */
  public void add(String title, String section) {
    text.append("== ").append(title).append('\n').append(section);
    text.append(section.isEmpty() || section.endsWith("\n") ? "\n" : "\n\n");
  }

  /** Adds a section with the remaining bytes of a buffer, which is left as it is. */
  public void add(String title, ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    add(title, bytes);
  }

  /** Adds a section with bytes: as they are if they are plain ASCII, else in hexadecimal rows. */
  public void add(String title, byte[] bytes) {
    String plain = new String(bytes, UTF_8);
    boolean isText = plain.chars().allMatch(c -> c == '\n' || isPrintable(c));
    add(title + ", " + bytes.length + " bytes", isText ? plain : rows(bytes));
  }

  /** Each row has its position, its bytes and their letters. A row of zeros is left out. */
  private static String rows(byte[] bytes) {
    StringBuilder rows = new StringBuilder();
    for (int from = 0; from < bytes.length; from += ROW_BYTES) {
      byte[] row = Arrays.copyOfRange(bytes, from, Math.min(from + ROW_BYTES, bytes.length));
      if (!Arrays.equals(row, new byte[ROW_BYTES])) {
        rows.append("%06x  %-64s  |".formatted(from, HexFormat.of().formatHex(row)));
        for (byte each : row) {
          rows.append(isPrintable(each) ? (char) each : '.');
        }
        rows.append("|\n");
      }
    }
    return rows.toString();
  }

  private static boolean isPrintable(int letter) {
    return letter >= ' ' && letter <= '~';
  }

  /**
   * Compares the text with its file.
   *
   * @throws AssertionError if they differ, or if the file is missing
   */
  public void verify() throws IOException {
    String expected = Files.exists(known) ? Files.readString(known) : null;
    if (expected != null && expected.contentEquals(text)) {
      return;
    }
    Files.createDirectories(made.getParent());
    Files.writeString(made, text);
    throw new AssertionError(
        (expected == null ? "the golden file is missing" : firstDifference(expected))
            + "\nTo see all: diff -N %s %s".formatted(known, made)
            + "\nIf the change is meant: cp %s %s".formatted(made, known));
  }

  private String firstDifference(String expected) {
    String[] before = expected.split("\n", -1);
    String[] now = text.toString().split("\n", -1);
    int line = Arrays.mismatch(before, now);
    return "line %d of a golden file has changed\nwas: %s\nnow: %s"
        .formatted(line + 1, lineOf(before, line), lineOf(now, line));
  }

  private static String lineOf(String[] lines, int line) {
    return line < lines.length ? lines[line] : "(the end)";
  }
}
