package io.ottla.client.wire;

import io.ottla.client.OttlaException;
import java.net.http.HttpHeaders;
import java.util.Map;
import tools.jackson.core.JacksonException;

/**
 * A fully buffered HTTP response.
 *
 * @param body the body, which is not copied
 */
@SuppressWarnings("ArrayRecordComponent")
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
  public Map<String, Object> json() {
    if (body.length == 0) {
      return Map.of();
    }
    try {
      if (Json.read(body) instanceof Map<?, ?> members) {
        return (Map<String, Object>) members;
      }
    } catch (JacksonException e) {
      throw OttlaException.noResponse("bad_answer", "The response is not valid JSON.", e);
    }
    throw OttlaException.noResponse("bad_answer", "The response is not a JSON object.", null);
  }
}
