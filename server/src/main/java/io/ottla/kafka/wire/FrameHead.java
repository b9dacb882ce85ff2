package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Readable;

/**
 * The beginning of each request, which has the same form in all versions. So a request of an
 * unknown version never reaches a parser. Immutable.
 *
 * @param correlationId the number that the answer repeats
 */
public record FrameHead(short apiKey, short version, int correlationId) {
  /** Returns the head of a request, whose position stays as it is. */
  public static FrameHead of(ByteBuffer request) {
    return new FrameHead(request.getShort(0), request.getShort(2), request.getInt(4));
  }

  /**
   * Reads the whole head of a request. Then the body follows.
   *
   * @return the name that the client gives itself; may be empty
   */
  public String readClientId(ApiKeys key, Readable request) {
    String name = new RequestHeaderData(request, key.requestHeaderVersion(version)).clientId();
    return name == null ? "" : name;
  }
}
