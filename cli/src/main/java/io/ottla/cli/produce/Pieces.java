package io.ottla.cli.produce;

import io.ottla.cli.consume.LineEnd;
import io.ottla.cli.terminal.CommandFailure;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The pieces of a stream of bytes between delimiters, usually lines. A carriage return before a
 * line feed is part of the line's end. One owner at a time.
 */
final class Pieces {
  private static final int FIRST_BUFFER_BYTES = 64 * 1024;
  private static final int LONGEST_BYTES = 16 * 1024 * 1024;
  private static final int MAGIC_BYTES = 10;

  /** The commands that unpack files, by a pattern of the files' first bytes in hexadecimal. */
  private static final Map<String, String> UNPACKERS =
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
  private byte[] buffer = new byte[FIRST_BUFFER_BYTES];
  private int from;
  private int to;
  private boolean ended;
  private LineEnd end = LineEnd.USUAL;
  private long count;
  private long bytes;

  /**
   * Prepares to read a stream from its beginning.
   *
   * @param delimiter the end of each piece, which the last one may lack. If it is empty, the whole
   *     stream is one piece, even if the stream is empty.
   */
  Pieces(InputStream in, byte[] delimiter) {
    this.in = in;
    this.delimiter = delimiter;
    this.isLineFeed = delimiter.length == 1 && delimiter[0] == '\n';
  }

  /** Returns the next piece's bytes in a new array; null if there is none. */
  byte @Nullable [] next() throws IOException {
    int searched = from;
    while (true) {
      int at = delimiter.length == 0 ? -1 : indexOfDelimiter(searched);
      if (at >= 0) {
        return ended(at);
      }
      // The buffer may end with the first bytes of a delimiter.
      int left = to - from;
      searched = Math.max(0, left - delimiter.length + 1);
      if (ended || !fill()) {
        boolean isOne = from < to || (delimiter.length == 0 && count == 0);
        end = LineEnd.NONE;
        return isOne ? piece(to, to) : null;
      }
    }
  }

  private int indexOfDelimiter(int searched) {
    byte first = delimiter[0];
    for (int at = searched; at <= to - delimiter.length; at++) {
      if (buffer[at] == first
          && (delimiter.length == 1
              || Arrays.equals(
                  buffer, at, at + delimiter.length, delimiter, 0, delimiter.length))) {
        return at;
      }
    }
    return -1;
  }

  /** Returns the piece whose delimiter is at that index. */
  private byte[] ended(int at) {
    boolean crlf = isLineFeed && at > from && buffer[at - 1] == '\r';
    end = crlf ? LineEnd.CRLF : LineEnd.USUAL;
    return piece(crlf ? at - 1 : at, at + delimiter.length);
  }

  /** Returns the piece that ends at {@code until}; the next one begins at {@code rest}. */
  private byte[] piece(int until, int rest) {
    byte[] piece = Arrays.copyOfRange(buffer, from, until);
    if (count == 0 && isLineFeed) {
      refuseCompressed(piece);
    }
    bytes += rest - from;
    from = rest;
    count++;
    return piece;
  }

  /** Refuses an input that begins as a compressed file does. Its "lines" would be of no use. */
  private static void refuseCompressed(byte[] firstLine) {
    String start = HexFormat.of().formatHex(firstLine, 0, Math.min(firstLine.length, MAGIC_BYTES));
    UNPACKERS.forEach(
        (magic, command) -> {
          if (start.matches(magic + ".*")) {
            throw CommandFailure.failed(
                "the input is compressed, and nothing was sent: pipe it through `"
                    + command
                    + "`, or send it as one value with --whole");
          }
        });
  }

  /**
   * Moves the remaining bytes to the buffer's beginning and reads more. Returns false at the end of
   * the stream.
   */
  private boolean fill() throws IOException {
    System.arraycopy(buffer, from, buffer, 0, to - from);
    to -= from;
    from = 0;
    if (to == buffer.length) {
      if (to >= LONGEST_BYTES) {
        throw CommandFailure.failed("line " + (count + 1) + " is longer than 16 MiB");
      }
      buffer = Arrays.copyOf(buffer, buffer.length * 2);
    }
    int read = in.read(buffer, to, buffer.length - to);
    ended = read < 0;
    to += Math.max(read, 0);
    return !ended;
  }

  /** Returns the line end of the piece that was returned last. */
  LineEnd end() {
    return end;
  }

  /** Returns the number of pieces so far. */
  long count() {
    return count;
  }

  /** Returns the number of bytes of all pieces so far, including delimiters. */
  long bytes() {
    return bytes;
  }
}
