package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Readable;

/**
 * The prefix of the request header that is identical in all versions. Reading it first ensures that
 * a request with an unsupported version never reaches a parser. Immutable.
 *
 * @param correlationId the id that the response echoes
 */
public record FrameHeader(short apiKey, short version, int correlationId) {
  /** Reads the header prefix without changing the buffer's position. */
  public static FrameHeader of(ByteBuffer request) {
    return new FrameHeader(request.getShort(0), request.getShort(2), request.getInt(4));
  }

  /**
   * Consumes the complete request header, leaving the input at the start of the body.
   *
   * @return the client id, or an empty string if there is none
   */
  public String readClientId(ApiKeys key, Readable request) {
    String clientId = new RequestHeaderData(request, key.requestHeaderVersion(version)).clientId();
    return clientId == null ? "" : clientId;
  }
}
