package io.ottla.http.wire.head;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.helidon.common.buffers.DataReader;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Headers;
import io.helidon.http.Http1HeadersParser;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.body.FramedBody;
import io.ottla.http.wire.head.RequestHead.RequestTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Parses the request line and headers of each request on a connection (RFC 9112, 2 to 6). Accepts
 * everything that the RFC requires, including HTTP/1.0, and rejects anything ambiguous. Not
 * thread-safe.
 */
public final class HeadReader {
  private static final int MAX_LINE_BYTES = 16 * 1024;
  private static final int MAX_HEADERS_BYTES = 32 * 1024;
  private static final int MAX_EMPTY_LINES = 16;
  private static final String CHUNKED = "chunked";
  private static final String ILLEGAL_HOST_CHARS = "/?#\"<>\\,";

  private final DataReader input;

  public HeadReader(DataReader input) {
    this.input = input;
  }

  /**
   * Blocks for the next request line and returns it without the CRLF, decoded as ISO-8859-1. If the
   * line is too long or incorrectly terminated, returns the available input, which {@link #read}
   * then rejects.
   */
  public String readRequestLine() {
    String line = "";
    for (int i = 0; i <= MAX_EMPTY_LINES && line.isEmpty(); i++) {
      int lengthBytes;
      try {
        lengthBytes = input.findNewLine(MAX_LINE_BYTES);
      } catch (DataReader.IncorrectNewLineException e) {
        return readAvailable();
      }
      if (lengthBytes == MAX_LINE_BYTES) {
        return readAvailable();
      }
      line = new String(input.readBytes(lengthBytes), ISO_8859_1);
      input.skip(2);
    }
    return line;
  }

  private String readAvailable() {
    int lengthBytes = Math.min(input.available(), MAX_LINE_BYTES);
    return new String(input.readBytes(lengthBytes), ISO_8859_1);
  }

  /**
   * Parses the request line and reads the headers, blocking until they are complete.
   *
   * @throws ProblemException if either is malformed, too large or unsupported
   */
  public RequestHead read(String line) throws ProblemException {
    if (line.length() >= MAX_LINE_BYTES) {
      throw problem(
          414,
          "uri_too_long",
          "The request line exceeds the limit of 16 KiB. Send the parameters in a JSON body.");
    }
    int methodEnd = line.indexOf(' ');
    int targetEnd = line.lastIndexOf(' ');
    boolean hasThreeParts = methodEnd > 0 && methodEnd < targetEnd;
    checkCharacters(line, hasThreeParts ? targetEnd : line.length());
    if (!hasThreeParts) {
      throw badRequest(
          "Malformed request line. Expected a line such as \"GET /health/live HTTP/1.1\".");
    }
    boolean isHttp10 = isHttp10(line.substring(targetEnd + 1));
    String method = line.substring(0, methodEnd);
    String rawTarget = line.substring(methodEnd + 1, targetEnd);
    if (rawTarget.indexOf(' ') >= 0) {
      throw badRequest("A space in a URL must be encoded as %20.");
    }
    RequestTarget target = RequestTarget.of(method, rawTarget);
    Headers headers = readHeaders();
    return new RequestHead(
        method,
        target,
        isHttp10,
        new RequestHeaders(headers),
        host(headers, target, isHttp10),
        isKeepAlive(headers, isHttp10),
        contentLength(headers, isHttp10));
  }

  /**
   * Rejects characters that are not allowed in a URL. Browsers and libraries encode them, but
   * hand-typed URLs may contain them.
   */
  private static void checkCharacters(String line, int end) throws ProblemException {
    for (int i = 0; i < end; i++) {
      char c = line.charAt(i);
      if (c == '#') {
        throw badRequest("\"#\" in a URL must be encoded as %23.");
      }
      if (c > '~') {
        throw badRequest(
            "Non-ASCII characters in a URL must be percent-encoded as UTF-8: write "
                + encodingHint(line, i)
                + ".");
      }
      if (c < ' ') {
        throw badRequest(
            "Lines must end with CRLF, and control characters in a URL must be percent-encoded:"
                + " write %%%02X.".formatted((int) c));
      }
    }
  }

  /** Returns a hint for an error message, such as {@code "ë" as %C3%AB}. */
  private static String encodingHint(String line, int from) {
    int end = from;
    StringBuilder encoded = new StringBuilder();
    while (end < line.length() && line.charAt(end) > '~' && end - from < 16) {
      encoded.append("%%%02X".formatted((int) line.charAt(end)));
      end++;
    }
    String text = new String(line.substring(from, end).getBytes(ISO_8859_1), UTF_8);
    return text.indexOf('\ufffd') < 0 ? "\"" + text + "\" as " + encoded : encoded.toString();
  }

  private static boolean isHttp10(String version) throws ProblemException {
    if (version.equals("HTTP/1.1")) {
      return false;
    }
    if (version.length() != 8 || !version.startsWith("HTTP/") || version.charAt(6) != '.') {
      throw badRequest("The request line must end with an HTTP version, such as \"HTTP/1.1\".");
    }
    char major = version.charAt(5);
    char minor = version.charAt(7);
    if (!isDigit(major) || !isDigit(minor)) {
      throw badRequest("The request line must end with an HTTP version, such as \"HTTP/1.1\".");
    }
    if (major != '1') {
      throw problem(505, "http_version_not_supported", "Only HTTP/1.1 and HTTP/1.0 are supported.");
    }
    return minor == '0';
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }

  private Headers readHeaders() throws ProblemException {
    try {
      return Http1HeadersParser.readHeaders(input, MAX_HEADERS_BYTES, true);
    } catch (IllegalStateException e) {
      throw problem(431, "headers_too_large", "The request headers exceed the limit of 32 KiB.");
    } catch (IllegalArgumentException | DataReader.IncorrectNewLineException e) {
      throw badRequest(
          "Malformed header. Expected \"Name: value\" followed by CRLF, with no control"
              + " characters and no space before the colon.");
    }
  }

  private static String host(Headers headers, RequestTarget target, boolean isHttp10)
      throws ProblemException {
    List<String> hosts = headers.all(HeaderNames.HOST, List::of);
    if (hosts.size() != 1 && !(isHttp10 && hosts.isEmpty())) {
      throw badRequest("Exactly one Host header is required.");
    }
    String host = hosts.isEmpty() ? "" : hosts.getFirst();
    if (!hosts.isEmpty() && !isAuthority(host)) {
      throw badRequest("The Host header must be a host name or address with an optional port.");
    }
    return target.authority() == null ? host : target.authority();
  }

  private static boolean isAuthority(String host) {
    int colon = host.lastIndexOf(':');
    int nameEnd = colon > host.lastIndexOf(']') ? colon : host.length();
    for (int i = 0; i < host.length(); i++) {
      char c = host.charAt(i);
      boolean isValid =
          i > nameEnd ? isDigit(c) : c > ' ' && c <= '~' && ILLEGAL_HOST_CHARS.indexOf(c) < 0;
      if (!isValid) {
        return false;
      }
    }
    return nameEnd > 0;
  }

  private static boolean isKeepAlive(Headers headers, boolean isHttp10) {
    if (!headers.contains(HeaderNames.CONNECTION)) {
      return !isHttp10;
    }
    return !headers.containsToken(HeaderValues.CONNECTION_CLOSE)
        && (!isHttp10 || headers.containsToken(HeaderValues.CONNECTION_KEEP_ALIVE));
  }

  private static long contentLength(Headers headers, boolean isHttp10) throws ProblemException {
    if (headers.contains(HeaderNames.TRANSFER_ENCODING)) {
      if (isHttp10 || headers.contains(HeaderNames.CONTENT_LENGTH)) {
        throw badRequest(
            "Transfer-Encoding requires HTTP/1.1 and cannot be combined with Content-Length.");
      }
      checkChunked(headers);
      return FramedBody.CHUNKED;
    }
    if (!headers.contains(HeaderNames.CONTENT_LENGTH)) {
      return 0;
    }
    try {
      return headers.contentLength().orElse(0);
    } catch (IllegalArgumentException e) {
      throw badRequest("Content-Length must be a single non-negative integer.");
    }
  }

  private static void checkChunked(Headers headers) throws ProblemException {
    List<String> codings = new ArrayList<>();
    for (String coding : headers.values(HeaderNames.TRANSFER_ENCODING)) {
      if (!coding.isBlank()) {
        codings.add(coding.trim().toLowerCase(Locale.ROOT));
      }
    }
    if (codings.isEmpty()
        || !codings.getLast().equals(CHUNKED)
        || codings.indexOf(CHUNKED) < codings.size() - 1) {
      throw badRequest("Transfer-Encoding must list \"chunked\" exactly once, as the last coding.");
    }
    if (codings.size() > 1) {
      throw problem(
          501,
          "unsupported_transfer_encoding",
          "Only the \"chunked\" Transfer-Encoding is supported. Use Content-Encoding for"
              + " compression.");
    }
  }

  private static ProblemException badRequest(String detail) {
    return problem(400, "bad_request", detail);
  }

  private static ProblemException problem(int status, String code, String detail) {
    return new ProblemException(Problem.of(status, code, detail));
  }
}
