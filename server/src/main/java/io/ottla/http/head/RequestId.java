package io.ottla.http.head;

import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import java.util.Optional;

/** The id that a client, or a proxy in between, gives to a request. Stateless. */
public final class RequestId {
  /** The name of the header, in a request and in its answer. */
  public static final String NAME = "X-Request-Id";

  private static final HeaderName HEADER = HeaderNames.create(NAME);
  private static final int MOST_CHARS = 128;

  private RequestId() {}

  /**
   * Returns the id of a request. Empty if there is none, or if it is longer than 128 characters or
   * has others than visible ASCII.
   */
  public static Optional<String> of(RequestHeaders headers) {
    return headers.first(HEADER).filter(RequestId::isValid);
  }

  private static boolean isValid(String id) {
    return !id.isEmpty()
        && id.length() <= MOST_CHARS
        && id.chars().allMatch(c -> c > ' ' && c < 0x7f);
  }
}
