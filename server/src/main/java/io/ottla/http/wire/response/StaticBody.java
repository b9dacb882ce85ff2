package io.ottla.http.wire.response;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.wire.head.RequestHeaders;
import java.util.Map;

/**
 * A constant response body. It is compressed once, and all responses share it, so that anyone may
 * request it without occupying memory. Immutable.
 */
public final class StaticBody {
  private final String contentType;
  private final byte[] bytes;
  private final byte[] gzipped;

  /** Creates a body from bytes that must not be modified afterwards. */
  public StaticBody(String contentType, byte[] bytes) {
    this.contentType = contentType;
    this.bytes = bytes;
    this.gzipped = Gzip.compressThoroughly(bytes);
  }

  /** Returns a 200 response, which is compressed if the client accepts that. */
  public Reply.Buffered replyTo(RequestHeaders request) {
    boolean isCompressed = gzipped.length < bytes.length && Gzip.isAccepted(request);
    var reply =
        new Reply.Buffered(
            200,
            contentType,
            JsonBuffer.ofShared(isCompressed ? gzipped : bytes),
            Map.of("Vary", "Accept-Encoding"));
    return isCompressed ? reply.withHeader("Content-Encoding", "gzip") : reply;
  }
}
