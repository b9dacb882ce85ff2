package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Refuses requests without their handlers. Each API has the places of errors elsewhere in its
 * answers, which Kafka's library knows.
 */
public final class ErrorResponses {
  private ErrorResponses() {}

  /**
   * Returns the answer to a valid request with one error for everything in it.
   *
   * @param request the whole request, whose position stays as it is
   * @return the answer; empty if the client waits for none
   */
  public static Optional<AbstractResponse> answer(
      ApiKeys key, short version, ByteBuffer request, Errors error) {
    ByteBufferAccessor in = new ByteBufferAccessor(request.duplicate().rewind());
    FrameHead.of(request).readClientId(key, in);
    AbstractResponse answer =
        AbstractRequest.parseRequest(key, version, in).request.getErrorResponse(error.exception());
    return Optional.ofNullable(answer);
  }
}
