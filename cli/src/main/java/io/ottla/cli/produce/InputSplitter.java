package io.ottla.cli.produce;

import io.ottla.cli.consume.LineEnd;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.text.ByteOrderMark;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Splits a byte stream into lines at a delimiter. If the delimiter is a line feed, a preceding
 * carriage return is treated as part of the terminator. A leading UTF-8 byte order mark is dropped,
 * unless there is no delimiter. Not thread-safe.
 */
final class InputSplitter {
  private static final int INITIAL_BUFFER_BYTES = 64 * 1024;
  private static final int MAX_LINE_BYTES = 16 * 1024 * 1024;
  private static final int MAGIC_BYTES = 10;

  /** Decompression commands, keyed by a regex for the file format's magic bytes in hex. */
  private static final Map<String, String> DECOMPRESS_COMMANDS =
      Map.of(
          "1f8b08", "gzip -dc",
          "28b52ffd", "zstd -dc",
          "fd377a585a00", "xz -dc",
          "425a683.314159265359", "bzip2 -dc",
          "04224d18", "lz4 -dc",
          "504b0304", "funzip");

  private final InputStream in;
  private final byte[] delimiter;
  private final boolean isLineFeed;
  private byte[] buffer = new byte[INITIAL_BUFFER_BYTES];
  private int position;
  private int limit;
  private boolean endOfStream;
  private LineEnd lineEnd = LineEnd.DEFAULT;
  private long lineCount;
  private long bytesConsumed;

  /**
   * Creates a splitter.
   *
   * @param delimiter the line terminator, which is optional after the last line. If empty, the
   *     entire stream is a single line, even if it has no bytes
   */
  InputSplitter(InputStream in, byte[] delimiter) {
    this.in = in;
    this.delimiter = delimiter;
    this.isLineFeed = delimiter.length == 1 && delimiter[0] == '\n';
  }

  /** Returns a copy of the next line without its terminator, or null at the end of the stream. */
  byte @Nullable [] next() throws IOException {
    int searchFrom = position;
    while (true) {
      int markBytes =
          bytesConsumed == 0 && delimiter.length > 0 ? ByteOrderMark.length(buffer, 0, limit) : 0;
      if (markBytes > 0) {
        position = markBytes;
        bytesConsumed = position;
        searchFrom = position;
      }
      int index = delimiter.length == 0 ? -1 : indexOfDelimiter(searchFrom);
      if (index >= 0) {
        return takeTerminatedLine(index);
      }
      // The buffer may end with a partial delimiter.
      int remaining = limit - position;
      searchFrom = Math.max(0, remaining - delimiter.length + 1);
      if (endOfStream || !fill()) {
        boolean hasLastLine = position < limit || (delimiter.length == 0 && lineCount == 0);
        lineEnd = LineEnd.NONE;
        return hasLastLine ? takeLine(limit, limit) : null;
      }
    }
  }

  private int indexOfDelimiter(int searchFrom) {
    int end = limit - delimiter.length + 1;
    for (int index = Ascii.indexOf(buffer, searchFrom, end, delimiter[0]);
        index < end;
        index = Ascii.indexOf(buffer, index + 1, end, delimiter[0])) {
      if (Ascii.startsWith(buffer, index, limit, delimiter)) {
        return index;
      }
    }
    return -1;
  }

  /** Consumes and returns the line whose delimiter starts at the given buffer index. */
  private byte[] takeTerminatedLine(int index) {
    boolean crlf = isLineFeed && index > position && buffer[index - 1] == '\r';
    lineEnd = crlf ? LineEnd.CRLF : LineEnd.DEFAULT;
    return takeLine(crlf ? index - 1 : index, index + delimiter.length);
  }

  /** Returns the bytes up to {@code endIndex}, exclusive, and advances to {@code nextPosition}. */
  private byte[] takeLine(int endIndex, int nextPosition) {
    byte[] line = Arrays.copyOfRange(buffer, position, endIndex);
    if (lineCount == 0 && isLineFeed) {
      rejectIfEncoded(line);
    }
    bytesConsumed += nextPosition - position;
    position = nextPosition;
    lineCount++;
    return line;
  }

  /**
   * Rejects input that starts with the magic bytes of a compression format or of UTF-16, because
   * splitting it into lines would publish garbage.
   */
  private static void rejectIfEncoded(byte[] firstLine) {
    String hexPrefix =
        HexFormat.of().formatHex(firstLine, 0, Math.min(firstLine.length, MAGIC_BYTES));
    if (hexPrefix.matches("(fffe|feff).*")) {
      throw CommandFailure.failed(
          "the input is UTF-16, so nothing was sent: pipe it through `iconv -f UTF-16 -t UTF-8`,"
              + " or send it as one value with --whole");
    }
    DECOMPRESS_COMMANDS.forEach((magic, command) -> {
      if (hexPrefix.matches(magic + ".*")) {
        throw CommandFailure.failed(
            "the input is compressed, so nothing was sent: pipe it through `"
                + command
                + "`, or send it as one value with --whole");
      }
    });
  }

  /**
   * Compacts the buffer, grows it if it is full, and reads more input. Returns false at the end of
   * the stream.
   */
  private boolean fill() throws IOException {
    System.arraycopy(buffer, position, buffer, 0, limit - position);
    limit -= position;
    position = 0;
    if (limit == buffer.length) {
      if (limit >= MAX_LINE_BYTES) {
        throw CommandFailure.failed("line " + (lineCount + 1) + " is longer than 16 MiB");
      }
      buffer = Arrays.copyOf(buffer, buffer.length * 2);
    }
    int read = in.read(buffer, limit, buffer.length - limit);
    endOfStream = read < 0;
    limit += Math.max(read, 0);
    return !endOfStream;
  }

  /** Returns the terminator of the last line returned. */
  LineEnd lineEnd() {
    return lineEnd;
  }

  /** Returns the number of lines returned so far. */
  long lineCount() {
    return lineCount;
  }

  /** Returns the total size of the lines returned so far, including delimiters. */
  long bytesConsumed() {
    return bytesConsumed;
  }
}
