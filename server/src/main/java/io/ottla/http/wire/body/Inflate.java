package io.ottla.http.wire.body;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * Decodes what HTTP calls deflate: the zlib format (RFC 1950). Also accepts bare deflate data (RFC
 * 1951), which many clients send in its place. One owner at a time.
 */
final class Inflate implements BodyDecoder {
  private static final int INPUT_BYTES = 8 * 1024;
  private static final int DEFLATE = 8;
  private static final int LARGEST_WINDOW = 7;
  private static final int DICTIONARY = 1 << 5;

  private final ByteSource encoded;
  private final DecompressionLimit expansion = new DecompressionLimit();
  private final byte[] input = new byte[INPUT_BYTES];
  private @Nullable Inflater inflater;
  private boolean ended;

  Inflate(ByteSource encoded) {
    this.encoded = encoded;
  }

  @Override
  public int read(byte[] into, int from, int length) throws ProblemException {
    Inflater begun = inflater == null ? begin() : inflater;
    if (begun == null) {
      return -1;
    }
    try {
      while (!ended) {
        int read = begun.inflate(into, from, length);
        if (read > 0) {
          expansion.decoded(read);
          return read;
        }
        if (begun.finished()) {
          end(begun);
        } else if (begun.needsInput()) {
          begun.setInput(input, 0, more(0));
        } else {
          throw invalid(); // the inflater asks for a dictionary
        }
      }
      return -1;
    } catch (DataFormatException e) {
      throw invalid();
    }
  }

  /** Reads the first two bytes, which tell the formats apart. Returns null if the body is empty. */
  private @Nullable Inflater begin() throws ProblemException {
    int bytes = encoded.read(input, 0, input.length);
    if (bytes < 0) {
      return null;
    }
    expansion.encoded(bytes);
    while (bytes < 2) {
      bytes += more(bytes);
    }
    Inflater begun = new Inflater(!isZlib(input[0] & 0xff, input[1] & 0xff));
    begun.setInput(input, 0, bytes);
    inflater = begun;
    return begun;
  }

  private static boolean isZlib(int method, int flags) {
    return (method & 0xf) == DEFLATE
        && method >> 4 <= LARGEST_WINDOW
        && (method << 8 | flags) % 31 == 0
        && (flags & DICTIONARY) == 0;
  }

  private int more(int at) throws ProblemException {
    int read = encoded.read(input, at, input.length - at);
    if (read < 0) {
      throw FramedBody.incomplete();
    }
    expansion.encoded(read);
    return read;
  }

  private void end(Inflater finished) throws ProblemException {
    if (finished.getRemaining() > 0 || encoded.read(input, 0, 1) > 0) {
      throw invalid();
    }
    ended = true;
  }

  private static ProblemException invalid() {
    return new ProblemException(
        Problem.of(400, "invalid_deflate", "The body is said to be deflate, but is not."));
  }

  @Override
  public void close() {
    if (inflater != null) {
      inflater.end();
    }
  }
}
