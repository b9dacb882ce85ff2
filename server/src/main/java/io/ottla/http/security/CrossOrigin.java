package io.ottla.http.security;

import io.ottla.http.wire.head.RequestHeaders;
import java.util.LinkedHashMap;
import java.util.Map;

/** The headers that let a page of an allowed origin read an answer (CORS). Stateless. */
public final class CrossOrigin {
  private static final String MAX_AGE_SECONDS = "600";
  private static final String READABLE =
      "Ottla-Consumer-Id, Ottla-Cursor, Ottla-Next-Offset, Ottla-Topic-Id, Ottla-Beyond-End,"
          + " Ottla-Leader, Ottla-Node, X-Request-Id, Retry-After";

  private CrossOrigin() {}

  /** Returns the headers for an answer to a page of this origin. */
  public static Map<String, String> headers(String origin, RequestHeaders request) {
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Access-Control-Allow-Origin", origin);
    headers.put("Access-Control-Allow-Credentials", "true");
    headers.put("Vary", "Origin");
    request
        .first("Access-Control-Request-Method")
        .ifPresentOrElse(
            method -> {
              // The browser asks before it sends the request itself; the route decides later.
              headers.put("Access-Control-Allow-Methods", method);
              request
                  .first("Access-Control-Request-Headers")
                  .ifPresent(names -> headers.put("Access-Control-Allow-Headers", names));
              headers.put("Access-Control-Max-Age", MAX_AGE_SECONDS);
            },
            () -> headers.put("Access-Control-Expose-Headers", READABLE));
    return headers;
  }
}
