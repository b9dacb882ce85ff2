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
 * The body of a request as it was sent, without the framing that says where it ends (RFC 9112, 6
 * and 7). A chunk is read piece by piece, however large it claims to be. Chunk extensions and
 * trailers are skipped. One owner at a time.
 */
public final class FramedBody implements ByteSource {
  /** The size of a body that comes in chunks. */
  public static final long CHUNKED = -1;

  private static final byte[] CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n".getBytes(US_ASCII);
  private static final int MAX_SIZE_DIGITS = 8;
  private static final int MAX_CHUNK_LINE_BYTES = 4 * 1024;
  private static final int MAX_TRAILERS_BYTES = 32 * 1024;

  private final DataReader in;
  private final DataWriter out;
  private final long promisedBytes;
  private final boolean waitsToBeAsked;
  private boolean begun;

  /** The number of bytes left of the body, or of the chunk that is being read. */
  private long leftBytes;

  private boolean withinChunks;
  private volatile boolean whole;

  /**
   * Creates a body that has not been read yet.
   *
   * @param promisedBytes its size; {@link #CHUNKED} if it is unknown
   * @param waitsToBeAsked whether its sender waits until somebody reads
   */
  public FramedBody(DataReader in, DataWriter out, long promisedBytes, boolean waitsToBeAsked) {
    this.in = in;
    this.out = out;
    this.promisedBytes = promisedBytes;
    this.waitsToBeAsked = waitsToBeAsked;
    this.leftBytes = promisedBytes == CHUNKED ? 0 : promisedBytes;
    this.whole = promisedBytes == 0;
  }

  /** The size that was announced; 0 if there is no body, and -1 if the size is unknown. */
  long promisedBytes() {
    return promisedBytes;
  }

  /**
   * Returns whether the whole body was read, so that the connection stands at the next request.
   * Thread-safe.
   */
  boolean isWhole() {
    return whole;
  }

  /** Returns whether the sender still waits, since nobody has asked for the body. */
  boolean isWithheld() {
    return waitsToBeAsked && !begun;
  }

  @Override
  public int read(byte[] into, int from, int length) throws ProblemException {
    if (whole || length == 0) {
      return whole ? -1 : 0;
    }
    try {
      if (!begun) {
        ask();
      }
      if (promisedBytes == CHUNKED && leftBytes == 0 && !beginChunk()) {
        whole = true;
        return -1;
      }
      in.ensureAvailable();
      int size = (int) Math.min(Math.min(length, leftBytes), in.available());
      int read = in.readBuffer(size).read(into, from, size);
      leftBytes -= read;
      whole = promisedBytes != CHUNKED && leftBytes == 0;
      return read;
    } catch (DataReader.InsufficientDataAvailableException
        | CloseConnectionException
        | SocketWriterException
        | UncheckedIOException e) {
      throw incomplete();
    } catch (DataReader.IncorrectNewLineException e) {
      throw malformed();
    }
  }

  private void ask() {
    begun = true;
    if (waitsToBeAsked && in.available() == 0) {
      out.writeNow(BufferData.create(CONTINUE));
    }
  }

  /**
   * Reads the first line of a chunk. Returns false if it is the last chunk, after reading the
   * trailers behind it.
   */
  private boolean beginChunk() throws ProblemException {
    if (withinChunks && (in.read() != '\r' || in.read() != '\n')) {
      throw malformed();
    }
    withinChunks = true;
    leftBytes = chunkBytes(readLine(MAX_CHUNK_LINE_BYTES));
    if (leftBytes == 0) {
      skipTrailers();
    }
    return leftBytes > 0;
  }

  /** Returns the size with which the line begins. An extension may follow, which is ignored. */
  private static long chunkBytes(byte[] line) throws ProblemException {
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
    boolean endsThere = end < line.length ? line[end] == ';' : end == digitsEnd;
    if (digitsEnd == 0 || digitsEnd - zeros > MAX_SIZE_DIGITS || !endsThere) {
      throw malformed();
    }
    return size;
  }

  private void skipTrailers() throws ProblemException {
    int leftInTrailers = MAX_TRAILERS_BYTES;
    int lengthBytes;
    do {
      lengthBytes = readLine(leftInTrailers).length;
      leftInTrailers -= lengthBytes;
    } while (lengthBytes > 0);
  }

  /**
   * Reads a line and returns it without its end. Refuses a lone LF in the line, since a proxy may
   * take it for the end.
   */
  private byte[] readLine(int mostBytes) throws ProblemException {
    int lengthBytes = in.findNewLine(mostBytes);
    if (lengthBytes == mostBytes) {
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

  /** Returns the problem of a body that ends too early. */
  static ProblemException incomplete() {
    return new ProblemException(
        Problem.of(400, "body_incomplete", "The body ends before its end."));
  }

  private static ProblemException malformed() {
    return new ProblemException(Problem.of(400, "bad_request", "The body is not well-formed."));
  }
}
