package io.ottla.http.wire.response;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.gzip.GzipMembers;
import io.ottla.platform.memory.MemoryReservation;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/** Compresses buffered responses for clients that accept gzip (RFC 9110, 12.5.3). */
public final class Gzip {
  /** Smaller responses fit in a few packets even without compression. */
  private static final int MIN_COMPRESS_BYTES = 4 * 1024;

  /** Matches gzip in a list of codings, unless its quality is 0. */
  private static final Pattern ACCEPTS_GZIP =
      Pattern.compile("(?i)(?:^|,) *gzip *(?:$|,|;(?! *q=0(?:\\.0*)? *(?:$|,)))");

  private Gzip() {}

  /** Returns whether {@code Accept-Encoding} lists gzip as acceptable. */
  public static boolean isAccepted(RequestHeaders request) {
    return ACCEPTS_GZIP.matcher(request.list("Accept-Encoding")).find();
  }

  /**
   * Compresses the response if it is large enough and the client accepts gzip. Returns it unchanged
   * if it is a {@link StaticBody}, if the client is on this machine, or if memory for the
   * compressed copy is not immediately available.
   *
   * @param memory the reservation to which the compressed copy and the compressor's buffer are
   *     charged
   */
  public static Reply.Buffered maybeCompress(
      Reply.Buffered reply, RequestHeaders request, InetAddress peer, MemoryReservation memory) {
    int lengthBytes = reply.body().lengthBytes();
    if (lengthBytes < MIN_COMPRESS_BYTES
        || reply.body().heapBytes() == 0
        || !isAccepted(request)
        || isLocal(request, peer)
        || !memory.tryReserve(2L * lengthBytes)) {
      return reply;
    }
    JsonBuffer compressed = compress(reply.body());
    memory.release(Math.max(0, 2L * lengthBytes - compressed.heapBytes()));
    String vary = reply.headers().get("Vary");
    return new Reply.Buffered(
            reply.status(), reply.contentType(), compressed, reply.headers(), reply.problem())
        .withHeader("Content-Encoding", "gzip")
        .withHeader("Vary", vary == null ? "Accept-Encoding" : vary + ", Accept-Encoding");
  }

  /** A proxy on this machine serves remote clients, and says so in a header. */
  private static boolean isLocal(RequestHeaders request, InetAddress peer) {
    return peer.isLoopbackAddress()
        && request.list("X-Forwarded-For").isEmpty()
        && request.list("Forwarded").isEmpty();
  }

  /** Compresses a constant, for which size matters more than time. */
  static byte[] compressThoroughly(byte[] bytes) {
    ByteArrayOutputStream gzipped = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(gzipped)) {
      out.write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected failure writing to an in-memory buffer", e);
    }
    return gzipped.toByteArray();
  }

  private static JsonBuffer compress(JsonBuffer body) {
    JsonBuffer compressed = new JsonBuffer(body.lengthBytes() / 4);
    OutputStream sink =
        new OutputStream() {
          @Override
          public void write(int oneByte) {
            compressed.raw((char) oneByte);
          }

          @Override
          public void write(byte[] bytes, int from, int count) {
            compressed.raw(bytes, from, from + count);
          }
        };
    GzipMembers.compress(body.array(), 0, body.lengthBytes(), sink);
    return compressed;
  }
}
