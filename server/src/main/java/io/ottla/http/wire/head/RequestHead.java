package io.ottla.http.wire.head;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.body.FramedBody;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The request line and headers of a request. Immutable.
 *
 * @param isHttp10 whether the client uses HTTP/1.0, which supports neither chunked encoding nor
 *     interim responses
 * @param host the requested host and port; empty if omitted by an HTTP/1.0 client
 * @param keepAlive whether the connection can be reused after this request
 * @param contentLength the body size in bytes, or {@link FramedBody#CHUNKED}
 */
public record RequestHead(
    String method,
    RequestTarget target,
    boolean isHttp10,
    RequestHeaders headers,
    String host,
    boolean keepAlive,
    long contentLength) {

  /** Returns whether the method is {@code HEAD}. */
  public boolean isHead() {
    return method.equals("HEAD");
  }

  /**
   * The request target (RFC 9112, 3.2). Immutable.
   *
   * @param authority the host and port if the target is an absolute URL, as sent to proxies;
   *     otherwise null
   * @param path the percent-encoded path, which starts with a slash or is {@code *}
   * @param query the percent-encoded query string; empty if absent
   */
  public record RequestTarget(@Nullable String authority, String path, String query) {
    private static final String[] SCHEMES = {"http://", "https://"};

    /** Parses a request target. {@code text} must consist of visible ASCII characters. */
    static RequestTarget of(String method, String text) throws ProblemException {
      if (text.startsWith("/")) {
        return split(null, text);
      }
      if (text.equals("*") && method.equals("OPTIONS")) {
        return new RequestTarget(null, text, "");
      }
      for (String scheme : SCHEMES) {
        if (text.regionMatches(true, 0, scheme, 0, scheme.length())) {
          int end = endOfAuthority(text, scheme.length());
          return split(
              text.substring(scheme.length(), end).toLowerCase(Locale.ROOT), text.substring(end));
        }
      }
      throw new ProblemException(
          Problem.of(
              400,
              "bad_request",
              "The request target must be a path that starts with \"/\" or an absolute http://"
                  + " URL."));
    }

    private static int endOfAuthority(String text, int from) {
      int end = from;
      while (end < text.length() && text.charAt(end) != '/' && text.charAt(end) != '?') {
        end++;
      }
      return end;
    }

    private static RequestTarget split(@Nullable String authority, String pathAndQuery) {
      int queryStart = pathAndQuery.indexOf('?');
      String path = queryStart < 0 ? pathAndQuery : pathAndQuery.substring(0, queryStart);
      return new RequestTarget(
          authority,
          path.isEmpty() ? "/" : path,
          queryStart < 0 ? "" : pathAndQuery.substring(queryStart + 1));
    }
  }
}
