package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Builds error responses without invoking a handler. The error fields differ from API to API, so
 * this delegates to the Kafka client library.
 */
public final class ErrorResponses {
  private ErrorResponses() {}

  /**
   * Returns a response that fails every item of a well-formed request with the same error.
   *
   * @param request the complete request; its position is not changed
   * @return the response, or empty if the client expects none, or the library cannot build one
   */
  public static Optional<AbstractResponse> forRequest(
      ApiKeys key, short version, ByteBuffer request, Errors error) {
    ByteBufferAccessor in = new ByteBufferAccessor(request.duplicate().rewind());
    FrameHeader.of(request).readClientId(key, in);
    try {
      return Optional.ofNullable(
          AbstractRequest.parseRequest(key, version, in)
              .request
              .getErrorResponse(error.exception()));
    } catch (RuntimeException e) {
      // The library has no response for some requests that it can parse, such as null records.
      return Optional.empty();
    }
  }
}
