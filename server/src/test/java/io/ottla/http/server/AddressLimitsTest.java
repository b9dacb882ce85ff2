package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Route;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.server.RawHttp.Response;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.platform.result.PageRequest;
import io.ottla.security.audit.AuditEntry;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.testkit.Loopback;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the per-address limits on connections and streams, and that other addresses are served
 * while one is at its limit.
 */
class AddressLimitsTest {
  private static final String GREEDY_CLIENT = "127.0.0.3";
  private static final String OTHER_CLIENT = "127.0.0.2";
  private static final String THIRD_CLIENT = "127.0.0.4";
  private static final Duration HOUR = Duration.ofHours(1);
  private static final String REQUEST_SUFFIX = " HTTP/1.1\r\nHost: localhost\r\n\r\n";
  private static final AddressLimit LIMIT_OF_TWO = AddressLimit.of(2, List.of());

  private final AuditLog auditLog = new AuditLog();

  @TempDir private Path directory;

  /** Writes one line, and then blocks until it is ended. */
  private static final class IdleStream implements StreamBody {
    private final CountDownLatch ended = new CountDownLatch(1);

    @Override
    public void writeTo(StreamOutput out) throws IOException, InterruptedException {
      out.write(new byte[] {'\n'}, 0, 1);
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
  static void requireSeveralLoopbackAddresses() {
    assumeTrue(
        Stream.of(OTHER_CLIENT, GREEDY_CLIENT, THIRD_CLIENT).allMatch(Loopback::canBind),
        "this machine cannot bind 127.0.0.2 to 127.0.0.4");
  }

  private HttpServer start(int streams, AddressLimit connections, AddressLimit addressStreams) {
    return start(streams, connections, addressStreams, Optional.empty(), System::nanoTime);
  }

  private HttpServer start(
      int streams,
      AddressLimit connections,
      AddressLimit addressStreams,
      Optional<TlsIdentity> tls,
      LongSupplier nanoTime) {
    HttpServer.Config defaults = TestHttpConfigs.loopback();
    HttpServer.ClientLimits limits =
        new HttpServer.ClientLimits(
            streams, connections, addressStreams, 1 << 20, HOUR, HOUR, HOUR);
    return TestHttpServers.start(
        new HttpServer.Config(
            defaults.host(),
            0,
            defaults.maxConnections(),
            defaults.memory(),
            defaults.onListenerFailure(),
            limits,
            new HttpServer.Security(
                AuthenticatorChain.OPEN,
                Optional.empty(),
                tls,
                new AllowedOrigins("127.0.0.1", tls.isPresent(), Set.of(), Set.of()),
                auditLog)),
        new RouteTable(
            List.of(
                Route.of("GET", "/one", _ -> Reply.json(200, new JsonBuffer(8).raw("1"))),
                Route.of(
                    "GET",
                    "/stream",
                    request -> {
                      request.streamLimit().beginStream();
                      return Reply.lineStream(new IdleStream(), Map.of());
                    }))),
        SlowClientMonitor.start(
            new SlowClientMonitor.HttpTimeouts(HOUR, HOUR, HOUR, defaults.memory().responseBytes()),
            nanoTime,
            Duration.ofMillis(50)));
  }

  private static Socket connect(HttpServer server, String sourceAddress) throws IOException {
    return new Socket(
        InetAddress.getLoopbackAddress(), server.port(), InetAddress.ofLiteral(sourceAddress), 0);
  }

  private static RawHttp sendGet(HttpServer server, String sourceAddress, String path)
      throws IOException {
    return new RawHttp(connect(server, sourceAddress)).send("GET " + path + REQUEST_SUFFIX);
  }

  private static Response get(HttpServer server, String sourceAddress, String path)
      throws IOException {
    try (RawHttp http = sendGet(server, sourceAddress, path)) {
      return http.readUntilIdle().only();
    }
  }

  @Test
  void auditLogNamesTheClientOnlyBehindAListedProxy() throws IOException {
    var limit = AddressLimit.of(2, List.of(InetAddress.ofLiteral(OTHER_CLIENT)));
    HttpServer server = start(10, limit, limit);
    try {
      for (String peer : List.of(OTHER_CLIENT, THIRD_CLIENT)) {
        try (RawHttp http = new RawHttp(connect(server, peer))) {
          http.send("GET /one HTTP/1.1\r\nHost: localhost\r\nOrigin: https://other.example\r\n");
          http.send("X-Forwarded-For: 6.6.6.6\r\nX-Forwarded-For: 192.0.2.7\r\n\r\n");
          assertThat(http.readUntilIdle().only().status()).isEqualTo(403);
        }
      }

      assertThat(auditLog.newest(Set.of(AuditOutcome.DENIED), PageRequest.first(10)).items())
          .extracting(AuditEntry::remote)
          .containsExactly(THIRD_CLIENT, "192.0.2.7");
    } finally {
      server.stop();
    }
  }

  @Test
  void rejectsAddressAtConnectionLimitAndServesOthers() throws IOException {
    HttpServer server = start(10, LIMIT_OF_TWO, AddressLimit.NONE);
    try (RawHttp first = sendGet(server, GREEDY_CLIENT, "/one");
        RawHttp second = sendGet(server, GREEDY_CLIENT, "/one")) {
      assertThat(first.readUntilIdle().only().status()).isEqualTo(200);
      assertThat(second.readUntilIdle().only().status()).isEqualTo(200);

      Response rejected;
      try (RawHttp third = new RawHttp(connect(server, GREEDY_CLIENT))) {
        rejected = third.send("POST /events" + REQUEST_SUFFIX).readUntilClosed().only();
      }

      assertThat(rejected.status()).isEqualTo(429);
      assertThat(rejected.header("Retry-After")).isNotNull();
      assertThat(rejected.body()).contains("too_many_connections", "\"may_be_appended\":false");
      assertThat(get(server, OTHER_CLIENT, "/one").status()).isEqualTo(200);
    } finally {
      server.stop();
    }
  }

  @Test
  void rejectsAddressAtStreamLimitAndServesOthers() throws IOException {
    HttpServer server = start(3, AddressLimit.NONE, LIMIT_OF_TWO);
    try (RawHttp first = sendGet(server, GREEDY_CLIENT, "/stream");
        RawHttp second = sendGet(server, GREEDY_CLIENT, "/stream")) {
      assertThat(first.readUntilIdle().only().status()).isEqualTo(200);
      assertThat(second.readUntilIdle().only().status()).isEqualTo(200);

      Response rejected = get(server, GREEDY_CLIENT, "/stream");

      assertThat(rejected.status()).isEqualTo(429);
      assertThat(rejected.body()).contains("too_many_streams", "per client address");
      assertThat(get(server, GREEDY_CLIENT, "/one").status()).isEqualTo(200);
      try (RawHttp otherClient = sendGet(server, OTHER_CLIENT, "/stream")) {
        assertThat(otherClient.readUntilIdle().only().status()).isEqualTo(200);
        assertThat(get(server, THIRD_CLIENT, "/stream").body())
            .contains("too_many_streams", "The server has reached its limit");
      }
    } finally {
      server.stop();
    }
  }

  @Test
  void stalledTlsHandshakesCountAgainstTheLimitAndDoNotBlockOthers() throws Exception {
    CertificateAuthority authority = TestCertificates.copyTo(directory);
    try (TlsIdentity identity = serverIdentity()) {
      HttpServer server =
          start(10, LIMIT_OF_TWO, AddressLimit.NONE, Optional.of(identity), System::nanoTime);
      try (Socket first = connect(server, GREEDY_CLIENT);
          Socket second = connect(server, GREEDY_CLIENT);
          Socket third = connect(server, GREEDY_CLIENT)) {
        // The server may start the handshakes in any order.
        await().until(() -> isClosed(first) || isClosed(second) || isClosed(third));

        assertThat(isServed(server, authority, OTHER_CLIENT)).isTrue();
      } finally {
        server.stop();
      }
    }
  }

  @Test
  void stalledTlsHandshakesTimeOut() throws Exception {
    CertificateAuthority authority = TestCertificates.copyTo(directory);
    try (TlsIdentity identity = serverIdentity()) {
      AtomicLong nanoTime = new AtomicLong();
      HttpServer server =
          start(10, LIMIT_OF_TWO, AddressLimit.NONE, Optional.of(identity), nanoTime::get);
      try (Socket silent = connect(server, GREEDY_CLIENT);
          Socket partialHandshake = connect(server, GREEDY_CLIENT)) {
        partialHandshake.getOutputStream().write(new byte[] {22, 3, 1, 2, 0});

        // The server accepts the connections at an unknown time, so the clock keeps moving.
        await()
            .until(() -> {
              nanoTime.addAndGet(HOUR.toNanos());
              return isClosed(silent) && isClosed(partialHandshake);
            });
        await().until(() -> isServed(server, authority, GREEDY_CLIENT));
      } finally {
        server.stop();
      }
    }
  }

  private TlsIdentity serverIdentity() throws IOException {
    return TlsIdentity.start(
        new TlsFiles(
            directory.resolve("server.pem"),
            directory.resolve("server-key.pem"),
            Optional.empty(),
            Optional.empty()),
        ReloadListener.NONE);
  }

  /** Returns whether the server has closed a connection. It must not have sent anything. */
  private static boolean isClosed(Socket socket) throws IOException {
    try {
      socket.setSoTimeout(1);
      assertThat(socket.getInputStream().read()).isNegative();
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    } catch (SocketException e) {
      return true; // connection reset
    }
  }

  private static boolean isServed(
      HttpServer server, CertificateAuthority authority, String sourceAddress) throws Exception {
    SSLContext context = RawHttp2.trusting(authority);
    Socket plain = connect(server, sourceAddress);
    try (RawHttp http =
        new RawHttp(
            context.getSocketFactory().createSocket(plain, "localhost", server.port(), true))) {
      return http.send("GET /one" + REQUEST_SUFFIX).readUntilIdle().only().status() == 200;
    } catch (AssertionError | SocketException | SSLException e) {
      return false; // closed without a response
    }
  }
}
