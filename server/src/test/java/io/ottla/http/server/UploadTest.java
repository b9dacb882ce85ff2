package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.handler.upload.PostEventLines;
import io.ottla.http.routing.Deduplication;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.server.RawHttp.Exchange;
import io.ottla.http.server.RawHttp.Response;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProducerSequence;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests streaming NDJSON uploads with a raw socket client. */
class UploadTest {
  private static final String VALUES_PATH = "/events?topic=t&lines=value";
  private static final Duration HOUR = Duration.ofHours(1);

  private FakeProduceStream stream;
  private HttpServer server;

  @BeforeEach
  void start() {
    start(HOUR, HOUR, System::nanoTime);
  }

  private void start(Duration requestTimeout, Duration idleTimeout, LongSupplier nanoTime) {
    stream = new FakeProduceStream();
    Route route =
        Route.of(
                "POST",
                "/events",
                Map.of(
                    MediaType.NDJSON,
                    new BodyHandler.Streaming(
                        new PostEventLines((_, request) -> stream.open(request)))))
            .deduplicatesBy(
                Deduplication.ID, Deduplication.IDEMPOTENCY_KEY, Deduplication.PRODUCER_SEQUENCE);
    server =
        TestHttpServers.start(
            TestHttpConfigs.loopback(),
            new RouteTable(List.of(route, Route.of("POST", "/whole", _ -> Reply.noContent()))),
            SlowClientMonitor.start(
                new SlowClientMonitor.HttpTimeouts(requestTimeout, HOUR, idleTimeout, 1 << 20),
                nanoTime,
                Duration.ofMillis(50)));
  }

  @AfterEach
  void stop() {
    server.stop();
  }

  private static String requestHead(String path, String headers) {
    return "POST "
        + path
        + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\n"
        + headers
        + "\r\n";
  }

  private Response post(String path, String body) throws IOException {
    return post(path, "", body.getBytes(UTF_8)).only();
  }

  private Exchange post(String path, String headers, byte[] body) throws IOException {
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead(path, headers + "Content-Length: " + body.length + "\r\n"));
      return http.send(body).readUntilIdle();
    }
  }

  private static byte[] chunk(byte[] bytes, int from, int to) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes((Integer.toHexString(to - from) + "\r\n").getBytes(ISO_8859_1));
    out.write(bytes, from, to - from);
    out.writeBytes("\r\n".getBytes(ISO_8859_1));
    return out.toByteArray();
  }

  private static byte[] gzip(byte[] bytes) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
      gzip.write(bytes);
    }
    return out.toByteArray();
  }

  /** Returns the start of a gzip member that repeats a line, but compresses it only twice. */
  private static byte[] gzipWithoutEnd(byte[] line, int count) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(out, true)) {
      gzip.write(line);
      gzip.flush();
      int firstLineBytes = out.size();
      gzip.write(line);
      gzip.flush();
      byte[] repetition = Arrays.copyOfRange(out.toByteArray(), firstLineBytes, out.size());
      for (int i = 2; i < count; i++) {
        out.writeBytes(repetition);
      }
      return out.toByteArray();
    }
  }

  @Test
  void commitsEveryLineAndReportsOffsets() throws IOException {
    Response response =
        post(
            "/events?topic=t",
            """
            \ufeff{"key":"a","value":{"n":1}}\r

            \t\s
            {"value":2,"key":"b","headers":{"h":"x"}}
            \r
             {"key":"c","value":null}\s
            {"value":"é"}\
            """);

    assertThat(response.status()).isEqualTo(201);
    assertThat(response.body())
        .isEqualTo(
            "{\"topic\":\"t\",\"cluster\":\"c1\",\"committed\":true,\"count\":4,\"partitions\":{"
                + "\"0\":{\"first_offset\":0,\"last_offset\":2,\"count\":3},"
                + "\"2\":{\"first_offset\":0,\"last_offset\":0,\"count\":1}}}");
    assertThat(stream.values).containsExactly("{\"n\":1}", "2", "", "\"é\"");
    assertThat(stream.keys).containsExactly("a", "b", "c", "");
    assertThat(stream.lineNumbers).containsExactly(0L, 3L, 5L, 6L);
    assertThat(stream.finished).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", " \r\n\n", "\ufeff"})
  void bodyWithoutEventsReportsCountZero(String body) throws IOException {
    Response response = post(VALUES_PATH, body);

    assertThat(response.status()).isEqualTo(201);
    assertThat(response.body()).contains("\"count\":0,\"partitions\":{}");
  }

  @Test
  void extractsKeysFromValues() throws IOException {
    Response response = post(VALUES_PATH + "&key=/u/id&partition=1", "{\"u\":{\"id\":7}}\nnull\n");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.body()).contains("\"field\":\"key\"", "\"line\":2", "\"count\":1");
    assertThat(stream.keys).containsExactly("7");
  }

  @Test
  void passesQueryAndHeaderOptionsToService() throws IOException {
    post(
        "/events?topic=t&cluster=c&timeout_ms=77&sequence=5",
        "Producer-Id: 12\r\n",
        "{}\n".getBytes(UTF_8));

    assertThat(stream.request.cluster()).contains("c");
    assertThat(stream.request.timeout()).isEqualTo(Duration.ofMillis(77));
    assertThat(stream.request.producer()).contains(new ProducerSequence(12, 5));
  }

  @ParameterizedTest
  @CsvSource({"'', 10000", "&timeout_ms=1, 1", "&timeout_ms=60000, 60000"})
  void chunkTimeoutDefaultsToTenSecondsAndCanBeOverridden(String query, long timeoutMs)
      throws IOException {
    Response response = post("/events?topic=t" + query, "{}\n");

    assertThat(response.status()).isEqualTo(201);
    assertThat(stream.request.timeout()).isEqualTo(Duration.ofMillis(timeoutMs));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "topic       | /events",
        "topic       | /events?topic=t&topic=t",
        "lines       | /events?topic=t&lines=x",
        "key         | /events?topic=t&key=/a",
        "partition   | /events?topic=t&partition=1",
        "key         | /events?topic=t&lines=value&key=a",
        "partition   | /events?topic=t&lines=value&partition=x",
        "timeout_ms  | /events?topic=t&timeout_ms=0",
        "timeout_ms  | /events?topic=t&timeout_ms=60001",
        "sequence    | /events?topic=t&producer_id=1",
        "producer_id | /events?topic=t&sequence=1",
        "producer_id | /events?topic=t&producer_id=0&sequence=1",
        "results     | /events?topic=t&results=events",
        "x           | /events?topic=t&x=1"
      })
  void rejectsInvalidQueryBeforeReadingBody(String field, String path) throws IOException {
    Exchange exchange =
        RawHttp.exchange(
            server.port(), requestHead(path, "Content-Length: 9\r\nExpect: 100-continue\r\n"));

    assertThat(exchange.only().status()).isEqualTo(400);
    assertThat(exchange.only().body())
        .contains("\"field\":\"" + field + "\"", "\"may_be_appended\":false");
    assertThat(stream.request).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "Producer-Id: 1, sequence",
    "Producer-Sequence: 1, producer_id",
    "Producer-Id: x, Producer-Id",
    "Producer-Sequence: -1, Producer-Sequence",
  })
  void reportsInvalidProducerHeader(String header, String field) throws IOException {
    Response response = post("/events?topic=t", header + "\r\n", new byte[0]).only();

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.body()).contains("\"field\":\"" + field + "\"");
  }

  @Test
  void rejectsProducerIdSpecifiedTwice() throws IOException {
    Response queryAndHeader =
        post("/events?topic=t&producer_id=1&sequence=1", "Producer-Id: 1\r\n", new byte[0]).only();
    Response repeatedHeader =
        post("/events?topic=t&sequence=1", "Producer-Id: 1\r\nProducer-Id: 1\r\n", new byte[0])
            .only();

    assertThat(queryAndHeader.body()).contains("\"field\":\"producer_id\"");
    assertThat(repeatedHeader.body()).contains("\"field\":\"Producer-Id\"");
  }

  @Test
  void reportsUnknownTopicBeforeReadingBody() throws IOException {
    Exchange exchange =
        RawHttp.exchange(
            server.port(),
            requestHead("/events?topic=none", "Content-Length: 9\r\nExpect: 100-continue\r\n"));

    assertThat(exchange.only().status()).isEqualTo(404);
    assertThat(exchange.only().body()).contains("topic_not_found", "\"may_be_appended\":false");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"a\":}                               | invalid_request",
        "{} {}                                  | invalid_request",
        "{\"key\":\"too large\",\"value\":1}    | record_too_large",
        "{\"sequence\":1}                       | invalid_request",
        "[]                                     | invalid_request"
      })
  void invalidLineStopsUploadAfterCommittingPrecedingLines(String invalidLine, String code)
      throws IOException {
    Response response =
        post("/events?topic=t", "{\"value\":1}\n\n{\"value\":2}\n" + invalidLine + "\n{}\n");

    assertThat(response.status()).isBetween(400, 413);
    assertThat(response.body())
        .contains("\"code\":\"" + code, "\"line\":4", "\"count\":2", "\"may_be_appended\":true")
        .contains(
            "\"partitions\":{\"0\":{\"first_offset\":0,\"last_offset\":0,\"count\":1},\"2\":");
    assertThat(stream.values).containsExactly("1", "2");
  }

  @Test
  void splitsLinesRegardlessOfChunkBoundaries() throws IOException {
    byte[] body =
        "{\"key\":\"é\",\"value\":1}\r\n\n{\"value\":\"\\n\"}\n{\"key\":\"k\"}".getBytes(UTF_8);
    for (int first = 1; first < body.length - 1; first += 2) {
      for (int second = first + 1; second < body.length; second += 7) {
        stream = new FakeProduceStream();
        try (RawHttp http = new RawHttp(server.port())) {
          http.send(requestHead("/events?topic=t", "Transfer-Encoding: chunked\r\n"));
          http.send(chunk(body, 0, first));
          http.send(chunk(body, first, second));
          http.send(chunk(body, second, body.length));
          http.send(
              "0\r\n\r\nPOST /events HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
          Exchange exchange = http.readUntilClosed();

          // The second response shows that the server consumed exactly the first request's body.
          assertThat(exchange.responses()).extracting(Response::status).containsExactly(201, 400);
        }
        assertThat(stream.values).containsExactly("1", "\"\\n\"", "");
        assertThat(stream.lineNumbers).containsExactly(0L, 2L, 3L);
      }
    }
  }

  @Test
  @Tag("merge")
  void splitsRandomLinesOfAllSizes() throws IOException {
    Random random = new Random(7);
    List<String> values = new ArrayList<>();
    StringBuilder body = new StringBuilder();
    for (int i = 0; i < 3_000; i++) {
      int size = random.nextInt(200) == 0 ? random.nextInt(2_000_000) : random.nextInt(300);
      String value = "\"" + "x".repeat(size) + i + "\"";
      values.add(value);
      body.append(value).append(random.nextBoolean() ? "\n" : "\r\n");
    }
    byte[] bytes = body.toString().getBytes(UTF_8);

    Response plain = post(VALUES_PATH, "", bytes).only();
    List<String> plainValues = List.copyOf(stream.values);
    stream = new FakeProduceStream();
    Response gzipped = post(VALUES_PATH, "Content-Encoding: gzip\r\n", gzip(bytes)).only();

    assertThat(plain.status()).isEqualTo(201);
    assertThat(gzipped.status()).as(gzipped.body()).isEqualTo(201);
    assertThat(plainValues).isEqualTo(values);
    assertThat(List.copyOf(stream.values)).isEqualTo(values);
    await().until(() -> server.requestPool().reservedBytes() == 0);
  }

  @Test
  void commitsALineBeforeTheNextOneIsSent() throws IOException {
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead(VALUES_PATH, "Transfer-Encoding: chunked\r\n"));
      for (int i = 0; i < 5; i++) {
        http.send("2\r\n" + i + "\n\r\n");
        int expected = i + 1;
        await().until(() -> stream.count == expected);
      }
      http.send("0\r\n\r\n");

      assertThat(http.readUntilIdle().only().status()).isEqualTo(201);
    }
    assertThat(stream.chunkSizes).containsOnly(1);
  }

  @Test
  void uploadIsExemptFromRequestTimeout() throws IOException {
    server.stop();
    AtomicLong nanoTime = new AtomicLong();
    start(HOUR, HOUR.multipliedBy(2), nanoTime::get);
    try (RawHttp http = new RawHttp(server.port());
        RawHttp whole = new RawHttp(server.port())) {
      http.send(requestHead(VALUES_PATH, "Transfer-Encoding: chunked\r\n") + "2\r\n0\n\r\n");
      await().until(() -> stream.count == 1);
      whole.send("POST /whole HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n");
      await().until(() -> TestHttpServers.requestsInFlight(server) == 2);

      nanoTime.addAndGet(HOUR.toNanos() + 1);
      Exchange slow = whole.readUntilClosed();
      http.send("2\r\n1\n\r\n0\r\n\r\n");

      assertThat(slow.only().status()).isEqualTo(408);
      assertThat(http.readUntilIdle().only().status()).isEqualTo(201);
    }
  }

  @Test
  void rejectedUploadEndsIfClientSendsNothingMore() throws IOException {
    server.stop();
    // The request timeout also limits how long the rest of a body is discarded.
    start(Duration.ofMillis(50), HOUR, () -> 0);
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead("/events?topic=none", "Content-Length: 9\r\n") + "1\n");

      assertThat(http.readUntilIdle().only().status()).isEqualTo(404);
      await().until(() -> TestHttpServers.requestsInFlight(server) == 0);
    }
  }

  @Test
  void accumulatesNextChunkDuringCommit() throws IOException {
    stream.appendPermits.drainPermits();
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead(VALUES_PATH, "Transfer-Encoding: chunked\r\n"));
      http.send("2\r\n0\n\r\n");
      await().until(() -> stream.appendPermits.hasQueuedThreads());
      for (int i = 1; i < 10; i++) {
        http.send("2\r\n" + i + "\n\r\n");
      }
      http.send("0\r\n\r\n");
      stream.appendPermits.release();
      await().until(() -> stream.count == 1 && stream.appendPermits.hasQueuedThreads());
      stream.appendPermits.release(20);

      assertThat(http.readUntilIdle().only().status()).isEqualTo(201);
    }
    assertThat(stream.values).hasSize(10);
    assertThat(stream.chunkSizes.getFirst()).isEqualTo(1);
  }

  @Test
  void truncatedBodyIsCommittedUpToLastCompleteLine() throws IOException {
    for (String framing :
        new String[] {
          "Content-Length: 100\r\n\r\n1\n2\n3",
          "Transfer-Encoding: chunked\r\n\r\n5\r\n1\n2\n3\r\n",
          "Transfer-Encoding: chunked\r\n\r\n9\r\n1\n2\n3"
        }) {
      stream = new FakeProduceStream();
      try (RawHttp http = new RawHttp(server.port())) {
        http.send(requestHead(VALUES_PATH, framing).replaceFirst("\r\n$", ""));
        http.shutdownOutput();
        Exchange exchange = http.readUntilClosed();

        assertThat(exchange.only().status()).isEqualTo(400);
        assertThat(exchange.only().body())
            .contains("body_incomplete", "\"count\":2", "\"may_be_appended\":true");
        assertThat(exchange.closed()).isTrue();
      }
      assertThat(stream.values).containsExactly("1", "2");
      assertThat(stream.finished).isFalse();
    }
  }

  @Test
  void truncatedOrCorruptGzipCommitsLinesDecodedSoFar() throws IOException {
    byte[] gzipped = gzip("1\n2\n3\n".getBytes(UTF_8));
    byte[] corruptBytes = gzipped.clone();
    corruptBytes[gzipped.length - 5] ^= 1; // last byte of the trailer's CRC-32
    String gzip = "Content-Encoding: gzip\r\n";

    Response notGzip = post(VALUES_PATH, gzip, "1\n2\n".getBytes(UTF_8)).only();
    Response truncated = post(VALUES_PATH, gzip, Arrays.copyOf(gzipped, gzipped.length - 3)).only();
    Response corrupt = post(VALUES_PATH, gzip, corruptBytes).only();

    assertThat(truncated.body()).contains("body_incomplete", "\"count\":3", "\"status\":400");
    assertThat(corrupt.body()).contains("invalid_gzip", "\"count\":6", "\"status\":400");
    assertThat(notGzip.body()).contains("invalid_gzip", "\"may_be_appended\":false");
  }

  @Test
  void acceptsConcatenatedGzipMembers() throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    body.writeBytes(gzip("1\n2".getBytes(UTF_8)));
    body.writeBytes(gzip(new byte[0]));
    body.writeBytes(gzip("0\n3\n".getBytes(UTF_8)));

    Response response =
        post(VALUES_PATH, "Content-Encoding: x-gzip\r\n", body.toByteArray()).only();

    assertThat(response.status()).isEqualTo(201);
    assertThat(stream.values).containsExactly("1", "20", "3");
  }

  @Test
  void detectsGzipBombDuringDecompression() throws IOException {
    stream.retainEvents = false;
    byte[] bomb = gzipWithoutEnd(("\"" + "x".repeat(1 << 20) + "\"\n").getBytes(UTF_8), 300);

    Response response = post(VALUES_PATH, "Content-Encoding: gzip\r\n", bomb).only();

    assertThat(response.status()).isEqualTo(413);
    assertThat(response.body())
        .contains("body_too_large", "\"may_be_appended\":true", "\"count\":");
    assertThat(stream.count).isBetween(60L, 200L);
  }

  @Test
  @Tag("merge")
  void longUploadUsesBoundedMemory() throws IOException {
    stream.retainEvents = false;
    byte[] lines = ("\"" + "x".repeat(1000) + "\"\n").repeat(1000).getBytes(UTF_8);
    long maxBytes = 0;
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead(VALUES_PATH, "Transfer-Encoding: chunked\r\n"));
      for (int i = 0; i < 128; i++) {
        http.send(chunk(lines, 0, lines.length));
        maxBytes = Math.max(maxBytes, server.requestPool().reservedBytes());
      }
      http.send("0\r\n\r\n");

      assertThat(http.readUntilIdle().only().status()).isEqualTo(201);
    }
    assertThat(stream.count).isEqualTo(128_000);
    assertThat(maxBytes).isLessThan(8 << 20);
  }

  @Test
  void lineIsLimitedToEightMebibytes() throws IOException {
    stream.retainEvents = false;
    String maxLine = "\"" + "x".repeat(8 * 1024 * 1024 - 2) + "\"";

    Response atLimit = post(VALUES_PATH, "1\n" + maxLine + "\r\n2\n");
    long committedCount = stream.count;
    Response tooLong = post(VALUES_PATH, "1\n" + maxLine.replaceFirst("x", "xx") + "\n2\n");

    assertThat(atLimit.status()).as(atLimit.body()).isEqualTo(201);
    assertThat(committedCount).isEqualTo(3);
    assertThat(tooLong.status()).isEqualTo(413);
    assertThat(tooLong.body())
        .contains("record_too_large", "\"line\":2", "\"may_be_appended\":true");
    await().until(() -> server.requestPool().reservedBytes() == 0);
  }

  @Test
  void returnsErrorWhileClientKeepsSending() throws IOException {
    stream.retainEvents = false;
    stream.failAfterEvents = 0;
    stream.error = ServiceError.of(ErrorCode.NOT_COMMITTED, "injected error").possiblyAppended();
    byte[] lines = "12345\n".repeat(20_000).getBytes(UTF_8);
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead(VALUES_PATH, "Transfer-Encoding: chunked\r\n"));
      for (int i = 0; i < 100; i++) {
        http.send(chunk(lines, 0, lines.length));
      }
      http.send("0\r\n\r\n");
      Exchange exchange = http.readUntilClosed();

      assertThat(exchange.only().status()).isEqualTo(503);
      assertThat(exchange.only().header("Retry-After")).isEqualTo("1");
      assertThat(exchange.only().body())
          .contains("not_committed", "\"may_be_appended\":true", "\"count\":0,\"partitions\":{}");
      assertThat(exchange.closed()).isTrue();
    }
    await().until(() -> TestHttpServers.requestsInFlight(server) == 0);
    assertThat(server.requestPool().reservedBytes()).isZero();
  }

  @Test
  void idleUploadTimesOutWith408() throws IOException {
    server.stop();
    AtomicLong nanoTime = new AtomicLong();
    start(HOUR, HOUR, nanoTime::get);
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead(VALUES_PATH, "Transfer-Encoding: chunked\r\n") + "4\r\n1\n2\n\r\n");
      await().until(() -> stream.count == 2);
      nanoTime.addAndGet(HOUR.toNanos() + 1);
      Exchange exchange = http.readUntilIdle();

      assertThat(exchange.only().status()).isEqualTo(408);
      assertThat(exchange.only().body())
          .contains("request_timeout", "\"count\":2", "\"may_be_appended\":true");
    }
    await().until(() -> TestHttpServers.requestsInFlight(server) == 0);
  }

  @Test
  void stoppingServerReportsCommittedCount() throws IOException, InterruptedException {
    Thread stopThread = Thread.ofVirtual().unstarted(server::stop);
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead(VALUES_PATH, "Transfer-Encoding: chunked\r\n") + "4\r\n1\n2\n\r\n");
      await().until(() -> stream.count == 2);
      stopThread.start();
      Exchange exchange = http.readUntilIdle();

      assertThat(exchange.only().status()).isEqualTo(503);
      assertThat(exchange.only().body())
          .contains("not_ready", "\"count\":2", "\"may_be_appended\":true");
    }
    stopThread.join();
  }

  @Test
  void stoppingServerDoesNotWaitForAllPartsOfAChunk() throws IOException, InterruptedException {
    stream.encodedValue = ByteBuffer.allocate(3 << 20);
    stream.appendPermits.drainPermits();
    Thread stopThread = Thread.ofPlatform().unstarted(server::stop);
    try (RawHttp http = new RawHttp(server.port())) {
      http.send(requestHead(VALUES_PATH, "Content-Length: 200\r\n") + "1\n".repeat(100));
      await().until(stream.appendPermits::hasQueuedThreads);
      stopThread.start();
      await().until(() -> stopThread.getState() == Thread.State.TIMED_WAITING);
      stream.appendPermits.release(100);

      assertThat(http.readUntilIdle().only().body()).contains("not_ready");
      assertThat(stream.count).isBetween(1L, 2L);
    }
    stopThread.join();
  }

  @Test
  @Tag("merge")
  void stalledUploadsUseBoundedMemoryAndDoNotBlockOthers() throws IOException {
    List<RawHttp> stalled = new ArrayList<>();
    byte[] partialLine = ("\"" + "x".repeat(1 << 20)).getBytes(UTF_8);
    try {
      for (int i = 0; i < 120; i++) {
        RawHttp http = new RawHttp(server.port());
        stalled.add(http);
        http.send(requestHead(VALUES_PATH, "Content-Length: 9000000\r\n"));
        http.send(partialLine);
      }
      await().until(() -> server.requestPool().reservedBytes() > 48 << 20);

      await().until(() -> findClientWithResponse(stalled).isPresent());
      Response rejected =
          findClientWithResponse(stalled).orElseThrow().readUntilIdle().responses().getFirst();
      assertThat(post(VALUES_PATH, "1\n2\n").status()).isEqualTo(201);
      assertThat(server.requestPool().reservedBytes()).isLessThanOrEqualTo(96 << 20);
      assertThat(rejected.status()).isEqualTo(503);
      assertThat(rejected.header("Retry-After")).isEqualTo("1");
      assertThat(rejected.body()).contains("overloaded", "\"count\":", "\"may_be_appended\":false");
    } finally {
      for (RawHttp http : stalled) {
        http.close();
      }
    }
    await().until(() -> server.requestPool().reservedBytes() == 0);
  }

  /**
   * Returns any client that has received a response. Which one is rejected does not follow from the
   * connection order.
   */
  private static Optional<RawHttp> findClientWithResponse(List<RawHttp> clients)
      throws IOException {
    for (RawHttp http : clients) {
      if (http.hasUnreadBytes()) {
        return Optional.of(http);
      }
    }
    return Optional.empty();
  }
}
