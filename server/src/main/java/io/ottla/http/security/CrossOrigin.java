package io.ottla.http.security;

import io.ottla.http.wire.head.RequestHeaders;
import java.util.LinkedHashMap;
import java.util.Map;

/** Builds the CORS headers that let a page from an allowed origin read a response. */
public final class CrossOrigin {
  private static final String MAX_AGE_SECONDS = "600";
  private static final String EXPOSED_HEADERS =
      "Ottla-Cluster, Ottla-Consumer-Id, Ottla-Cursor, Ottla-Next-Offset, Ottla-Topic-Id,"
          + " Ottla-Leader, Ottla-Node, X-Request-Id, Retry-After,"
          + " Ottla-Filter-Errors, Ottla-Scan-Limit-Reached";

  private CrossOrigin() {}

  /** Returns the CORS response headers. The caller must have checked that the origin is allowed. */
  public static Map<String, String> headers(String origin, RequestHeaders request) {
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Access-Control-Allow-Origin", origin);
    headers.put("Access-Control-Allow-Credentials", "true");
    headers.put("Vary", "Origin");
    request
        .first("Access-Control-Request-Method")
        .ifPresentOrElse(
            method -> {
              // Preflight request. The method is validated when the actual request is routed.
              headers.put("Access-Control-Allow-Methods", method);
              request
                  .first("Access-Control-Request-Headers")
                  .ifPresent(names -> headers.put("Access-Control-Allow-Headers", names));
              headers.put("Access-Control-Max-Age", MAX_AGE_SECONDS);
            },
            () -> headers.put("Access-Control-Expose-Headers", EXPOSED_HEADERS));
    return headers;
  }
}
