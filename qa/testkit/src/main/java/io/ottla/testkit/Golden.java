package io.ottla.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Collects test output and compares it with a golden file in {@code qa/testkit/golden}. Golden
 * files pin the public interfaces and on-disk formats. Not thread-safe.
 *
 * <p>Tests never update a golden file. On a mismatch, the actual output is written to {@code
 * target/golden}, for a developer to review and copy over.
 */
public final class Golden {
  private static final Path DIRECTORY = Path.of("qa", "testkit", "golden");
  private static final int ROW_BYTES = 32;
  private static final Pattern HEX_ROW =
      Pattern.compile("(?m)^(\\p{XDigit}{6})  (\\p{XDigit}+) +\\|");

  private final Path expectedFile;
  private final Path actualFile;
  private final StringBuilder text = new StringBuilder();

  Golden(Path expectedFile, Path actualFile) {
    this.expectedFile = expectedFile;
    this.actualFile = actualFile;
  }

  /**
   * Starts the output for the golden file {@code NAME.txt} of the checkout that contains the
   * working directory.
   */
  public static Golden named(String name) {
    Path workingDirectory = Path.of("").toAbsolutePath();
    for (Path root = workingDirectory; root != null; root = root.getParent()) {
      if (Files.isDirectory(root.resolve(DIRECTORY))) {
        Path file = Path.of(name + ".txt");
        return new Golden(
            root.resolve(DIRECTORY).resolve(file),
            workingDirectory.resolve("target/golden").resolve(file));
      }
    }
    throw new IllegalStateException(
        DIRECTORY + " not found in " + workingDirectory + " or its parents");
  }

  /** Adds a text section. */
  public void add(String title, String section) {
    text.append("== ").append(title).append('\n').append(section);
    text.append(section.isEmpty() || section.endsWith("\n") ? "\n" : "\n\n");
  }

  /** Adds a section with the buffer's remaining bytes, without changing its position. */
  public void add(String title, ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    add(title, bytes);
  }

  /** Adds a binary section: verbatim if it is printable ASCII, otherwise as a hex dump. */
  public void add(String title, byte[] bytes) {
    String decoded = new String(bytes, UTF_8);
    boolean isText = decoded.chars().allMatch(c -> c == '\n' || isPrintable(c));
    add(title + ", " + bytes.length + " bytes", isText ? decoded : hexDump(bytes));
  }

  /**
   * Returns the content of the golden file's binary sections whose title matches a regular
   * expression.
   */
  public List<byte[]> read(String titlePattern) throws IOException {
    return Pattern.compile(
            "(?ms)^== (?:" + titlePattern + "), (?<size>\\d+) bytes\n(.*?)(?=^== |\\z)")
        .matcher(Files.readString(expectedFile))
        .results()
        .map(section ->
            parse(section.group(section.groupCount()), Integer.parseInt(section.group("size"))))
        .toList();
  }

  private static byte[] parse(String section, int sizeBytes) {
    List<MatchResult> rows = HEX_ROW.matcher(section).results().toList();
    if (rows.isEmpty()) {
      return Arrays.copyOf(section.isBlank() ? new byte[0] : section.getBytes(UTF_8), sizeBytes);
    }
    ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
    rows.forEach(row ->
        bytes.put(Integer.parseInt(row.group(1), 16), HexFormat.of().parseHex(row.group(2))));
    return bytes.array();
  }

  /** Formats rows of position, hex bytes and ASCII. Full rows of zeros are omitted. */
  private static String hexDump(byte[] bytes) {
    StringBuilder rows = new StringBuilder();
    for (int from = 0; from < bytes.length; from += ROW_BYTES) {
      byte[] row = Arrays.copyOfRange(bytes, from, Math.min(from + ROW_BYTES, bytes.length));
      if (!Arrays.equals(row, new byte[ROW_BYTES])) {
        rows.append("%06x  %-64s  |".formatted(from, HexFormat.of().formatHex(row)));
        for (byte b : row) {
          rows.append(isPrintable(b) ? (char) b : '.');
        }
        rows.append("|\n");
      }
    }
    return rows.toString();
  }

  private static boolean isPrintable(int c) {
    return c >= ' ' && c <= '~';
  }

  /**
   * Compares the output with the golden file.
   *
   * @throws AssertionError if they differ or the file is missing
   */
  public void verify() throws IOException {
    String expected = Files.exists(expectedFile) ? Files.readString(expectedFile) : null;
    if (expected != null && expected.contentEquals(text)) {
      return;
    }
    Files.createDirectories(actualFile.getParent());
    Files.writeString(actualFile, text);
    throw new AssertionError(
        (expected == null ? "the golden file is missing" : firstDifference(expected))
            + "\nFull diff: diff -N %s %s".formatted(expectedFile, actualFile)
            + "\nIf the change is intended: cp %s %s".formatted(actualFile, expectedFile));
  }

  private String firstDifference(String expected) {
    String[] expectedLines = expected.split("\n", -1);
    String[] actualLines = text.toString().split("\n", -1);
    int line = Arrays.mismatch(expectedLines, actualLines);
    return "line %d of a golden file has changed\nwas: %s\nnow: %s"
        .formatted(line + 1, lineOf(expectedLines, line), lineOf(actualLines, line));
  }

  private static String lineOf(String[] lines, int line) {
    return line < lines.length ? lines[line] : "(end of file)";
  }
}
