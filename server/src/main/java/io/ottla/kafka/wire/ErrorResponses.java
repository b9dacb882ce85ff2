package io.ottla.kafka.wire;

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
  /** For some APIs, the library takes quadratic time. */
  private static final int MAX_ELEMENTS = 2_000;

  private ErrorResponses() {}

  /**
   * Returns a response that fails every item of a well-formed request with the same error.
   *
   * @param request a request that has been parsed once; its position is not changed
   * @return the response, or empty if the client expects none, the library cannot build one, or the
   *     request has more than 2,000 elements
   */
  public static Optional<AbstractResponse> forRequest(
      ApiKeys key, short version, RequestFrame request, Errors error) {
    if (request.budget().requestElements() > MAX_ELEMENTS) {
      return Optional.empty();
    }
    ByteBufferAccessor in = new ByteBufferAccessor(request.bytes().duplicate().rewind());
    FrameHeader.of(request.bytes()).readClientId(key, in);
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
