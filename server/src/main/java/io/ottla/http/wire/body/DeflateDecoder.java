package io.ottla.http.wire.body;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * A streaming decoder for the HTTP {@code deflate} coding, which is the zlib format (RFC 1950).
 * Also accepts raw deflate data (RFC 1951), which many clients send instead. Not thread-safe.
 */
final class DeflateDecoder implements BodyDecoder {
  private static final int INPUT_BUFFER_BYTES = 8 * 1024;
  private static final int METHOD_DEFLATE = 8;
  private static final int MAX_WINDOW_CODE = 7;
  private static final int FLAG_DICTIONARY = 1 << 5;

  private final ByteSource source;
  private final DecompressionLimit ratioLimit = new DecompressionLimit();
  private final byte[] input = new byte[INPUT_BUFFER_BYTES];
  private @Nullable Inflater inflater;
  private boolean ended;

  DeflateDecoder(ByteSource source) {
    this.source = source;
  }

  @Override
  public int read(byte[] buffer, int from, int length) {
    Inflater current = inflater == null ? initInflater() : inflater;
    if (current == null) {
      return -1;
    }
    try {
      while (!ended) {
        int bytesRead = current.inflate(buffer, from, length);
        if (bytesRead > 0) {
          ratioLimit.recordDecoded(bytesRead);
          return bytesRead;
        }
        if (current.finished()) {
          finish(current);
        } else if (current.needsInput()) {
          current.setInput(input, 0, readInput(0));
        } else {
          throw invalid(); // preset dictionaries are not supported
        }
      }
      return -1;
    } catch (DataFormatException e) {
      throw invalid();
    }
  }

  /**
   * Detects the format from the first two bytes and creates the inflater. Returns null if the body
   * is empty.
   */
  private @Nullable Inflater initInflater() {
    int bytes = source.read(input, 0, input.length);
    if (bytes < 0) {
      return null;
    }
    ratioLimit.recordEncoded(bytes);
    while (bytes < 2) {
      bytes += readInput(bytes);
    }
    Inflater newInflater = new Inflater(!isZlib(input[0] & 0xff, input[1] & 0xff));
    newInflater.setInput(input, 0, bytes);
    inflater = newInflater;
    return newInflater;
  }

  private static boolean isZlib(int method, int flags) {
    return (method & 0xf) == METHOD_DEFLATE
        && method >> 4 <= MAX_WINDOW_CODE
        && (method << 8 | flags) % 31 == 0
        && (flags & FLAG_DICTIONARY) == 0;
  }

  private int readInput(int position) {
    int bytesRead = source.read(input, position, input.length - position);
    if (bytesRead < 0) {
      throw RequestContent.incomplete();
    }
    ratioLimit.recordEncoded(bytesRead);
    return bytesRead;
  }

  private void finish(Inflater finishedInflater) {
    if (finishedInflater.getRemaining() > 0 || source.read(input, 0, 1) > 0) {
      throw invalid();
    }
    ended = true;
  }

  private static ServiceException invalid() {
    return new ServiceException(
        ErrorCode.INVALID_DEFLATE,
        "Content-Encoding is deflate, but the body is not valid deflate data.");
  }

  @Override
  public void close() {
    if (inflater != null) {
      inflater.end();
    }
  }
}
