package io.ottla.http.server;

import static io.ottla.http.server.RawHttp2.CONTINUATION;
import static io.ottla.http.server.RawHttp2.DATA;
import static io.ottla.http.server.RawHttp2.END_HEADERS;
import static io.ottla.http.server.RawHttp2.ENHANCE_YOUR_CALM;
import static io.ottla.http.server.RawHttp2.GOAWAY;
import static io.ottla.http.server.RawHttp2.RST_STREAM;
import static io.ottla.http.server.RawHttp2.cancel;
import static io.ottla.http.server.RawHttp2.frame;
import static io.ottla.http.server.RawHttp2.get;
import static io.ottla.http.server.RawHttp2.request;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authorization.Action;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests HTTP/2 and its limits, and the negotiation of the protocol. */
class Http2Test {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final MemoryBudget MEMORY = MemoryBudget.ofHeap(128 << 20);

  private static TlsIdentity identity;
  private static SSLContext context;

  private final AtomicLong nanoTime = new AtomicLong();
  private final CountDownLatch testEnded = new CountDownLatch(1);
  private HttpServer server;

  /** Writes a number of bytes, and then blocks until it is ended. */
  private static final class IdleStream implements StreamBody {
    private final CountDownLatch ended = new CountDownLatch(1);
    private final int lengthBytes;

    IdleStream(int lengthBytes) {
      this.lengthBytes = lengthBytes;
    }

    @Override
    public void writeTo(StreamOutput out) throws IOException, InterruptedException {
      out.write(new byte[lengthBytes], 0, lengthBytes);
      out.flush();
      ended.await();
    }

    @Override
    public void end() {
      ended.countDown();
    }

    @Override
    public void close() {}
  }

  @BeforeAll
  static void loadCertificates(@TempDir Path directory) throws Exception {
    CertificateAuthority authority = TestCertificates.copyTo(directory);
    identity =
        TlsIdentity.start(
            new TlsFiles(
                directory.resolve("server.pem"),
                directory.resolve("server-key.pem"),
                Optional.empty(),
                Optional.empty()),
            ReloadListener.NONE);
    context = RawHttp2.trusting(authority);
  }

  @AfterAll
  static void closeIdentity() {
    identity.close();
  }

  private void start(AddressLimit connections) {
    start(connections, 1_000, AuthenticatorChain.OPEN);
  }

  private void start(
      AddressLimit connections, int maxConnections, AuthenticatorChain authenticators) {
    server =
        TestHttpServers.start(
            new HttpServer.Config(
                "127.0.0.1",
                0,
                maxConnections,
                MEMORY,
                () -> {},
                new HttpServer.ClientLimits(
                    1_000, connections, AddressLimit.NONE, 1 << 20, HOUR, HOUR, HOUR),
                new HttpServer.Security(
                    authenticators,
                    Optional.empty(),
                    Optional.of(identity),
                    new AllowedOrigins("127.0.0.1", true, Set.of(), Set.of()),
                    new AuditLog())),
            routes(),
            SlowClientMonitor.start(
                new SlowClientMonitor.HttpTimeouts(HOUR, HOUR, HOUR, MEMORY.responseBytes()),
                nanoTime::get,
                Duration.ofMillis(200)));
  }

  private RouteTable routes() {
    BodyHandler neverReads =
        new BodyHandler.Streaming((_, _) -> {
          testEnded.await();
          return Reply.noContent();
        });
    return new RouteTable(
        List.of(
            Route.of("GET", "/one", _ -> Reply.text("one")),
            Route.of(
                "POST",
                "/events",
                request -> Reply.json(200, new JsonBuffer(16).number(request.bodyLengthBytes()))),
            Route.of("POST", "/paused", Map.of(MediaType.JSON, neverReads)),
            Route.of("GET", "/public", _ -> Reply.lineStream(new IdleStream(1), Map.of()))
                .allowAnonymous(),
            Route.of("GET", "/owned", _ -> Reply.lineStream(new IdleStream(1), Map.of()))
                .requires(Action.PRODUCE),
            Route.of(
                "GET",
                "/virtual",
                _ ->
                    Thread.currentThread().isVirtual()
                        ? Reply.noContent()
                        : Reply.text("platform")),
            Route.of("GET", "/stream", _ -> Reply.lineStream(new IdleStream(1), Map.of())),
            Route.of("GET", "/large", _ -> Reply.lineStream(new IdleStream(200_000), Map.of()))));
  }

  private RawHttp2 connect() throws IOException {
    start(AddressLimit.NONE);
    return new RawHttp2(context, server.port());
  }

  @AfterEach
  void stop() {
    testEnded.countDown();
    server.stop();
  }

  @Test
  void servesBodiesAndErrors() throws Exception {
    start(AddressLimit.NONE);
    try (HttpClient client = HttpClient.newBuilder().sslContext(context).build()) {
      HttpResponse<String> large = post(client, 900_000);
      HttpResponse<String> tooLarge = post(client, 2_000_000);

      assertThat(large.version()).isEqualTo(HttpClient.Version.HTTP_2);
      assertThat(large.body()).isEqualTo("900000\n");
      assertThat(post(client, 0).body()).isEqualTo("0\n");
      assertThat(tooLarge.statusCode()).isEqualTo(413);
      assertThat(tooLarge.body()).contains("body_too_large", "\"may_be_appended\":false");
      await().until(() -> server.requestPool().reservedBytes() == 0);
    }
  }

  private HttpResponse<String> post(HttpClient client, int lengthBytes) throws Exception {
    return client.send(
        HttpRequest.newBuilder(URI.create("https://localhost:" + server.port() + "/events"))
            .POST(BodyPublishers.ofByteArray(new byte[lengthBytes]))
            .build(),
        BodyHandlers.ofString());
  }

  @Test
  void unreadBodyIsDeclinedWithoutAnError() throws IOException {
    byte[] headers =
        RawHttp2.headerBlock(
            ":method", "POST", ":scheme", "https", ":path", "/nope", "expect", "100-continue");
    try (RawHttp2 http = connect()) {
      http.send(frame(RawHttp2.HEADERS, END_HEADERS, 1, headers));

      assertThat(http.read(DATA, 1).text()).contains("route_not_found");
      assertThat(http.read(RST_STREAM, 1).errorCode()).isZero();
    }
  }

  @Test
  void negotiatesHttp10() throws IOException {
    start(AddressLimit.NONE);
    var socket = (SSLSocket) context.getSocketFactory().createSocket("localhost", server.port());
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"http/1.0"});
    socket.setSSLParameters(parameters);

    try (RawHttp http = new RawHttp(socket)) {
      assertThat(http.send("GET /one HTTP/1.0\r\n\r\n").readUntilClosed().only().body())
          .isEqualTo("one");
    }
  }

  @Test
  void requestsThatFollowTheirHandshakeDoNotOccupyJettysFewThreads() throws IOException {
    start(AddressLimit.NONE);
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 1; i <= 30; i++) {
        sockets.add(context.getSocketFactory().createSocket("localhost", server.port()));
        sockets.getLast().setTcpNoDelay(true);
        sockets.getLast().setSoTimeout(HangTimeout.MILLIS);
        var _ =
            new RawHttp(sockets.getLast()).send("GET /virtual HTTP/1.1\r\nHost: localhost\r\n\r\n");
        assertThat(sockets.getLast().getInputStream().readNBytes(12))
            .asString(US_ASCII)
            .isEqualTo("HTTP/1.1 204");
      }
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void resetEndsOnlyItsStreamAndCloseEndsAll() throws IOException {
    try (RawHttp2 http = connect()) {
      http.send(get(1, "/stream"));
      http.read(DATA, 1);
      http.send(get(3, "/stream"));
      http.read(DATA, 3);

      http.send(cancel(1));

      await().until(() -> TestHttpServers.requestsInFlight(server) == 1);
    }
    await().until(() -> TestHttpServers.requestsInFlight(server) == 0);
  }

  @Test
  void refusesStreamsBeyondTheLimit() throws IOException {
    try (RawHttp2 http = connect()) {
      for (int i = 0; i <= Http2Connections.MAX_STREAMS; i++) {
        http.send(get(2 * i + 1, "/stream"));
      }

      assertThat(http.read(RST_STREAM, 2 * Http2Connections.MAX_STREAMS + 1).errorCode())
          .isEqualTo(RawHttp2.REFUSED_STREAM);
    }
  }

  @Test
  void concurrentRequestsCountAgainstTheConnectionsOfTheirAddress() throws IOException {
    start(AddressLimit.of(2, List.of()));
    try (RawHttp2 http = new RawHttp2(context, server.port())) {
      http.send(get(1, "/stream"));
      http.read(DATA, 1);
      http.send(get(3, "/stream"));
      http.read(DATA, 3);

      http.send(get(5, "/one"));

      assertThat(http.read(DATA, 5).text()).contains("too_many_connections");
    }
  }

  @Test
  void anonymousRequestsNeitherBlockThoseOfAnOwnerNorKeepTheirPlaces() throws IOException {
    var authenticators =
        AuthenticatorChain.of(List.of(new OwnerSharingTest.AnyToken()), Optional.empty());
    start(AddressLimit.NONE, 40, authenticators);
    try (RawHttp2 hostile = new RawHttp2(context, server.port());
        RawHttp2 other = new RawHttp2(context, server.port())) {
      for (int stream = 1; stream < 23; stream += 2) {
        hostile.send(get(stream, "/public"));
        assertThat(hostile.read(DATA, stream).text()).hasSize(1);
      }
      hostile.send(get(23, "/public"));
      assertThat(hostile.read(DATA, 23).text()).contains("too_many_connections");
      other.send(get(1, "/public"));
      other.read(DATA, 1);

      other.send(getAsOwner(3));
      assertThat(other.read(DATA, 3).text()).hasSize(1);

      nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());
      other.send(get(5, "/public"));
      assertThat(other.read(DATA, 5).text()).hasSize(1);
    }
  }

  @Test
  void evictionOfAnAnonymousRequestResetsOnlyItsStream() throws IOException {
    var authenticators =
        AuthenticatorChain.of(List.of(new OwnerSharingTest.AnyToken()), Optional.empty());
    start(AddressLimit.NONE, 16, authenticators);
    try (RawHttp2 proxy = new RawHttp2(context, server.port());
        RawHttp2 hostile = new RawHttp2(context, server.port())) {
      proxy.send(getAsOwner(1));
      proxy.read(DATA, 1);
      proxy.send(get(3, "/public"));
      proxy.read(DATA, 3);
      nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());

      for (int stream = 1; stream < 9; stream += 2) {
        hostile.send(get(stream, "/public"));
        assertThat(hostile.read(DATA, stream).text()).hasSize(1);
      }

      assertThat(proxy.read(RST_STREAM, 3).errorCode()).isNotZero();
      proxy.send(getAsOwner(5));
      assertThat(proxy.read(DATA, 5).text()).hasSize(1);
    }
  }

  @Test
  void requestOfAnOwnerKeepsAConnectionThatBeganAnonymously() throws IOException {
    var authenticators =
        AuthenticatorChain.of(List.of(new OwnerSharingTest.AnyToken()), Optional.empty());
    start(AddressLimit.NONE, 16, authenticators);
    List<AttackSocket> silent = new ArrayList<>();
    try (RawHttp2 proxy = new RawHttp2(context, server.port())) {
      proxy.send(get(1, "/public"));
      proxy.read(DATA, 1);
      proxy.send(getAsOwner(3));
      proxy.read(DATA, 3);
      int before = TestHttpServers.connections(server);
      while (silent.size() < 13) {
        silent.add(new AttackSocket(server.port()));
      }
      await().until(() -> TestHttpServers.connections(server) == before + silent.size());

      nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());
      await().until(() -> TestHttpServers.connections(server) < silent.size());

      proxy.send(getAsOwner(5));
      assertThat(proxy.read(DATA, 5).text()).hasSize(1);
    } finally {
      for (AttackSocket socket : silent) {
        socket.close();
      }
    }
  }

  @Test
  void ownerConnectsWhileAnonymousRequestsAndConnectionsFillTheLimit() throws IOException {
    var authenticators =
        AuthenticatorChain.of(List.of(new OwnerSharingTest.AnyToken()), Optional.empty());
    start(AddressLimit.NONE, 16, authenticators);
    List<AttackSocket> silent = new ArrayList<>();
    try (RawHttp2 hostile = connectAfter(silent, 11)) {
      for (int stream = 1; stream < 11; stream += 2) {
        hostile.send(get(stream, "/public"));
        assertThat(hostile.read(DATA, stream).text()).hasSize(1);
      }

      try (RawHttp2 owner = new RawHttp2(context, server.port())) {
        for (int stream = 1; stream < 7; stream += 2) {
          owner.send(getAsOwner(stream));
          assertThat(owner.read(DATA, stream).text()).hasSize(1);
        }
      }
    } finally {
      for (AttackSocket socket : silent) {
        socket.close();
      }
    }
  }

  @Test
  void unreadRejectionsAreLimited() throws IOException {
    start(AddressLimit.of(1, List.of()));
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    byte[] emptyWindow = {0, 4, 0, 0, 0, 0};
    frames.writeBytes(frame(RawHttp2.SETTINGS, 0, 0, emptyWindow));
    for (int i = 0; i < 100; i++) {
      frames.writeBytes(get(2 * i + 1, "/stream"));
    }
    try (RawHttp2 http = new RawHttp2(context, server.port())) {
      http.send(frames.toByteArray());

      // Only a stream that is aborted can end while its window is empty.
      assertThat(http.read(frame -> frame.type() == RST_STREAM).errorCode())
          .isNotEqualTo(RawHttp2.REFUSED_STREAM);
    }
  }

  /** Opens connections that send nothing, and then one for HTTP/2. */
  private RawHttp2 connectAfter(List<AttackSocket> silent, int count) throws IOException {
    while (silent.size() < count) {
      silent.add(new AttackSocket(server.port()));
    }
    await().until(() -> TestHttpServers.connections(server) == count);
    return new RawHttp2(context, server.port());
  }

  private static byte[] getAsOwner(int stream) {
    byte[] headers =
        RawHttp2.headerBlock(
            ":method", "GET", ":scheme", "https", ":path", "/owned", "authorization", "Bearer a");
    return frame(RawHttp2.HEADERS, END_HEADERS | RawHttp2.END_STREAM, stream, headers);
  }

  @Test
  void disconnectsClientThatResetsStreamsRapidly() throws IOException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    for (int i = 0; i < 4 * Http2Connections.MAX_CONTROL_FRAMES_PER_SECOND; i++) {
      frames.writeBytes(get(2 * i + 1, "/stream"));
      frames.writeBytes(cancel(2 * i + 1));
    }
    try (RawHttp2 http = connect()) {
      http.send(frames.toByteArray());

      // The server closes with unread input, so its GOAWAY can be lost (RFC 9113, 5.4.1).
      assertThat(http.readUntilClosed())
          .filteredOn(frame -> frame.type() == GOAWAY)
          .allMatch(frame -> frame.errorCode() == ENHANCE_YOUR_CALM);
    }
    await().until(() -> TestHttpServers.requestsInFlight(server) == 0);
  }

  @Test
  void disconnectsClientWhoseHeadersNeverEnd() throws IOException {
    try (RawHttp2 http = connect()) {
      http.send(request(1, "GET", "/one", 0));
      for (int i = 0; i < 3; i++) {
        http.send(frame(CONTINUATION, 0, 1, new byte[RequestAdapter.MAX_HEAD_BYTES / 3 + 1]));
      }

      assertThat(http.read(GOAWAY, 0).errorCode()).isNotZero();
    }
  }

  @Test
  void resetsStreamWhoseUnreadFramesExhaustTheMemory() throws IOException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    for (int i = 0; i < 50_000; i++) {
      frames.writeBytes(frame(DATA, 0, 1, new byte[1]));
    }
    try (RawHttp2 http = connect()) {
      http.send(request(1, "POST", "/paused", END_HEADERS));
      await().until(() -> TestHttpServers.requestsInFlight(server) == 1);

      http.send(frames.toByteArray());

      assertThat(http.read(RST_STREAM, 1).errorCode()).isEqualTo(ENHANCE_YOUR_CALM);
    }
    await().until(() -> server.requestPool().reservedBytes() == 0);
  }

  @Test
  void disconnectsClientThatKeepsSendingFramesWhileAWriteIsBlocked() throws IOException {
    try (RawHttp2 http = connect()) {
      http.send(RawHttp2.windowUpdate(0, 1 << 30));
      for (int stream = 1; stream < 20; stream += 2) {
        http.send(get(stream, "/large"));
        http.send(RawHttp2.windowUpdate(stream, 1 << 30));
      }

      // Each of these stays in the heap until the server can write again.
      Thread.startVirtualThread(() -> {
        boolean isOpen = true;
        while (isOpen) {
          isOpen = http.send(windowUpdates(1_000));
        }
      });

      // If Jetty runs out of input during a blocked write, it reads no more until that write ends.
      // So the client reads slowly, which ends each write and lets the next one block.
      await().until(() -> isClosedAfterOneFrame(http));
    }
  }

  private static boolean isClosedAfterOneFrame(RawHttp2 http) throws IOException {
    try {
      assertThat(http.read(_ -> true).type()).isNotEqualTo(GOAWAY);
      return false;
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      return true;
    }
  }

  @Test
  void clientThatReadsMaySendAnyNumberOfWindowUpdates() throws IOException {
    try (RawHttp2 http = connect()) {
      http.send(windowUpdates(5_000));
      http.send(get(1, "/one"));

      assertThat(http.read(DATA, 1).text()).isEqualTo("one");
    }
  }

  private static byte[] windowUpdates(int count) {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    for (int i = 0; i < count; i++) {
      frames.writeBytes(RawHttp2.windowUpdate(0, 1));
    }
    return frames.toByteArray();
  }

  @Test
  void stalledSenderGets408() throws IOException {
    try (RawHttp2 http = connect()) {
      http.send(request(1, "POST", "/events", END_HEADERS));

      await().until(() -> TestHttpServers.requestsInFlight(server) == 1);
      advanceUntilIdle();

      assertThat(http.read(DATA, 1).text())
          .contains("request_timeout", "\"may_be_appended\":false");
    }
  }

  @Test
  void stalledReaderIsDisconnected() throws IOException {
    try (RawHttp2 http = connect()) {
      http.send(get(1, "/large"));
      http.read(DATA, 1);

      advanceUntilIdle();
    }
  }

  /** The timeouts start at an unknown time, so the clock keeps moving. */
  private void advanceUntilIdle() {
    await()
        .until(() -> {
          nanoTime.addAndGet(HOUR.toNanos());
          return TestHttpServers.requestsInFlight(server) == 0;
        });
  }
}
