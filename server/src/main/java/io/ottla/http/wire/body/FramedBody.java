package io.ottla.http.wire.body;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.SocketWriterException;
import io.helidon.webserver.CloseConnectionException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import java.io.UncheckedIOException;

/**
 * Reads a request body delimited by {@code Content-Length} or chunked transfer encoding (RFC 9112,
 * 6 and 7), without decompressing it. Chunks are read incrementally, regardless of their declared
 * size. Chunk extensions and trailers are skipped. Not thread-safe.
 */
public final class FramedBody implements ByteSource {
  /** The content length of a body that uses chunked transfer encoding. */
  public static final long CHUNKED = -1;

  private static final byte[] CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n".getBytes(US_ASCII);
  private static final int MAX_SIZE_DIGITS = 8;
  private static final int MAX_CHUNK_LINE_BYTES = 4 * 1024;
  private static final int MAX_TRAILERS_BYTES = 32 * 1024;

  private final DataReader in;
  private final DataWriter out;
  private final long contentLength;
  private final boolean expectsContinue;
  private boolean started;

  /** The unread bytes of the body or, if it is chunked, of the current chunk. */
  private long remainingBytes;

  private boolean afterFirstChunk;
  private volatile boolean complete;

  /**
   * Creates an unread body.
   *
   * @param contentLength the size in bytes, or {@link #CHUNKED}
   * @param expectsContinue whether the client waits for {@code 100 Continue}, which is sent on the
   *     first read
   */
  public FramedBody(DataReader in, DataWriter out, long contentLength, boolean expectsContinue) {
    this.in = in;
    this.out = out;
    this.contentLength = contentLength;
    this.expectsContinue = expectsContinue;
    this.remainingBytes = contentLength == CHUNKED ? 0 : contentLength;
    this.complete = contentLength == 0;
  }

  /** Returns the declared size: 0 if there is no body, or -1 if it is chunked. */
  long contentLength() {
    return contentLength;
  }

  /**
   * Returns whether the entire body has been read, so that the next request can follow.
   * Thread-safe.
   */
  boolean isComplete() {
    return complete;
  }

  /** Returns whether the client is still waiting for {@code 100 Continue}. */
  boolean isAwaitingContinue() {
    return expectsContinue && !started;
  }

  @Override
  public int read(byte[] buffer, int from, int length) throws ProblemException {
    if (complete || length == 0) {
      return complete ? -1 : 0;
    }
    try {
      if (!started) {
        sendContinueIfExpected();
      }
      if (contentLength == CHUNKED && remainingBytes == 0 && !beginChunk()) {
        complete = true;
        return -1;
      }
      in.ensureAvailable();
      int size = (int) Math.min(Math.min(length, remainingBytes), in.available());
      int bytesRead = in.readBuffer(size).read(buffer, from, size);
      remainingBytes -= bytesRead;
      complete = contentLength != CHUNKED && remainingBytes == 0;
      return bytesRead;
    } catch (DataReader.InsufficientDataAvailableException
        | CloseConnectionException
        | SocketWriterException
        | UncheckedIOException e) {
      throw incomplete();
    } catch (DataReader.IncorrectNewLineException e) {
      throw malformed();
    }
  }

  private void sendContinueIfExpected() {
    started = true;
    if (expectsContinue && in.available() == 0) {
      out.writeNow(BufferData.create(CONTINUE));
    }
  }

  /** Reads a chunk's size line. For the last chunk, also skips the trailers and returns false. */
  private boolean beginChunk() throws ProblemException {
    if (afterFirstChunk && (in.read() != '\r' || in.read() != '\n')) {
      throw malformed();
    }
    afterFirstChunk = true;
    remainingBytes = parseChunkSize(readLine(MAX_CHUNK_LINE_BYTES));
    if (remainingBytes == 0) {
      skipTrailers();
    }
    return remainingBytes > 0;
  }

  /** Parses the hexadecimal size at the start of the line, ignoring any chunk extension. */
  private static long parseChunkSize(byte[] line) throws ProblemException {
    int zeros = 0;
    while (zeros < line.length && line[zeros] == '0') {
      zeros++;
    }
    int digitsEnd = zeros;
    long size = 0;
    while (digitsEnd < line.length && Character.digit(line[digitsEnd], 16) >= 0) {
      size = size << 4 | Character.digit(line[digitsEnd], 16);
      digitsEnd++;
    }
    int end = digitsEnd;
    while (end < line.length && (line[end] == ' ' || line[end] == '\t')) {
      end++;
    }
    boolean hasValidEnd = end < line.length ? line[end] == ';' : end == digitsEnd;
    if (digitsEnd == 0 || digitsEnd - zeros > MAX_SIZE_DIGITS || !hasValidEnd) {
      throw malformed();
    }
    return size;
  }

  private void skipTrailers() throws ProblemException {
    int trailerBudget = MAX_TRAILERS_BYTES;
    int lengthBytes;
    do {
      lengthBytes = readLine(trailerBudget).length;
      trailerBudget -= lengthBytes;
    } while (lengthBytes > 0);
  }

  /**
   * Reads a line and returns it without the CRLF. Rejects a bare LF, which a proxy might treat as
   * the end of the line.
   */
  private byte[] readLine(int maxBytes) throws ProblemException {
    int lengthBytes = in.findNewLine(maxBytes);
    if (lengthBytes == maxBytes) {
      throw malformed();
    }
    byte[] line = in.readBytes(lengthBytes);
    in.skip(2);
    for (byte b : line) {
      if (b == '\n') {
        throw malformed();
      }
    }
    return line;
  }

  /** Returns the error for a truncated body. */
  static ProblemException incomplete() {
    return new ProblemException(
        Problem.of(400, "body_incomplete", "The request body ended unexpectedly."));
  }

  private static ProblemException malformed() {
    return new ProblemException(
        Problem.of(400, "bad_request", "The chunked encoding of the request body is malformed."));
  }
}
