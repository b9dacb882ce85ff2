package io.ottla.client.wire;

import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import java.net.http.HttpHeaders;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * A fully buffered HTTP response.
 *
 * @param body the body, which is not copied
 */
@SuppressWarnings("ArrayRecordComponent")
@Internal
public record Response(int status, HttpHeaders headers, byte[] body) {
  /**
   * Returns this response if it is successful.
   *
   * @throws OttlaException if the status is 300 or higher
   */
  public Response orThrow() {
    if (status < 300) {
      return this;
    }
    throw toException();
  }

  /** Converts this error response to an exception. */
  public OttlaException toException() {
    try {
      return OttlaException.of(status, json());
    } catch (OttlaException notJson) {
      return OttlaException.of(status, Map.of());
    }
  }

  /** Parses the body as a JSON object. An empty body yields an empty map. */
  @SuppressWarnings("unchecked")
  Map<String, Object> json() {
    if (body.length == 0) {
      return Map.of();
    }
    if (parse() instanceof Map<?, ?> members) {
      return (Map<String, Object>) members;
    }
    throw malformed("The response is not a JSON object.", null);
  }

  /** Parses the body as a JSON array. */
  List<?> jsonArray() {
    if (parse() instanceof List<?> elements) {
      return elements;
    }
    throw malformed("The response is not a JSON array.", null);
  }

  private @Nullable Object parse() {
    try {
      return Json.read(body);
    } catch (JacksonException e) {
      throw malformed("The response is not valid JSON.", e);
    }
  }

  /** Returns the retriable error for a response that cannot be understood. */
  public static OttlaException malformed(String message, @Nullable Throwable cause) {
    return OttlaException.noResponse("bad_response", message, cause);
  }
}
