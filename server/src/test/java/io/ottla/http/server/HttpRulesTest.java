package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.server.RawHttp.Answer;
import io.ottla.http.server.RawHttp.Exchange;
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
 * What RFC 9110 (semantics) and RFC 9112 (HTTP/1.1) ask of a server, rule by rule, from a client
 * that sends whatever it likes.
 */
class HttpRulesTest {
  private static final String OK = " HTTP/1.1\r\nHost: localhost\r\n";
  private static final String POST = "POST /echo" + OK;
  private static final String CHUNKED = POST + "Transfer-Encoding: chunked\r\n\r\n";
  private static final AtomicInteger HANDLED = new AtomicInteger();

  private static HttpServer server;

  /** A request that is answered, and what must be in the answer's head or body. */
  record Accepted(String section, String rule, String request, List<String> says) {
    Accepted(String section, String rule, String request, String... says) {
      this(section, rule, request, List.of(says));
    }

    @Override
    public String toString() {
      return section + ": " + rule;
    }
  }

  /** A request that is answered once, with a problem, and never handled; the connection closes. */
  record Refused(String section, int status, String request) {
    @Override
    public String toString() {
      return section + ": " + status + " " + request.lines().findFirst().orElse("");
    }
  }

  private static final class Lines implements StreamBody {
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
        HttpServer.start(
            new HttpServer.Config("127.0.0.1", 0),
            new RouteTable(
                List.of(
                    Route.of("GET", "/echo", HttpRulesTest::echo),
                    Route.of("POST", "/echo", HttpRulesTest::echo),
                    Route.of("GET", "/poll", HttpRulesTest::echo).withEffects(),
                    Route.of("DELETE", "/echo", _ -> Reply.noContent()),
                    Route.of("GET", "/lines", _ -> Reply.lineStream(new Lines(), Map.of())))));
  }

  @AfterAll
  static void stop() {
    server.stop();
  }

  private static Stream<Accepted> semantics() {
    String get = "GET /echo" + OK;
    return Stream.of(
        new Accepted(
            "9110 2.5",
            "a higher minor version is 1.1",
            "GET /echo HTTP/1.2\r\nHost: [::1]\r\n\r\n",
            " 200 "),
        new Accepted(
            "9110 5.1",
            "names of headers have no case",
            "GET /echo HTTP/1.1\r\nhOsT: localhost\r\n\r\n",
            " 200 "),
        new Accepted(
            "9110 5.3",
            "a list may stand on several lines",
            get + "Accept: a/b\r\nX: 1\r\nAccept: c/d;q=0.5\r\n\r\n",
            "\"a/b,c/d;q=0.5{}\""),
        new Accepted(
            "9110 5.5",
            "white space around a value is not part of it",
            "GET /echo HTTP/1.1\r\nHost:  \t localhost \t\r\n\r\n",
            " 200 "),
        new Accepted(
            "9110 5.5",
            "bytes beyond ASCII may stand in a value",
            get + "X: zo\u00c3\u00ab\r\n\r\n",
            " 200 "),
        new Accepted(
            "9110 5.6.1",
            "a list's empty elements count for nothing",
            get + "Connection: , ,close,\r\n\r\n",
            "\r\nConnection: close"),
        new Accepted("9110 6.6.1", "an answer has a date", get + "\r\n", "\r\nDate: "),
        new Accepted(
            "9110 8.6",
            "a 204 has no length",
            "DELETE /echo" + OK + "\r\n",
            "HTTP/1.1 204 No Content"));
  }

  private static Stream<Accepted> methods() {
    return Stream.of(
        new Accepted("9110 9.1", "methods have a case", "get /echo" + OK + "\r\n", " 405 "),
        new Accepted(
            "9110 9.3.2",
            "HEAD is GET without the body",
            "HEAD /echo" + OK + "\r\n",
            " 200 ",
            "Content-Length: 5",
            "Content-Type: application/json"),
        new Accepted(
            "9110 9.3.2",
            "HEAD has no effects",
            "HEAD /poll" + OK + "\r\n",
            " 405 ",
            "Allow: GET, OPTIONS"),
        new Accepted(
            "9110 9.3.2",
            "HEAD of a stream ends",
            "HEAD /lines" + OK + "\r\n",
            " 200 ",
            "application/x-ndjson"),
        new Accepted(
            "9110 9.3.7",
            "OPTIONS asks for methods",
            "OPTIONS /poll" + OK + "\r\n",
            " 204 ",
            "Allow: GET, OPTIONS"),
        new Accepted(
            "9110 10.1.1",
            "an expectation that is unknown is passed over",
            POST + "Expect: x\r\nContent-Length: 1\r\n\r\na",
            "\"a{}\""),
        new Accepted(
            "9110 15.5.6",
            "a 405 says what is allowed",
            "PUT /poll" + OK + "\r\n",
            "Allow: GET, OPTIONS"));
  }

  private static Stream<Accepted> messages() {
    return Stream.of(
        new Accepted(
            "9112 2.2",
            "empty lines before the first line are passed over",
            "\r\n\r\nGET /echo" + OK + "\r\n",
            " 200 "),
        new Accepted(
            "9112 3.2.1",
            "a path and a query",
            "GET /echo?a=/?b&c=%26" + OK + "\r\n",
            "{a=/?b, c=&}"),
        new Accepted(
            "9112 3.2.1", "a path may be percent-encoded", "GET /%65ch%6F" + OK + "\r\n", " 200 "),
        new Accepted(
            "9112 3.2.2", "a whole URL", "GET HTTP://LOCALHOST:80/echo?a=b" + OK + "\r\n", "{a=b}"),
        new Accepted(
            "9112 3.2.2",
            "its host replaces the Host header",
            "GET http://example.org/echo" + OK + "\r\n",
            " 403 "),
        new Accepted(
            "9112 3.2.2",
            "and the other way round",
            "GET http://127.0.0.1/echo HTTP/1.1\r\nHost: example.org\r\n\r\n",
            " 200 "),
        new Accepted(
            "9112 3.2.2", "a URL without a path", "GET http://localhost?a" + OK + "\r\n", " 404 "),
        new Accepted(
            "9112 3.2.4",
            "OPTIONS of the server as a whole",
            "OPTIONS *" + OK + "\r\n",
            " 204 ",
            "Allow: DELETE, GET, HEAD, OPTIONS, POST"),
        new Accepted("9112 6.3", "neither length nor chunks: no body", POST + "\r\n", "\"{}\""),
        new Accepted(
            "9112 7.1",
            "chunk sizes in either case, with leading zeros",
            CHUNKED + "000000000A\r\n0123456789\r\n0a\r\n0123456789\r\n000\r\n\r\n",
            "\"01234567890123456789{}\""),
        new Accepted(
            "9112 7.1.1",
            "chunk extensions are passed over",
            CHUNKED + "1;x\r\na\r\n1 ; y = \"z;\\\"\"\r\nb\r\n0;end\r\n\r\n",
            "\"ab{}\""),
        new Accepted(
            "9112 7.1.2",
            "trailers are passed over",
            CHUNKED + "1\r\na\r\n0\r\nChecksum: 1\r\nContent-Length: 7\r\n\r\n",
            "\"a{}\""),
        new Accepted(
            "9112 7.1.2",
            "and what follows is the next request",
            CHUNKED + "0\r\nA: b\r\n\r\n",
            "\"{}\""));
  }

  private static Stream<Accepted> oldClients() {
    return Stream.of(
        new Accepted(
            "9112 2.3",
            "HTTP/1.0 is answered, and the connection closed",
            "GET /echo HTTP/1.0\r\n\r\n",
            "HTTP/1.1 200 OK",
            "Connection: close"),
        new Accepted("9112 3.2", "it needs no Host", "OPTIONS / HTTP/1.0\r\n\r\n", " 204 "),
        new Accepted(
            "9112 3.2",
            "but may not name another",
            "GET /echo HTTP/1.0\r\nHost: example.org\r\n\r\n",
            " 403 "),
        new Accepted(
            "9112 9.3",
            "it keeps the connection if it asks for that",
            "GET /echo HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n",
            "Connection: keep-alive"),
        new Accepted(
            "9110 10.1.1",
            "it is not asked for its body",
            "POST /echo HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\na",
            "HTTP/1.1 200 OK",
            "\"a{}\""),
        new Accepted(
            "9112 6.1",
            "it gets no chunks",
            "GET /lines HTTP/1.0\r\n\r\n",
            "Connection: close",
            "\r\n\r\n{}"));
  }

  @ParameterizedTest
  @MethodSource({"semantics", "methods", "messages", "oldClients"})
  void accepts(Accepted row) throws IOException {
    Exchange exchange = RawHttp.exchangeAsAnnounced(server.port(), row.request);

    Answer answer = exchange.only();
    assertThat(answer.head() + "\r\n\r\n" + answer.body()).contains(row.says);
    assertThat(exchange.closed()).isEqualTo("close".equals(answer.header("Connection")));
    if (answer.status() == 204) {
      assertThat(answer.header("Content-Length")).isNull();
    }
    if (row.request.startsWith("HEAD")) {
      assertThat(answer.body()).isEmpty();
    }
  }

  private static Stream<Refused> refusedHeads() {
    String get = "GET /echo" + OK;
    return Stream.of(
        new Refused("9110 2.5", 505, "GET /echo HTTP/9.9\r\nHost: localhost\r\n\r\n"),
        new Refused("9110 2.5", 505, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
        new Refused("9110 5.5", 400, get + "A: x\u0000y\r\n\r\n"),
        new Refused("9110 5.5", 400, get + "A: x\ry\r\n\r\n"),
        new Refused("9112 2.2", 400, "GET /echo HTTP/1.1\nHost: localhost\n\n"),
        new Refused("9112 2.2", 400, "GET /echo HTTP/1.1\r\nHost: localhost\n\r\n"),
        new Refused("9112 2.2", 400, "GET /echo HTTP/1.1\r\n Host: localhost\r\n\r\n"),
        new Refused("9112 2.3", 400, "GET /echo HTTP/1.\r\nHost: localhost\r\n\r\n"),
        new Refused("9112 2.3", 400, "GET /echo http/1.1\r\nHost: localhost\r\n\r\n"),
        new Refused("9112 3", 400, "GET\r\n\r\n"),
        new Refused("9112 3", 400, "GET /echo\r\n\r\n"),
        new Refused("9112 3", 400, "GET  /echo HTTP/1.1\r\nHost: localhost\r\n\r\n"),
        new Refused("9112 3.2", 400, "GET /echo?a=b c" + OK + "\r\n"),
        new Refused("9112 3.2", 400, "GET /echo?a=zo\u00c3\u00ab" + OK + "\r\n"),
        new Refused("9112 3.2", 400, "GET /echo#a" + OK + "\r\n"),
        new Refused("9112 3.2", 400, "GET /ec\u0000ho" + OK + "\r\n"),
        new Refused("9112 3.2", 400, "GET /echo?a=\u0001" + OK + "\r\n"),
        new Refused("9112 3.2", 400, "GET /echo HTTP/1.1\r\n\r\n"),
        new Refused("9112 3.2", 400, "GET /echo HTTP/1.1\r\nHost:\r\n\r\n"),
        new Refused("9112 3.2", 400, get + "Host: localhost\r\n\r\n"),
        new Refused("9112 3.2", 400, "GET /echo HTTP/1.1\r\nHost: local host\r\n\r\n"),
        new Refused("9112 3.2", 400, "GET /echo HTTP/1.1\r\nHost: localhost:port\r\n\r\n"),
        new Refused("9112 3.2.2", 400, "GET http://localhost/echo HTTP/1.1\r\n\r\n"),
        new Refused("9112 3.2.3", 400, "CONNECT localhost:80" + OK + "\r\n"),
        new Refused("9112 3.2.4", 400, "GET *" + OK + "\r\n"),
        new Refused("9112 5", 400, get + "NoColon\r\n\r\n"),
        new Refused("9112 5", 400, get + "Bad Name: x\r\n\r\n"),
        new Refused("9112 5.1", 400, get + "A : x\r\n\r\n"),
        new Refused("9112 5.2", 400, get + "A: x\r\n folded\r\n\r\n"));
  }

  private static Stream<Refused> refusedBodies() {
    return Stream.of(
        new Refused(
            "9112 6.1",
            400,
            POST + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"),
        new Refused(
            "9112 6.1", 400, "POST /echo HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
        new Refused("9112 6.1", 400, POST + "Transfer-Encoding: chunked, chunked\r\n\r\n0\r\n\r\n"),
        new Refused("9112 6.1", 400, POST + "Transfer-Encoding:\r\n\r\n"),
        new Refused("9112 6.1", 501, POST + "Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n"),
        new Refused(
            "9112 6.1",
            501,
            POST + "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
        new Refused("9112 6.3", 400, POST + "Transfer-Encoding: identity\r\n\r\n"),
        new Refused("9112 6.3", 400, POST + "Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n"),
        new Refused("9112 6.3", 400, POST + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab"),
        new Refused("9112 6.3", 400, POST + "Content-Length: 1\r\nContent-Length: 1\r\n\r\na"),
        new Refused("9112 6.3", 400, POST + "Content-Length: 1, 1\r\n\r\na"),
        new Refused("9112 6.3", 400, POST + "Content-Length: -1\r\n\r\na"),
        new Refused("9112 6.3", 400, POST + "Content-Length: +1\r\n\r\na"),
        new Refused("9112 6.3", 400, POST + "Content-Length: 0x1\r\n\r\na"),
        new Refused("9112 6.3", 400, POST + "Content-Length: 1a\r\n\r\na"),
        new Refused("9112 6.3", 400, POST + "Content-Length: 99999999999999999999\r\n\r\na"),
        new Refused("9112 7.1", 400, CHUNKED + "x\r\na\r\n0\r\n\r\n"),
        new Refused("9112 7.1", 400, CHUNKED + "-1\r\na\r\n0\r\n\r\n"),
        new Refused("9112 7.1", 400, CHUNKED + "1 \r\na\r\n0\r\n\r\n"),
        new Refused("9112 7.1", 400, CHUNKED + "0x1\r\na\r\n0\r\n\r\n"),
        new Refused("9112 7.1", 400, CHUNKED + "ffffffffffff\r\na\r\n0\r\n\r\n"),
        new Refused("9112 7.1", 400, CHUNKED + "1\na\r\n0\r\n\r\n"),
        new Refused("9112 7.1", 400, CHUNKED + "\r\n"),
        new Refused("9112 7.1", 400, CHUNKED + "1\r\nab\r\n0\r\n\r\n"),
        new Refused("9112 7.1.1", 400, CHUNKED + "1;a\nb\r\na\r\n0\r\n\r\n"),
        new Refused("9112 7.1.1", 400, CHUNKED + "1;" + "x".repeat(5_000) + "\r\na\r\n0\r\n\r\n"),
        new Refused("9112 7.1.2", 400, CHUNKED + "0\r\n" + "A: b\r\n".repeat(10_000) + "\r\n"));
  }

  @ParameterizedTest
  @MethodSource({"refusedHeads", "refusedBodies"})
  void refuses(Refused row) throws IOException {
    int before = HANDLED.get();

    // A second request follows, which must not be answered.
    Exchange exchange =
        RawHttp.exchangeToTheEnd(server.port(), row.request + "GET /echo" + OK + "\r\n");

    Answer answer = exchange.only();
    assertThat(answer.status()).as(answer.body()).isEqualTo(row.status);
    assertThat(answer.header("Content-Type")).isEqualTo("application/problem+json");
    assertThat(answer.body()).contains("\"detail\":", "\"status\":" + row.status);
    assertThat(exchange.closed()).isTrue();
    assertThat(HANDLED).hasValue(before);
  }
}
