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
 * Reads the heads of a connection's requests (RFC 9112, 2 to 6). Accepts what a server must accept,
 * HTTP/1.0 included. Refuses everything that could be read in two ways. One owner at a time.
 */
public final class HeadReader {
  private static final int MAX_LINE_BYTES = 16 * 1024;
  private static final int MAX_HEADERS_BYTES = 32 * 1024;
  private static final int MAX_EMPTY_LINES = 16;
  private static final String CHUNKED = "chunked";
  private static final String NOT_IN_HOSTS = "/?#\"<>\\,";

  private final DataReader connection;

  public HeadReader(DataReader connection) {
    this.connection = connection;
  }

  /**
   * Waits for the first line of the next request, and returns it without its end. Each byte is one
   * character. A line that is too long or has no right end is cut, and {@link #read} refuses it.
   */
  public String awaitLine() {
    String line = "";
    for (int i = 0; i <= MAX_EMPTY_LINES && line.isEmpty(); i++) {
      int lengthBytes;
      try {
        lengthBytes = connection.findNewLine(MAX_LINE_BYTES);
      } catch (DataReader.IncorrectNewLineException e) {
        return there();
      }
      if (lengthBytes == MAX_LINE_BYTES) {
        return there();
      }
      line = new String(connection.readBytes(lengthBytes), ISO_8859_1);
      connection.skip(2);
    }
    return line;
  }

  private String there() {
    int lengthBytes = Math.min(connection.available(), MAX_LINE_BYTES);
    return new String(connection.readBytes(lengthBytes), ISO_8859_1);
  }

  /** Reads the rest of a head that begins with {@code line}. */
  public RequestHead read(String line) throws ProblemException {
    if (line.length() >= MAX_LINE_BYTES) {
      throw problem(
          414,
          "uri_too_long",
          "A request's first line may have at most 16 KiB: put fields into a JSON body.");
    }
    int methodEnd = line.indexOf(' ');
    int targetEnd = line.lastIndexOf(' ');
    boolean hasThreeParts = methodEnd > 0 && methodEnd < targetEnd;
    checkCharacters(line, hasThreeParts ? targetEnd : line.length());
    if (!hasThreeParts) {
      throw badRequest("A request begins with a line like \"GET /health/live HTTP/1.1\".");
    }
    boolean isHttp10 = isHttp10(line.substring(targetEnd + 1));
    String method = line.substring(0, methodEnd);
    String written = line.substring(methodEnd + 1, targetEnd);
    if (written.indexOf(' ') >= 0) {
      throw badRequest("A space in a URL must be written as %20.");
    }
    RequestTarget target = RequestTarget.of(method, written);
    Headers headers = readHeaders();
    return new RequestHead(
        method,
        target,
        isHttp10,
        new RequestHeaders(headers),
        host(headers, target, isHttp10),
        persists(headers, isHttp10),
        bodyBytes(headers, isHttp10));
  }

  /**
   * Refuses characters that do not belong into a URL. Browsers and libraries encode them, but a
   * person who types a URL may not.
   */
  private static void checkCharacters(String line, int end) throws ProblemException {
    for (int i = 0; i < end; i++) {
      char c = line.charAt(i);
      if (c == '#') {
        throw badRequest("\"#\" in a URL must be written as %23.");
      }
      if (c > '~') {
        throw badRequest(
            "A URL is ASCII: what is not must be percent-encoded as UTF-8, here "
                + encoded(line, i)
                + ".");
      }
      if (c < ' ') {
        throw badRequest(
            "Lines must end with CR LF, and a URL may have no control characters:"
                + " write them as %%%02X.".formatted((int) c));
      }
    }
  }

  /** Returns a text such as {@code "ë" as %C3%AB}. */
  private static String encoded(String line, int from) {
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
      throw badRequest("A request's first line ends with \"HTTP/1.1\".");
    }
    char major = version.charAt(5);
    char minor = version.charAt(7);
    if (!isDigit(major) || !isDigit(minor)) {
      throw badRequest("A request's first line ends with \"HTTP/1.1\".");
    }
    if (major != '1') {
      throw problem(505, "http_version_not_supported", "This server speaks HTTP/1.1 and HTTP/1.0.");
    }
    return minor == '0';
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }

  private Headers readHeaders() throws ProblemException {
    try {
      return Http1HeadersParser.readHeaders(connection, MAX_HEADERS_BYTES, true);
    } catch (IllegalStateException e) {
      throw problem(431, "headers_too_large", "A request's headers may have at most 32 KiB.");
    } catch (IllegalArgumentException | DataReader.IncorrectNewLineException e) {
      throw badRequest(
          "A header is not well-formed: each is a line \"Name: value\" without a space before the"
              + " colon or control characters, and ends with CR LF.");
    }
  }

  private static String host(Headers headers, RequestTarget target, boolean isHttp10)
      throws ProblemException {
    List<String> hosts = headers.all(HeaderNames.HOST, List::of);
    if (hosts.size() != 1 && !(isHttp10 && hosts.isEmpty())) {
      throw badRequest("A request needs one Host header.");
    }
    String host = hosts.isEmpty() ? "" : hosts.getFirst();
    if (!hosts.isEmpty() && !isAuthority(host)) {
      throw badRequest("The Host header must be a host's name or address, and perhaps a port.");
    }
    return target.authority() == null ? host : target.authority();
  }

  private static boolean isAuthority(String host) {
    int colon = host.lastIndexOf(':');
    int nameEnd = colon > host.lastIndexOf(']') ? colon : host.length();
    for (int i = 0; i < host.length(); i++) {
      char c = host.charAt(i);
      boolean fits = i > nameEnd ? isDigit(c) : c > ' ' && c <= '~' && NOT_IN_HOSTS.indexOf(c) < 0;
      if (!fits) {
        return false;
      }
    }
    return nameEnd > 0;
  }

  private static boolean persists(Headers headers, boolean isHttp10) {
    if (!headers.contains(HeaderNames.CONNECTION)) {
      return !isHttp10;
    }
    return !headers.containsToken(HeaderValues.CONNECTION_CLOSE)
        && (!isHttp10 || headers.containsToken(HeaderValues.CONNECTION_KEEP_ALIVE));
  }

  private static long bodyBytes(Headers headers, boolean isHttp10) throws ProblemException {
    if (headers.contains(HeaderNames.TRANSFER_ENCODING)) {
      if (isHttp10 || headers.contains(HeaderNames.CONTENT_LENGTH)) {
        throw badRequest("Transfer-Encoding stands alone, without Content-Length, in HTTP/1.1.");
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
      throw badRequest("Content-Length must be one number of bytes.");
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
      throw badRequest("The last Transfer-Encoding of a request must be \"chunked\", once.");
    }
    if (codings.size() > 1) {
      throw problem(
          501,
          "unsupported_transfer_encoding",
          "The only Transfer-Encoding here is \"chunked\"; a compressed body has a"
              + " Content-Encoding.");
    }
  }

  private static ProblemException badRequest(String detail) {
    return problem(400, "bad_request", detail);
  }

  private static ProblemException problem(int status, String code, String detail) {
    return new ProblemException(Problem.of(status, code, detail));
  }
}
