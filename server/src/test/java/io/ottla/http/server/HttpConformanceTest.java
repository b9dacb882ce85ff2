package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.server.RawHttp.Exchange;
import io.ottla.http.server.RawHttp.Response;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests conformance to RFC 9110 (HTTP semantics) and RFC 9112 (HTTP/1.1), rule by rule, with a raw
 * socket client.
 */
class HttpConformanceTest {
  private static final String VERSION_AND_HOST = " HTTP/1.1\r\nHost: localhost\r\n";
  private static final String POST = "POST /echo" + VERSION_AND_HOST;
  private static final String CHUNKED = POST + "Transfer-Encoding: chunked\r\n\r\n";
  private static final AtomicInteger HANDLED = new AtomicInteger();

  private static HttpServer server;

  /** A well-formed request, and the strings that its response must contain. */
  record Accepted(String section, String rule, String request, List<String> expectedTexts) {
    Accepted(String section, String rule, String request, String... expectedTexts) {
      this(section, rule, request, List.of(expectedTexts));
    }

    @Override
    public String toString() {
      return section + ": " + rule;
    }
  }

  /**
   * A malformed request. It must get exactly one problem response, reach no handler, and close the
   * connection.
   */
  record Rejected(String section, int status, String request) {
    @Override
    public String toString() {
      return section + ": " + status + " " + request.lines().findFirst().orElse("");
    }
  }

  private static final class SingleLineStream implements StreamBody {
    @Override
    public void writeTo(StreamOutput out) throws IOException {
      byte[] line = "{}\n".getBytes(StandardCharsets.US_ASCII);
      out.write(line, 0, line.length);
      out.flush();
    }

    @Override
    public void end() {}

    @Override
    public void close() {}
  }

  private static Reply echo(Request request) {
    HANDLED.incrementAndGet();
    String body = new String(request.body(), 0, request.bodyLengthBytes(), StandardCharsets.UTF_8);
    return Reply.json(200, new JsonBuffer(64).string(body + request.accept() + request.query()));
  }

  @BeforeAll
  static void start() {
    server =
        TestHttpServers.start(
            TestHttpConfigs.loopback(),
            new RouteTable(
                List.of(
                    Route.of("GET", "/echo", HttpConformanceTest::echo),
                    Route.of("POST", "/echo", HttpConformanceTest::echo),
                    Route.of("GET", "/poll", HttpConformanceTest::echo).withSideEffects(),
                    Route.of("DELETE", "/echo", _ -> Reply.noContent()),
                    Route.of(
                        "GET",
                        "/lines",
                        _ -> Reply.lineStream(new SingleLineStream(), Map.of())))));
  }

  @AfterAll
  static void stop() {
    server.stop();
  }

  private static Stream<Accepted> semantics() {
    String get = "GET /echo" + VERSION_AND_HOST;
    return Stream.of(
        new Accepted(
            "9110 5.1",
            "header names are case-insensitive",
            "GET /echo HTTP/1.1\r\nhOsT: localhost\r\n\r\n",
            " 200 "),
        new Accepted(
            "9110 5.3",
            "a list may span several header lines",
            get + "Accept: a/b\r\nX: 1\r\nAccept: c/d;q=0.5\r\n\r\n",
            "\"a/b,c/d;q=0.5{}\""),
        new Accepted(
            "9110 5.5",
            "whitespace around a value is stripped",
            "GET /echo HTTP/1.1\r\nHost:  \t localhost \t\r\n\r\n",
            " 200 "),
        new Accepted(
            "9110 5.5",
            "a value may contain non-ASCII bytes",
            get + "X: zo\u00c3\u00ab\r\n\r\n",
            " 200 "),
        new Accepted(
            "9110 5.6.1",
            "empty list elements are ignored",
            get + "Connection: , ,close,\r\n\r\n",
            "\r\nConnection: close"),
        new Accepted("9110 6.6.1", "a response has a Date header", get + "\r\n", "\r\nDate: "),
        new Accepted(
            "9110 8.6",
            "a 204 has no Content-Length",
            "DELETE /echo" + VERSION_AND_HOST + "\r\n",
            "HTTP/1.1 204 No Content"));
  }

  private static Stream<Accepted> methods() {
    return Stream.of(
        new Accepted(
            "9110 9.1",
            "methods are case-sensitive",
            "get /echo" + VERSION_AND_HOST + "\r\n",
            " 405 "),
        new Accepted(
            "9110 9.3.2",
            "HEAD is GET without the body",
            "HEAD /echo" + VERSION_AND_HOST + "\r\n",
            " 200 ",
            "Content-Length: 5",
            "Content-Type: application/json"),
        new Accepted(
            "9110 9.3.2",
            "HEAD is not allowed on routes with side effects",
            "HEAD /poll" + VERSION_AND_HOST + "\r\n",
            " 405 ",
            "Allow: GET, OPTIONS"),
        new Accepted(
            "9110 9.3.2",
            "HEAD on a stream terminates",
            "HEAD /lines" + VERSION_AND_HOST + "\r\n",
            " 200 ",
            "application/x-ndjson"),
        new Accepted(
            "9110 9.3.7",
            "OPTIONS lists the allowed methods",
            "OPTIONS /poll" + VERSION_AND_HOST + "\r\n",
            " 204 ",
            "Allow: GET, OPTIONS"),
        new Accepted(
            "9110 15.5.6",
            "a 405 lists the allowed methods",
            "PUT /poll" + VERSION_AND_HOST + "\r\n",
            "Allow: GET, OPTIONS"));
  }

  private static Stream<Accepted> requestLines() {
    return Stream.of(
        new Accepted(
            "9112 2.2",
            "empty lines before the request line are ignored",
            "\r\n\r\nGET /echo" + VERSION_AND_HOST + "\r\n",
            " 200 "),
        new Accepted(
            "9112 3.2.1",
            "origin-form target with a query",
            "GET /echo?a=/?b&c=%26" + VERSION_AND_HOST + "\r\n",
            "{a=/?b, c=&}"),
        new Accepted(
            "9112 3.2.1",
            "a path may be percent-encoded",
            "GET /%65ch%6F" + VERSION_AND_HOST + "\r\n",
            " 200 "),
        new Accepted(
            "9112 3.2.2",
            "absolute-form target",
            "GET HTTP://LOCALHOST:80/echo?a=b" + VERSION_AND_HOST + "\r\n",
            "{a=b}"),
        new Accepted(
            "9112 3",
            "the parts of the request line may be separated by several spaces",
            "GET  /echo" + VERSION_AND_HOST + "\r\n",
            " 200 "),
        new Accepted(
            "9112 3.2.2",
            "absolute-form target without a path",
            "GET http://localhost?a" + VERSION_AND_HOST + "\r\n",
            " 404 "),
        new Accepted(
            "9112 3.2.4",
            "server-wide OPTIONS",
            "OPTIONS *" + VERSION_AND_HOST + "\r\n",
            " 204 ",
            "Allow: DELETE, GET, HEAD, OPTIONS, POST"));
  }

  private static Stream<Accepted> messageBodies() {
    return Stream.of(
        new Accepted(
            "9112 6.3",
            "no Content-Length or Transfer-Encoding means no body",
            POST + "\r\n",
            "\"{}\""),
        new Accepted(
            "9112 7.1",
            "chunk sizes in either case, with leading zeros",
            CHUNKED + "000000000A\r\n0123456789\r\n0a\r\n0123456789\r\n000\r\n\r\n",
            "\"01234567890123456789{}\""),
        new Accepted(
            "9112 7.1.1",
            "chunk extensions are ignored",
            CHUNKED + "1;x\r\na\r\n1 ; y = \"z;\\\"\"\r\nb\r\n0;end\r\n\r\n",
            "\"ab{}\""),
        new Accepted(
            "9112 7.1.2",
            "trailers are ignored",
            CHUNKED + "1\r\na\r\n0\r\nChecksum: 1\r\nContent-Length: 7\r\n\r\n",
            "\"a{}\""),
        new Accepted(
            "9112 7.1.2",
            "the request ends after its trailers",
            CHUNKED + "0\r\nA: b\r\n\r\n",
            "\"{}\""));
  }

  private static Stream<Accepted> http10Clients() {
    return Stream.of(
        new Accepted(
            "9112 2.3",
            "HTTP/1.0 closes the connection after the response",
            "GET /echo HTTP/1.0\r\n\r\n",
            "HTTP/1.1 200 OK"),
        new Accepted(
            "9112 3.2", "HTTP/1.0 needs no Host header", "OPTIONS / HTTP/1.0\r\n\r\n", " 204 "),
        new Accepted(
            "9112 3.2",
            "HTTP/1.0 with a foreign Host is forbidden",
            "GET /echo HTTP/1.0\r\nHost: example.org\r\n\r\n",
            " 403 "),
        new Accepted(
            "9112 9.3",
            "HTTP/1.0 keep-alive is honored",
            "GET /echo HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n",
            "Connection: keep-alive"),
        new Accepted(
            "9110 10.1.1",
            "HTTP/1.0 gets no 100 Continue",
            "POST /echo HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\na",
            "HTTP/1.1 200 OK",
            "\"a{}\""),
        new Accepted(
            "9112 6.1",
            "HTTP/1.0 gets no chunked response",
            "GET /lines HTTP/1.0\r\n\r\n",
            "\r\n\r\n{}"));
  }

  @ParameterizedTest
  @MethodSource({"semantics", "methods", "requestLines", "messageBodies", "http10Clients"})
  void respondsToWellFormedRequest(Accepted testCase) throws IOException {
    boolean isHttp10 = testCase.request.contains(" HTTP/1.0\r\n");
    Exchange exchange =
        isHttp10 && !testCase.request.contains("Keep-Alive")
            ? RawHttp.exchangeUntilClosed(server.port(), testCase.request)
            : RawHttp.exchangeHonoringClose(server.port(), testCase.request);

    Response response = exchange.only();
    assertThat(response.head() + "\r\n\r\n" + response.body()).contains(testCase.expectedTexts);
    String connection = response.header("Connection");
    assertThat(exchange.closed())
        .isEqualTo(isHttp10 ? !"keep-alive".equals(connection) : "close".equals(connection));
    if (response.status() == 204) {
      assertThat(response.header("Content-Length")).isNull();
    }
    if (testCase.request.startsWith("HEAD")) {
      assertThat(response.body()).isEmpty();
    }
  }

  private static Stream<Rejected> malformedHeaders() {
    String get = "GET /echo" + VERSION_AND_HOST;
    return Stream.of(
        new Rejected("9110 2.5", 505, "GET /echo HTTP/9.9\r\nHost: localhost\r\n\r\n"),
        new Rejected("9110 2.5", 505, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
        new Rejected("9110 5.5", 400, get + "A: x\u0000y\r\n\r\n"),
        new Rejected("9110 5.5", 400, get + "A: x\ry\r\n\r\n"),
        new Rejected("9112 2.2", 400, "GET /echo HTTP/1.1\nHost: localhost\n\n"),
        new Rejected("9112 2.2", 400, "GET /echo HTTP/1.1\r\nHost: localhost\n\r\n"),
        new Rejected("9112 2.2", 400, "GET /echo HTTP/1.1\r\n Host: localhost\r\n\r\n"),
        new Rejected("9112 2.3", 505, "GET /echo HTTP/1.\r\nHost: localhost\r\n\r\n"),
        new Rejected("9112 2.3", 505, "GET /echo HTTP/1.2\r\nHost: localhost\r\n\r\n"),
        new Rejected("9112 3", 400, "GET\r\n\r\n"),
        new Rejected("9112 3", 505, "GET /echo\r\n\r\n"),
        new Rejected("9110 10.1.1", 417, POST + "Expect: x\r\nContent-Length: 1\r\n\r\na"),
        new Rejected("9112 3.2", 400, "GET http://example.org/echo" + VERSION_AND_HOST + "\r\n"),
        new Rejected(
            "9112 3.2", 400, "GET http://localhost/echo HTTP/1.1\r\nHost: example.org\r\n\r\n"),
        new Rejected("9112 3.2", 400, "GET /echo?a=b c" + VERSION_AND_HOST + "\r\n"),
        new Rejected("9112 3.2", 400, "GET /echo?a=zo\u00c3\u00ab" + VERSION_AND_HOST + "\r\n"),
        new Rejected("9112 3.2", 400, "GET /echo#a" + VERSION_AND_HOST + "\r\n"),
        new Rejected("9112 3.2", 400, "GET /ec\u0000ho" + VERSION_AND_HOST + "\r\n"),
        new Rejected("9112 3.2", 400, "GET /echo?a=\u0001" + VERSION_AND_HOST + "\r\n"),
        new Rejected("9112 3.2", 400, "GET /echo HTTP/1.1\r\n\r\n"),
        new Rejected("9112 3.2", 400, "GET /echo HTTP/1.1\r\nHost:\r\n\r\n"),
        new Rejected("9112 3.2", 400, get + "Host: localhost\r\n\r\n"),
        new Rejected("9112 3.2", 400, "GET /echo HTTP/1.1\r\nHost: local host\r\n\r\n"),
        new Rejected("9112 3.2", 400, "GET /echo HTTP/1.1\r\nHost: localhost:port\r\n\r\n"),
        new Rejected("9112 3.2.2", 400, "GET http://localhost/echo HTTP/1.1\r\n\r\n"),
        new Rejected("9112 3.2.3", 400, "CONNECT localhost:80" + VERSION_AND_HOST + "\r\n"),
        new Rejected("9112 3.2.4", 400, "GET *" + VERSION_AND_HOST + "\r\n"),
        new Rejected("9112 5", 400, get + "NoColon\r\n\r\n"),
        new Rejected("9112 5", 400, get + "Bad Name: x\r\n\r\n"),
        new Rejected("9112 5.1", 400, get + "A : x\r\n\r\n"),
        new Rejected("9112 5.2", 400, get + "A: x\r\n folded\r\n\r\n"));
  }

  private static Stream<Rejected> malformedBodies() {
    return Stream.of(
        new Rejected(
            "9112 6.1",
            400,
            POST + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"),
        new Rejected(
            "9112 6.1", 400, "POST /echo HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
        new Rejected(
            "9112 6.1", 400, POST + "Transfer-Encoding: chunked, chunked\r\n\r\n0\r\n\r\n"),
        new Rejected("9112 6.1", 400, POST + "Transfer-Encoding:\r\n\r\n"),
        new Rejected("9112 6.1", 501, POST + "Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n"),
        new Rejected(
            "9112 6.1",
            501,
            POST + "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
        new Rejected("9112 6.3", 400, POST + "Transfer-Encoding: identity\r\n\r\n"),
        new Rejected("9112 6.3", 400, POST + "Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n"),
        new Rejected("9112 6.3", 400, POST + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab"),
        new Rejected("9112 6.3", 400, POST + "Content-Length: 1\r\nContent-Length: 1\r\n\r\na"),
        new Rejected("9112 6.3", 400, POST + "Content-Length: 1, 1\r\n\r\na"),
        new Rejected("9112 6.3", 400, POST + "Content-Length: -1\r\n\r\na"),
        new Rejected("9112 6.3", 400, POST + "Content-Length: +1\r\n\r\na"),
        new Rejected("9112 6.3", 400, POST + "Content-Length: 0x1\r\n\r\na"),
        new Rejected("9112 6.3", 400, POST + "Content-Length: 1a\r\n\r\na"),
        new Rejected("9112 6.3", 400, POST + "Content-Length: 99999999999999999999\r\n\r\na"),
        new Rejected("9112 7.1", 400, CHUNKED + "x\r\na\r\n0\r\n\r\n"),
        new Rejected("9112 7.1", 400, CHUNKED + "-1\r\na\r\n0\r\n\r\n"),
        new Rejected("9112 7.1", 400, CHUNKED + "1 \r\na\r\n0\r\n\r\n"),
        new Rejected("9112 7.1", 400, CHUNKED + "0x1\r\na\r\n0\r\n\r\n"),
        new Rejected("9112 7.1", 400, CHUNKED + "fffffffffffffffff\r\na\r\n0\r\n\r\n"),
        new Rejected("9112 7.1", 400, CHUNKED + "1\na\r\n0\r\n\r\n"),
        new Rejected("9112 7.1", 400, CHUNKED + "\r\n"),
        new Rejected("9112 7.1", 400, CHUNKED + "1\r\nab\r\n0\r\n\r\n"),
        new Rejected("9112 7.1.1", 400, CHUNKED + "1;a\nb\r\na\r\n0\r\n\r\n"),
        new Rejected("9112 7.1.1", 400, CHUNKED + "1;" + "x".repeat(40_000) + "\r\na\r\n0\r\n\r\n"),
        new Rejected("9112 7.1.2", 400, CHUNKED + "0\r\n" + "A: b\r\n".repeat(10_000) + "\r\n"));
  }

  @ParameterizedTest
  @MethodSource({"malformedHeaders", "malformedBodies"})
  void rejectsMalformedRequest(Rejected testCase) throws IOException {
    int handledBefore = HANDLED.get();

    // Pipeline a second request, which must get no response.
    Exchange exchange =
        RawHttp.exchangeUntilClosed(
            server.port(), testCase.request + "GET /echo" + VERSION_AND_HOST + "\r\n");

    Response response = exchange.only();
    assertThat(response.status()).as(response.body()).isEqualTo(testCase.status);
    assertThat(response.header("Content-Type"))
        .isEqualTo("application/problem+json; charset=utf-8");
    assertThat(response.body()).contains("\"detail\":", "\"status\":" + testCase.status);
    assertThat(exchange.closed()).isTrue();
    assertThat(HANDLED).hasValue(handledBefore);
  }
}
