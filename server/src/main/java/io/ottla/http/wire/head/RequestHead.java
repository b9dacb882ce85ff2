package io.ottla.http.wire.head;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.server.Request;

/**
 * The request line and headers of a request. Immutable.
 *
 * @param host the requested host and port; empty if omitted by an HTTP/1.0 client
 */
public record RequestHead(
    String method, RequestTarget target, RequestHeaders headers, String host) {

  /**
   * The request target (RFC 9112, 3.2). Immutable.
   *
   * @param path the path as it was sent: percent-encoded and not normalized. It starts with a slash
   *     or is {@code *}
   * @param query the percent-encoded query string; empty if absent
   */
  public record RequestTarget(String path, String query) {}

  /**
   * Returns the head of a request that Jetty has accepted.
   *
   * @throws ServiceException if its URL is not ASCII, or its method or transfer coding is
   *     unsupported
   */
  public static RequestHead of(Request request) {
    if (request.getMethod().equals("CONNECT")) {
      // Its client may already have sent bytes for the tunnel, which must not be read as a request.
      throw badRequest("CONNECT is not supported, because this server is not a proxy.");
    }
    HttpURI uri = request.getHttpURI();
    HttpFields fields = request.getHeaders();
    HttpVersion version = request.getConnectionMetaData().getHttpVersion();
    RequestTarget target =
        new RequestTarget(
            Objects.requireNonNullElse(uri.getPath(), "/"),
            Objects.requireNonNullElse(uri.getQuery(), ""));
    checkCharacters(target.path());
    checkCharacters(target.query());
    RequestHeaders headers = new RequestHeaders(fields);
    if (fields.contains(HttpHeader.TRANSFER_ENCODING)) {
      checkTransferEncoding(headers, version);
    }
    String host = fields.get(HttpHeader.HOST);
    if (host == null && version == HttpVersion.HTTP_2) {
      host = uri.getAuthority();
    }
    return new RequestHead(
        request.getMethod(), target, headers, Objects.requireNonNullElse(host, ""));
  }

  /** Returns whether the request is addressed to an incoming webhook, and so is a third party's. */
  public boolean isIngest() {
    return target.path().startsWith("/ingest/");
  }

  /**
   * Returns the decoded query parameters. A third party may send any, so all of its parameters but
   * {@code cluster} are omitted.
   *
   * @throws ServiceException with status 400 if the encoding is invalid or a parameter is repeated
   */
  public Map<String, String> parseQuery() {
    return PercentEncoding.parseQuery(
        isIngest()
            ? Stream.of(target.query().split("&", -1))
                .filter(pair -> pair.startsWith("cluster="))
                .collect(Collectors.joining("&"))
            : target.query());
  }

  /** Returns whether the method is {@code HEAD}. */
  public boolean isHead() {
    return method.equals("HEAD");
  }

  /** Browsers and libraries encode these characters, but hand-typed URLs may contain them. */
  private static void checkCharacters(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) <= ' ' || text.charAt(i) > '~') {
        String character = Character.toString(text.codePointAt(i));
        throw badRequest(
            "Only visible ASCII is allowed in a URL. Percent-encode the rest as UTF-8: write \"%s\" as %s."
                .formatted(character, URLEncoder.encode(character, StandardCharsets.UTF_8)));
      }
    }
  }

  /** Jetty has checked that the last coding is {@code chunked}, and ignores the others. */
  private static void checkTransferEncoding(RequestHeaders headers, HttpVersion version) {
    if (version != HttpVersion.HTTP_1_1) {
      throw badRequest("Transfer-Encoding requires HTTP/1.1.");
    }
    if (!headers.list("Transfer-Encoding").equalsIgnoreCase("chunked")) {
      throw new ServiceException(
          ErrorCode.UNSUPPORTED_TRANSFER_ENCODING,
          "Only the \"chunked\" Transfer-Encoding is supported. Use Content-Encoding for"
              + " compression.");
    }
  }

  private static ServiceException badRequest(String detail) {
    return new ServiceException(ErrorCode.BAD_REQUEST, detail);
  }
}
