package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.server.RawHttp.Exchange;
import io.ottla.http.server.RawHttp.Response;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.LoadPause;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests HTTP edge cases with a raw socket client. */
class HttpEdgeCasesTest {
  private static final String VERSION_AND_HOST = "HTTP/1.1\r\nHost: localhost\r\n";
  private static final AtomicInteger HANDLED = new AtomicInteger();

  private static HttpServer server;

  @BeforeAll
  static void start() {
    RequestHandler echo =
        request -> {
          HANDLED.incrementAndGet();
          String body =
              new String(request.body(), 0, request.bodyLengthBytes(), StandardCharsets.UTF_8);
          return Reply.json(200, new JsonBuffer(64).string(body));
        };
    server =
        TestHttpServers.start(
            TestHttpConfigs.loopback(),
            new RouteTable(
                List.of(
                    Route.of("GET", "/echo", echo),
                    Route.of("GET", "/poll", echo).withSideEffects(),
                    Route.of("POST", "/echo", withMaxBodySize(echo)),
                    Route.of("POST", "/events", withMaxBodySize(echo)),
                    Route.of("GET", "/named/{name}", HttpEdgeCasesTest::echoName),
                    Route.of(
                        "GET",
                        "/broken",
                        request -> {
                          throw new IllegalStateException("secret io.ottla.Thing");
                        }))));
  }

  private static Map<MediaType, BodyHandler> withMaxBodySize(RequestHandler handler) {
    return Map.of(MediaType.JSON, new BodyHandler.Buffered(handler, BodyReader.MAX_BODY_BYTES));
  }

  private static Reply echoName(Request request) {
    return Reply.json(200, new JsonBuffer(64).string(request.pathParameter(0)));
  }

  @AfterAll
  static void stop() {
    server.stop();
  }

  @Test
  void missingTokenRouteNamesTheRequiredOption() throws IOException {
    assertThat(body("/token")).contains("route_not_found", "started with --token-file");
  }

  @ParameterizedTest
  @CsvSource({
    "GET,    /nope,            404, route_not_found",
    "GET,    /,                404, route_not_found",
    "GET,    /echo/,           404, route_not_found",
    "GET,    //echo,           404, route_not_found",
    "GET,    /ECHO,            404, route_not_found",
    "GET,    /named,           404, route_not_found",
    "GET,    /named/a/b,       404, route_not_found",
    "PUT,    /echo,            405, method_not_allowed",
    "TRACE,  /echo,            405, method_not_allowed",
    "BREW,   /echo,            405, method_not_allowed",
    "DELETE, /named/x,         405, method_not_allowed",
    "GET,    /named/%ff,       400, bad_request",
    "GET,    /echo?a=1&a=2,    400, invalid_request",
    "GET,    /echo?a=%ff,      400, invalid_request"
  })
  void unroutableRequestReturnsProblemDocument(String method, String path, int status, String code)
      throws IOException {
    Exchange exchange =
        RawHttp.exchange(server.port(), method + " " + path + " " + VERSION_AND_HOST + "\r\n");

    assertProblem(exchange.only(), status);
    assertThat(exchange.only().body()).contains("\"code\":\"" + code + "\"");
  }

  @Test
  void status405ListsAllowedMethods() throws IOException {
    Response response =
        RawHttp.exchange(server.port(), "PUT /echo " + VERSION_AND_HOST + "\r\n").only();
    Response head =
        RawHttp.exchange(server.port(), "HEAD /events " + VERSION_AND_HOST + "\r\n").only();

    assertThat(response.header("Allow")).isEqualTo("GET, HEAD, OPTIONS, POST");
    assertThat(response.body()).contains("\"allow\":[\"GET\",\"HEAD\",\"OPTIONS\",\"POST\"]");
    assertThat(head.status()).isEqualTo(405);
    assertThat(head.header("Allow")).isEqualTo("OPTIONS, POST");
    assertThat(head.body()).isEmpty();
  }

  @Test
  void keepsConnectionOpenAcrossPipelinedRequests() throws IOException {
    String fixedLength = "POST /echo " + VERSION_AND_HOST + "Content-Length: 2\r\n\r\nab";
    String chunked =
        "POST /echo "
            + VERSION_AND_HOST
            + "Transfer-Encoding: chunked\r\n\r\n1\r\nc\r\n2\r\nde\r\n0\r\n\r\n";

    try (RawHttp http = new RawHttp(server.port())) {
      Exchange exchange =
          http.send(fixedLength + chunked + "GET /nope " + VERSION_AND_HOST + "\r\n" + fixedLength)
              .readResponses(4);

      assertThat(exchange.responses())
          .extracting(Response::status)
          .containsExactly(200, 200, 404, 200);
      assertThat(exchange.responses()).extracting(Response::body).contains("\"ab\"", "\"cde\"");
      assertThat(exchange.closed()).isFalse();
    }
  }

  @Test
  void honorsConnectionClose() throws IOException {
    Exchange exchange =
        RawHttp.exchangeUntilClosed(
            server.port(), "GET /echo " + VERSION_AND_HOST + "Connection: close\r\n\r\n");

    assertThat(exchange.only().status()).isEqualTo(200);
    assertThat(exchange.closed()).isTrue();
  }

  @Test
  void readsABodyOnGet() throws IOException {
    Exchange exchange =
        RawHttp.exchange(
            server.port(), "GET /echo " + VERSION_AND_HOST + "Content-Length: 2\r\n\r\n{}");

    assertThat(exchange.only().body()).isEqualTo("\"{}\"");
  }

  @Test
  void supportsExpect100Continue() throws IOException {
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(
          "POST /echo " + VERSION_AND_HOST + "Content-Length: 2\r\nExpect: 100-continue\r\n\r\n");
      http.send("hi");

      assertThat(http.readUntilIdle().only().body()).isEqualTo("\"hi\"");
    }
  }

  @Test
  void rejectsOversizedBodyWithoutReadingIt() throws IOException {
    int tooLarge = BodyReader.MAX_BODY_BYTES + 1;
    Exchange exchange =
        RawHttp.exchangeUntilClosed(
            server.port(),
            "POST /events "
                + VERSION_AND_HOST
                + "Content-Length: "
                + tooLarge
                + "\r\nExpect: 100-continue\r\n\r\n");

    assertProblem(exchange.only(), 413);
    assertThat(exchange.only().body()).contains("\"may_be_appended\":false");
    assertThat(exchange.closed()).isTrue();
  }

  /**
   * Some clients, such as Python's, do not read the response until they have sent the entire body.
   */
  @Test
  void clientThatKeepsSendingOversizedBodyStillReceives413() throws IOException {
    try (RawHttp http = new RawHttp(server.port())) {
      http.send("POST /echo " + VERSION_AND_HOST + "Transfer-Encoding: chunked\r\n\r\n");
      String chunk = "10000\r\n" + "x".repeat(65536) + "\r\n";
      for (int i = 0; i < 640; i++) {
        http.send(chunk);
      }
      Exchange exchange = http.readUntilIdle();

      assertProblem(exchange.only(), 413);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Content-Length: 5\r\n\r\nabcd",
        "Transfer-Encoding: chunked\r\n\r\n5\r\nabcd",
        "Transfer-Encoding: chunked\r\n\r\n5\r\nabcde\r\n",
        "Transfer-Encoding: chunked\r\n\r\n5\r\nabcde\r\n0",
        "Transfer-Encoding: chunked\r\n\r\n"
      })
  void reportsTruncatedBody(String truncated) throws IOException {
    int handledBefore = HANDLED.get();
    try (RawHttp http = new RawHttp(server.port())) {
      http.send("POST /events " + VERSION_AND_HOST + truncated);
      http.shutdownOutput();
      Exchange exchange = http.readUntilClosed();

      assertProblem(exchange.only(), 400);
      assertThat(exchange.only().body()).contains("body_incomplete", "\"may_be_appended\":false");
      assertThat(exchange.closed()).isTrue();
      assertThat(HANDLED).hasValue(handledBefore);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "POST /events/x HTTP/1.1, localhost, 404",
    "POST /events HTTP/1.1, example.org, 403",
    "POST /events?a=%ff HTTP/1.1, localhost, 400",
    "POST /events HTTP/3.0, localhost, 505",
    "POST /%65vents HTTP/1.1, example.org, 403",
    "POST http://localhost/events/x HTTP/1.1, localhost, 404",
    "POST http://localhost/events?ë HTTP/1.1, localhost, 400",
    "POST /events HTTP/1.1, a b, 400"
  })
  void everyRejectedProduceReportsAppendedFalse(String line, String host, int status)
      throws IOException {
    Response response =
        RawHttp.exchange(server.port(), line + "\r\nHost: " + host + "\r\n\r\n").only();

    assertProblem(response, status);
    assertThat(response.body()).contains("\"may_be_appended\":false");
  }

  @Test
  void readsOversizedChunkIncrementally() throws IOException {
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(
          "POST /echo " + VERSION_AND_HOST + "Transfer-Encoding: chunked\r\n\r\n7fffffff\r\n");
      byte[] block = new byte[1 << 20];
      for (int i = 0; i <= 16; i++) {
        http.send(block);
      }
      Exchange exchange = http.readUntilIdle();

      assertProblem(exchange.only(), 413);
    }
  }

  @Test
  void decodesGzipUpToMaxBodySize() throws IOException {
    byte[] small = gzip("{}".repeat(5_000));
    byte[] bomb = gzip("x".repeat(BodyReader.MAX_BODY_BYTES + 1));
    byte[] maxSize = gzip("x".repeat(BodyReader.MAX_BODY_BYTES));

    assertThat(postGzip(small).body()).isEqualTo("\"" + "{}".repeat(5_000) + "\"");
    assertThat(postGzip(maxSize).status()).isEqualTo(200);
    assertProblem(postGzip(bomb), 413);
    assertThat(postGzip(Arrays.copyOf(small, small.length - 9)).body())
        .contains("body_incomplete", "\"may_be_appended\":false");
    await().until(() -> server.requestPool().reservedBytes() == 0);
  }

  private static byte[] gzip(String text) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
      gzip.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return out.toByteArray();
  }

  private static Response postGzip(byte[] body) throws IOException {
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(
          "POST /events "
              + VERSION_AND_HOST
              + "Content-Encoding: gzip\r\nContent-Length: "
              + body.length
              + "\r\n\r\n");
      return http.send(body).readUntilIdle().only();
    }
  }

  @Test
  void acceptsBodyOfMaxSize() throws IOException {
    String body = "x".repeat(BodyReader.MAX_BODY_BYTES);

    Response response =
        RawHttp.exchange(
                server.port(),
                "POST /echo "
                    + VERSION_AND_HOST
                    + "Content-Length: "
                    + body.length()
                    + "\r\n\r\n"
                    + body)
            .only();

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.body()).hasSize(body.length() + 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"?", "&"})
  void rejectsOversizedRequestLineAndHeaders(String filler) throws IOException {
    Response line =
        RawHttp.exchange(
                server.port(),
                "GET /echo?" + filler.repeat(40_000) + " " + VERSION_AND_HOST + "\r\n")
            .only();
    Response headers =
        RawHttp.exchange(
                server.port(),
                "GET /echo " + VERSION_AND_HOST + "A: " + filler.repeat(40_000) + "\r\n\r\n")
            .only();

    assertProblem(line, 414);
    assertProblem(headers, 431);
    assertThat(headers.body()).contains("headers_too_large");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "application/json                  | 200",
        "application/json; charset=utf-8   | 200",
        "Application/JSON;charset=\"UTF-8\"| 200",
        "application/x-www-form-urlencoded | 200",
        "application/vnd.api+json          | 200",
        "application/json; charset=latin1  | 415",
        "text/plain;charset=UTF-8          | 200",
        "text/csv                          | 415",
        "application/x-ndjson              | 415",
        "application/octet-stream          | 415",
        "multipart/form-data; boundary=x   | 415"
      })
  void parsesJsonUnderCommonContentTypesAndRejectsOthers(String type, int status)
      throws IOException {
    Response response =
        RawHttp.exchange(
                server.port(),
                "POST /events "
                    + VERSION_AND_HOST
                    + "Content-Type: "
                    + type
                    + "\r\nContent-Length: 2\r\n\r\n{}")
            .only();

    assertThat(response.status()).isEqualTo(status);
    if (status == 415) {
      assertProblem(response, 415);
      assertThat(response.body())
          .contains(
              "\"may_be_appended\":false",
              type.contains("latin1") ? "Unsupported charset" : "Content-Type must be",
              type.contains("latin1") ? "latin1" : type.replaceAll(";.*", ""));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "br            | 415 | unsupported_encoding",
        "compress      | 415 | unsupported_encoding",
        "gzip, gzip    | 415 | unsupported_encoding",
        "gzip, deflate | 415 | unsupported_encoding",
        "gzip          | 400 | invalid_gzip",
        "identity, gzip| 400 | invalid_gzip",
        "deflate       | 400 | body_incomplete",
        "zstd          | 400 | invalid_zstd",
        "IDENTITY      | 200 | {}"
      })
  void rejectsUnsupportedOrMismatchedContentEncoding(
      String encoding, int status, String expectedText) throws IOException {
    Response response =
        RawHttp.exchange(
                server.port(),
                "POST /events "
                    + VERSION_AND_HOST
                    + "Content-Encoding: "
                    + encoding
                    + "\r\nContent-Length: 2\r\n\r\n{}")
            .only();

    assertThat(response.status()).isEqualTo(status);
    assertThat(response.body()).contains(expectedText);
    if (status != 200) {
      assertProblem(response, status);
      assertThat(response.body()).contains("\"may_be_appended\":false");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"localhost", "LOCALHOST:99", "127.0.0.1:8080", "127.9.9.9", "[::1]", "[::1]:8080"})
  void acceptsLoopbackHostHeader(String host) throws IOException {
    assertThat(get("Host: " + host + "\r\n").status()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "example.org",
        "localhost.example.org",
        "localhost@example.org",
        "127.0.0.1.example.org:8080",
        "192.168.0.1",
        "[::2]:8080",
        "0.0.0.0"
      })
  void rejectsOtherHostHeaders(String host) throws IOException {
    Response response = get("Host: " + host + "\r\n");

    assertThat(response.status()).isIn(400, 403);
    assertProblem(response, response.status());
  }

  @Test
  void rejectsCrossOriginRequests() throws IOException {
    String host = "Host: localhost:8080\r\n";

    assertThat(get(host + "Origin: http://localhost:8080\r\n").status()).isEqualTo(200);
    assertProblem(get(host + "Origin: http://example.org\r\n"), 403);
    assertProblem(get(host + "Origin: http://localhost:3000\r\n"), 403);
    assertProblem(get(host + "Origin: https://localhost:8080\r\n"), 403);
    assertProblem(get(host + "Origin: null\r\n"), 403);
    assertProblem(get(host + "Sec-Fetch-Site: cross-site\r\n"), 403);
    assertThat(get(host + "Sec-Fetch-Site: none\r\n").status()).isEqualTo(200);
    assertThat(get(host + "Sec-Fetch-Site: same-site\r\n").status()).isEqualTo(200);
    Response withSideEffects =
        RawHttp.exchange(
                server.port(),
                "GET /poll HTTP/1.1\r\n" + host + "Sec-Fetch-Site: same-site\r\n\r\n")
            .only();
    assertProblem(withSideEffects, 403);
    assertThat(withSideEffects.body()).contains("Sec-Fetch-Site");
  }

  @Test
  void percentDecodesPathParameters() throws IOException {
    assertThat(body("/named/a%2Fb")).isEqualTo("\"a/b\"");
    assertThat(body("/named/%C3%BC+x")).isEqualTo("\"ü+x\"");
    assertThat(body("/named/..a%2F...%2F%2Fb.")).isEqualTo("\"..a/...//b.\"");
    assertThat(body("/named/100%25;a=%5C%2520")).isEqualTo("\"100%;a=\\\\%20\"");
  }

  /** A proxy selects its rule by the decoded and resolved path, but forwards the original. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "/named/..",
        "/named/.",
        "/named/%2e%2E",
        "/named/..%2F..%2Fingest%2Fx",
        "/named/a%2F..",
        "/named/a%2f.%2fb",
        "/named/a%2F%2E%2E%2Fb",
        "/named/../echo",
        "/../echo"
      })
  void rejectsPathWithDotSegment(String path) throws IOException {
    Response response =
        RawHttp.exchange(server.port(), "GET " + path + " " + VERSION_AND_HOST + "\r\n").only();

    assertProblem(response, 400);
  }

  @Test
  void internalErrorLeaksNoDetails() throws IOException {
    Response response =
        RawHttp.exchange(server.port(), "GET /broken " + VERSION_AND_HOST + "\r\n").only();

    assertProblem(response, 500);
    assertThat(response.body()).doesNotContain("secret", "Exception", "io.ottla");
  }

  @Test
  void discardsPartialRequestOfDisconnectedClient() throws IOException {
    String request = "POST /echo " + VERSION_AND_HOST + "Content-Length: 5\r\n\r\nabcd";
    int handledBefore = HANDLED.get();
    for (int length = 1; length <= request.length(); length++) {
      try (RawHttp http = new RawHttp(server.port())) {
        http.send(request.substring(0, length));
      }
    }

    assertThat(RawHttp.exchange(server.port(), request + "e").only().status()).isEqualTo(200);
    assertThat(HANDLED).hasValue(handledBefore + 1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /echo HTTP/1.1\r\nHost: local",
        "POST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nab",
        "POST /echo HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nab",
        "POST /events HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nab",
        "POST /nope HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nab"
      })
  void closesConnectionWhenIncompleteRequestTimesOut(String partialRequest) throws IOException {
    // A request without a route is answered before its body is read, so it must not time out first.
    LongSupplier nanoTime = partialRequest.contains("nope") ? () -> 0 : System::nanoTime;
    HttpServer shortTimeoutServer =
        TestHttpServers.start(
            TestHttpConfigs.loopback(),
            new RouteTable(
                List.of(
                    Route.of("POST", "/echo", request -> Reply.noContent()),
                    Route.of("POST", "/events", request -> Reply.noContent()))),
            SlowClientMonitor.start(
                new SlowClientMonitor.HttpTimeouts(
                    Duration.ofMillis(50), Duration.ofHours(1), Duration.ofHours(1), 1 << 20),
                nanoTime,
                Duration.ofMillis(10)));
    try {
      Exchange exchange = RawHttp.exchangeUntilClosed(shortTimeoutServer.port(), partialRequest);

      assertThat(exchange.closed()).isTrue();
      Response response = exchange.responses().getFirst();
      assertProblem(response, partialRequest.contains("nope") ? 404 : 408);
      assertThat(response.body().contains("\"may_be_appended\":false"))
          .isEqualTo(partialRequest.contains("/events"));
    } finally {
      shortTimeoutServer.stop();
    }
  }

  @Test
  void furtherTimeoutChecksDoNotCloseConnectionBeforeResponse() throws IOException {
    HttpServer eagerServer = startWithRequestTimeout(Duration.ZERO);
    try {
      for (int i = 0; i < 50; i++) {
        assertProblem(RawHttp.exchangeUntilClosed(eagerServer.port(), "GET / HT").only(), 408);
      }
    } finally {
      eagerServer.stop();
    }
  }

  @Test
  void furtherInputDoesNotCloseConnectionBeforeResponse() throws IOException {
    HttpServer eagerServer = startWithRequestTimeout(Duration.ofMillis(2));
    try {
      for (int i = 0; i < 50; i++) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), eagerServer.port())) {
          socket.setTcpNoDelay(true);
          socket.setSoTimeout(HangTimeout.MILLIS);
          Thread.startVirtualThread(() -> sendUnfinishedHeadSlowly(socket));

          assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 408");
        }
      }
    } finally {
      eagerServer.stop();
    }
  }

  private static void sendUnfinishedHeadSlowly(Socket socket) {
    try {
      socket.getOutputStream().write("GET / HTTP/1.1\r\nX: ".getBytes(StandardCharsets.UTF_8));
      for (int i = 0; i < 1000; i++) {
        socket.getOutputStream().write('a');
        LoadPause.pause(Duration.ofNanos(200_000));
      }
    } catch (IOException | InterruptedException _) {
      // One side has closed the connection.
    }
  }

  /** Starts a server without routes that checks the timeout very often. */
  private static HttpServer startWithRequestTimeout(Duration timeout) throws IOException {
    return TestHttpServers.start(
        TestHttpConfigs.loopback(),
        new RouteTable(List.of()),
        SlowClientMonitor.start(
            new SlowClientMonitor.HttpTimeouts(
                timeout, Duration.ofHours(1), Duration.ofHours(1), 1 << 20),
            System::nanoTime,
            /* checkInterval= */ Duration.ofNanos(100_000)));
  }

  @Test
  void stopCompletesInFlightRequests() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    AtomicInteger started = new AtomicInteger();
    HttpServer stoppingServer =
        TestHttpServers.start(
            TestHttpConfigs.of("localhost"),
            new RouteTable(
                List.of(
                    Route.of(
                        "GET",
                        "/slow",
                        request -> {
                          started.incrementAndGet();
                          release.await();
                          return Reply.json(200, new JsonBuffer(8).raw("1"));
                        }))));
    try (RawHttp slow = new RawHttp(stoppingServer.port());
        RawHttp idle = new RawHttp(stoppingServer.port())) {
      slow.send("GET /slow " + VERSION_AND_HOST + "\r\n");
      await().until(() -> started.get() == 1);
      Thread stopThread = Thread.ofVirtual().start(stoppingServer::stop);
      idle.send("GET /slow " + VERSION_AND_HOST + "\r\n");
      FutureTask<Exchange> late = new FutureTask<>(idle::readUntilIdle);
      Thread.ofVirtual().start(late);
      // The late request is either rejected, or arrived just before the stop and must also
      // complete.
      await().until(() -> late.isDone() || started.get() == 2);
      release.countDown();
      Exchange inFlight = slow.readUntilClosed();
      stopThread.join();

      assertThat(inFlight.only().status()).isEqualTo(200);
      assertThat(inFlight.closed()).isTrue();
      late.get().responses().forEach(response -> assertThat(response.status()).isIn(200, 503));
    }
  }

  private static Response get(String headers) throws IOException {
    return RawHttp.exchange(server.port(), "GET /echo HTTP/1.1\r\n" + headers + "\r\n").only();
  }

  private static String body(String path) throws IOException {
    Response response =
        RawHttp.exchange(server.port(), "GET " + path + " " + VERSION_AND_HOST + "\r\n").only();
    return new String(
        response.body().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
  }

  private static void assertProblem(Response response, int status) {
    assertThat(response.status()).as(response.head()).isEqualTo(status);
    assertThat(response.header("Content-Type"))
        .isEqualTo("application/problem+json; charset=utf-8");
    assertThat(response.body())
        .contains("\"type\":", "\"title\":", "\"detail\":", "\"code\":", "\"retriable\":")
        .contains("\"status\":" + status)
        .doesNotContain("Exception", "jetty");
  }
}
