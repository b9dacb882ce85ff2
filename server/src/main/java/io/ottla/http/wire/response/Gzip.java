package io.ottla.http.wire.response;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.memory.MemoryReservation;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.regex.Pattern;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/** Compresses whole answers for clients that ask for it (RFC 9110, 12.5.3). Stateless. */
public final class Gzip {
  /** A smaller answer takes a few packets either way. */
  private static final int LEAST_BYTES = 4 * 1024;

  private static final int PIECE_BYTES = 8 * 1024;

  /** Finds gzip in a list of codings, unless its quality is 0. */
  private static final Pattern WANTED =
      Pattern.compile("(?i)(?:^|,) *gzip *(?:$|,|;(?! *q=0(?:\\.0*)? *(?:$|,)))");

  private Gzip() {}

  /** Returns whether the client names gzip in {@code Accept-Encoding}. */
  public static boolean isWanted(RequestHeaders request) {
    return WANTED.matcher(request.list("Accept-Encoding")).find();
  }

  /**
   * Returns the answer compressed, if it is large and the client wants that. It stays as it is if
   * there is no memory for a second copy just now.
   *
   * @param memory the request's claim, which holds the copy from then on
   */
  public static Reply.Whole ifWanted(
      Reply.Whole reply, RequestHeaders request, MemoryReservation memory) {
    int lengthBytes = reply.body().lengthBytes();
    if (lengthBytes < LEAST_BYTES
        || reply.headers().containsKey("Content-Encoding")
        || !isWanted(request)
        || !memory.tryReserve(lengthBytes)) {
      return reply;
    }
    JsonBuffer zipped = zip(reply.body());
    memory.release(Math.max(0, lengthBytes - zipped.array().length));
    String vary = reply.headers().get("Vary");
    return new Reply.Whole(
            reply.status(), reply.contentType(), zipped, reply.headers(), reply.problem())
        .with("Content-Encoding", "gzip")
        .with("Vary", vary == null ? "Accept-Encoding" : vary + ", Accept-Encoding");
  }

  private static JsonBuffer zip(JsonBuffer body) {
    JsonBuffer zipped = new JsonBuffer(body.lengthBytes() / 4);
    OutputStream into =
        new OutputStream() {
          @Override
          public void write(int oneByte) {
            zipped.raw((char) oneByte);
          }

          @Override
          public void write(byte[] bytes, int from, int count) {
            zipped.raw(bytes, from, from + count);
          }
        };
    try (OutputStream out = new Quick(into)) {
      out.write(body.array(), 0, body.lengthBytes());
    } catch (IOException e) {
      throw new UncheckedIOException("a write to memory cannot fail", e);
    }
    return zipped;
  }

  /** Compresses at the quickest level, as a request waits for it. */
  private static final class Quick extends GZIPOutputStream {
    private Quick(OutputStream into) throws IOException {
      super(into, PIECE_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }
}
