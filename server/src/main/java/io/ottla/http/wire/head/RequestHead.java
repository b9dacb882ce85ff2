package io.ottla.http.wire.head;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.body.FramedBody;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A request without its body. Immutable.
 *
 * @param isHttp10 whether its sender knows HTTP/1.0 only: no chunks, and no answers before the
 *     final one
 * @param host the host and port that the request is meant for; empty if an HTTP/1.0 client names
 *     none
 * @param persists whether the connection may have another request after this one
 * @param bodyBytes the size of its body; {@link FramedBody#CHUNKED} if it comes in chunks
 */
public record RequestHead(
    String method,
    RequestTarget target,
    boolean isHttp10,
    RequestHeaders headers,
    String host,
    boolean persists,
    long bodyBytes) {

  public boolean isHead() {
    return method.equals("HEAD");
  }

  /**
   * The target of a request (RFC 9112, 3.2). Immutable.
   *
   * @param authority host and port if the target names them, as it does for a proxy
   * @param path the path, still percent-encoded; begins with a slash, or is {@code *}
   * @param query the query, still percent-encoded; empty if there is none
   */
  public record RequestTarget(@Nullable String authority, String path, String query) {
    private static final String[] SCHEMES = {"http://", "https://"};

    /** Reads the target of a request with that method. {@code text} is visible ASCII. */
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
              "The request's target must be a path that begins with \"/\", or a whole http://"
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
      int mark = pathAndQuery.indexOf('?');
      String path = mark < 0 ? pathAndQuery : pathAndQuery.substring(0, mark);
      return new RequestTarget(
          authority, path.isEmpty() ? "/" : path, mark < 0 ? "" : pathAndQuery.substring(mark + 1));
    }
  }
}
