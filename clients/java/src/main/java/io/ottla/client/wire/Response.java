package io.ottla.client.wire;

import io.ottla.client.OttlaException;
import java.net.http.HttpHeaders;
import java.util.Map;
import tools.jackson.core.JacksonException;

/**
 * An answer of the server.
 *
 * @param body the bytes of the body, which are not copied
 */
@SuppressWarnings("ArrayRecordComponent")
public record Response(int status, HttpHeaders headers, byte[] body) {
  /** Returns this answer if its status is below 300; otherwise throws its failure. */
  public Response orThrow() {
    if (status < 300) {
      return this;
    }
    throw failure();
  }

  /** Returns the failure that the answer reports. */
  public OttlaException failure() {
    try {
      return OttlaException.of(status, json());
    } catch (OttlaException notJson) {
      return OttlaException.of(status, Map.of());
    }
  }

  /** Returns the members of the body's JSON object; empty if there is no body. */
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
      throw OttlaException.noAnswer("bad_answer", "The answer is not valid JSON.", e);
    }
    throw OttlaException.noAnswer("bad_answer", "The answer is not a JSON object.", null);
  }
}
