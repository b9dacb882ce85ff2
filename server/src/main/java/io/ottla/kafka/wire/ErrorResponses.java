package io.ottla.kafka.wire;

import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceRequest;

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
    return build(() -> {
      ByteBufferAccessor in = new ByteBufferAccessor(request.bytes().duplicate().rewind());
      FrameHeader.of(request.bytes()).readClientId(key, in);
      return responseTo(key, version, in, error);
    });
  }

  /** Like {@link #forRequest}, for one part of a large Produce request. */
  public static Optional<AbstractResponse> forPart(
      ProduceRequestData part, short version, Errors error) {
    return build(() -> new ProduceRequest(part, version).getErrorResponse(error.exception()));
  }

  /**
   * Returns a response with a top-level error, which does not depend on the request's content.
   * Returns empty if this version of the API has only errors per item.
   */
  public static Optional<AbstractResponse> withoutItems(ApiKeys key, short version, Errors error) {
    return build(
            () -> {
              var emptyRequest =
                  MessageUtil.toByteBufferAccessor(key.messageType.newRequest(), version);
              AbstractResponse response = responseTo(key, version, emptyRequest, error);
              // Serializing drops the error if the version has no field for it.
              var bytes = MessageUtil.toByteBufferAccessor(response.data(), version);
              return AbstractResponse.parseResponse(key, bytes, version);
            })
        .filter(response -> response.errorCounts().containsKey(error));
  }

  private static AbstractResponse responseTo(
      ApiKeys key, short version, ByteBufferAccessor request, Errors error) {
    return AbstractRequest.parseRequest(key, version, request)
        .request
        .getErrorResponse(error.exception());
  }

  private static Optional<AbstractResponse> build(Supplier<AbstractResponse> response) {
    try {
      return Optional.ofNullable(response.get());
    } catch (RuntimeException e) {
      // The library has no response for some requests that it can parse, such as null records,
      // and rejects the fields that a version lacks.
      return Optional.empty();
    }
  }
}
