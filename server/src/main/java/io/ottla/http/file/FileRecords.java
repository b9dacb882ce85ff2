package io.ottla.http.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.json.Ascii;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.text.ByteOrderMark;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.util.function.LongConsumer;

/**
 * Reads the records of a UTF-8 file, and holds only one in memory. A byte order mark is ignored.
 * Not thread-safe.
 */
public abstract sealed class FileRecords permits CsvRecords, JsonRecords {
  /** The maximum size of a record in its file. */
  static final int MAX_RECORD_BYTES = 8 << 20;

  private final LineFeed feed;

  /** The file's text. A read returns at most one line. */
  final Reader text;

  /** The line that an error of the parser refers to, or on which the current record starts. */
  long line = 1;

  FileRecords(InputStream in, LongConsumer onRecordBytes) {
    this.feed = new LineFeed(in, onRecordBytes);
    this.text = new InputStreamReader(feed, UTF_8.newDecoder());
  }

  /**
   * Advances to the next record, and returns false if there is none.
   *
   * @throws ServiceException if the rest of the file cannot be read; see {@link #line}
   */
  public final boolean next() throws IOException {
    try {
      return advance();
    } catch (RuntimeException e) {
      // The libraries wrap what their input throws.
      switch (e.getCause()) {
        case CharacterCodingException _ -> {
          line = feed.line;
          throw invalid("The line is not valid UTF-8. Decompress the file, or save it as UTF-8.");
        }
        case IOException cause -> throw cause;
        case ServiceException cause -> throw cause;
        case null, default -> throw translate(e);
      }
    }
  }

  /** Returns the one-based line on which the current record starts, or at which reading failed. */
  public final long line() {
    return line;
  }

  /** Returns how much of the file the parser has read. */
  public final long bytesRead() {
    return feed.totalBytes;
  }

  /**
   * Returns the current record as JSON without line breaks.
   *
   * @throws ServiceException if it is invalid. Later records can still be read
   */
  public abstract byte[] toJson();

  abstract boolean advance();

  /** Returns the error for a syntax error of the library, or else the exception itself. */
  abstract RuntimeException translate(RuntimeException failure);

  /** Starts to count the bytes of a record, and returns the first line that has not been read. */
  final long beginRecord() {
    feed.recordBytes = 0;
    return feed.nextLine;
  }

  static ServiceException invalid(String detail) {
    return new ServiceException(ErrorCode.INVALID_REQUEST, detail);
  }

  /**
   * Returns at most one line per read. A decoder that reads further ahead would report malformed
   * text before the records that precede it.
   */
  private static final class LineFeed extends InputStream {
    private final InputStream in;
    private final LongConsumer onRecordBytes;
    private final byte[] buffer = new byte[32 * 1024];
    private int position;
    private int limit;
    private long line;
    private long nextLine = 1;
    private long recordBytes;
    private long totalBytes;

    LineFeed(InputStream in, LongConsumer onRecordBytes) {
      this.in = in;
      this.onRecordBytes = onRecordBytes;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      fill();
      // Concatenated files have a mark before a later record too.
      if (line != nextLine && recordBytes == 0 && limit > 0 && buffer[position] == (byte) 0xef) {
        skipByteOrderMark();
      }
      line = nextLine;
      int end = Math.min(limit, position + length);
      int lineEnd = Ascii.indexOf(buffer, position, end, (byte) '\n');
      nextLine += lineEnd < end ? 1 : 0;
      int count = Math.min(lineEnd + 1, end) - position;
      System.arraycopy(buffer, position, target, offset, count);
      position += count;
      recordBytes += count;
      totalBytes += count;
      if (recordBytes > MAX_RECORD_BYTES) {
        throw new ServiceException(
            ErrorCode.RECORD_TOO_LARGE, "The record exceeds 8 MiB, or lacks a closing quote.");
      }
      onRecordBytes.accept(recordBytes);
      return limit == 0 ? -1 : count;
    }

    private void fill() throws IOException {
      if (position == limit) {
        position = 0;
        limit = Math.max(0, in.read(buffer));
      }
    }

    private void skipByteOrderMark() throws IOException {
      limit -= position;
      System.arraycopy(buffer, position, buffer, 0, limit);
      limit += in.readNBytes(buffer, limit, Math.max(0, 3 - limit));
      position = ByteOrderMark.length(buffer, 0, limit);
      fill();
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }
  }
}
