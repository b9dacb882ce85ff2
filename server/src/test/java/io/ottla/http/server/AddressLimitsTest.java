package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Route;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.server.RawHttp.Answer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.Pem;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** What one address may have at once, and that others are served while it has all of that. */
@Timeout(60)
@Isolated("the neighbour's handshake has only two seconds, too")
class AddressLimitsTest {
  /** The server looks at itself from 127.0.0.1, which would be counted. */
  private static final String GREEDY = "127.0.0.3";

  private static final String NEIGHBOUR = "127.0.0.2";
  private static final String GET = " HTTP/1.1\r\nHost: localhost\r\n\r\n";
  private static final AddressLimit TWO = AddressLimit.of(2, List.of());

  @TempDir private Path directory;

  /** Writes a line, and then nothing until it is ended. */
  private static final class Silent implements StreamBody {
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

  private static HttpServer start(
      int streams,
      AddressLimit connections,
      AddressLimit addressStreams,
      Optional<TlsIdentity> tls) {
    HttpServer.Config usual = new HttpServer.Config("127.0.0.1", 0);
    HttpServer.ClientLimits limits =
        new HttpServer.ClientLimits(
            streams,
            connections,
            addressStreams,
            1 << 20,
            Duration.ofSeconds(2),
            Duration.ofSeconds(30),
            Duration.ofMinutes(5));
    return HttpServer.start(
        new HttpServer.Config(
            usual.host(),
            0,
            usual.maxConnections(),
            usual.memory(),
            usual.onDeaf(),
            limits,
            new HttpServer.Security(
                AuthenticatorChain.OPEN,
                Optional.empty(),
                tls,
                new AllowedOrigins("127.0.0.1", tls.isPresent(), Set.of(), Set.of()))),
        new RouteTable(
            List.of(
                Route.of("GET", "/one", _ -> Reply.json(200, new JsonBuffer(8).raw("1"))),
                Route.of(
                    "GET",
                    "/stream",
                    request -> {
                      request.streams().beginStream();
                      return Reply.lineStream(new Silent(), Map.of());
                    }))));
  }

  private static Socket connect(HttpServer server, String from) throws IOException {
    return new Socket(
        InetAddress.getLoopbackAddress(), server.port(), InetAddress.ofLiteral(from), 0);
  }

  private static RawHttp ask(HttpServer server, String from, String path) throws IOException {
    return new RawHttp(connect(server, from)).send("GET " + path + GET);
  }

  private static Answer answer(HttpServer server, String from, String path) throws IOException {
    try (RawHttp http = ask(server, from, path)) {
      return http.readToEnd().only();
    }
  }

  @Test
  void anAddressWithAllItsConnectionsIsRefusedAndItsNeighbourServed() throws IOException {
    HttpServer server = start(10, TWO, AddressLimit.NONE, Optional.empty());
    try (RawHttp first = ask(server, GREEDY, "/one");
        RawHttp second = ask(server, GREEDY, "/one")) {
      assertThat(first.readToEnd().only().status()).isEqualTo(200);
      assertThat(second.readToEnd().only().status()).isEqualTo(200);

      Answer refused = answer(server, GREEDY, "/one");

      assertThat(refused.status()).isEqualTo(429);
      assertThat(refused.header("Retry-After")).isNotNull();
      assertThat(refused.body()).contains("too_many_connections", "\"appended\":false");
      assertThat(answer(server, NEIGHBOUR, "/one").status()).isEqualTo(200);
    } finally {
      server.stop();
    }
  }

  @Test
  void anAddressWithAllItsStreamsIsRefusedAndItsNeighbourServed() throws IOException {
    HttpServer server = start(3, AddressLimit.NONE, TWO, Optional.empty());
    try (RawHttp first = ask(server, GREEDY, "/stream");
        RawHttp second = ask(server, GREEDY, "/stream")) {
      assertThat(first.readToEnd().only().status()).isEqualTo(200);
      assertThat(second.readToEnd().only().status()).isEqualTo(200);

      Answer refused = answer(server, GREEDY, "/stream");

      assertThat(refused.status()).isEqualTo(429);
      assertThat(refused.body()).contains("too_many_streams", "An address");
      assertThat(answer(server, GREEDY, "/one").status()).isEqualTo(200);
      try (RawHttp neighbour = ask(server, NEIGHBOUR, "/stream")) {
        assertThat(neighbour.readToEnd().only().status()).isEqualTo(200);
        assertThat(answer(server, "127.0.0.4", "/stream").body())
            .contains("too_many_streams", "This server");
      }
    } finally {
      server.stop();
    }
  }

  @Test
  void whoeverBeginsNoHandshakeIsClosedAndKeepsNobodyOut() throws Exception {
    CertificateAuthority authority = TestCertificates.copyTo(directory);
    Path certificate = authority.certificate().resolveSibling("server.pem");
    try (TlsIdentity identity =
        TlsIdentity.start(
            new TlsFiles(
                certificate, certificate.resolveSibling("server-key.pem"), Optional.empty()))) {
      HttpServer server = start(10, TWO, AddressLimit.NONE, Optional.of(identity));
      try (Socket silent = connect(server, GREEDY);
          Socket half = connect(server, GREEDY)) {
        half.getOutputStream().write(new byte[] {22, 3, 1, 2, 0});

        assertThat(isClosed(connect(server, GREEDY))).isTrue();
        assertThat(isServed(server, authority, NEIGHBOUR)).isTrue();

        assertThat(isClosed(silent)).isTrue();
        assertThat(isClosed(half)).isTrue();
        await().until(() -> isServed(server, authority, GREEDY));
      } finally {
        server.stop();
      }
    }
  }

  /** Waits until the server closes a connection on which it has said nothing. */
  private static boolean isClosed(Socket socket) throws IOException {
    try (socket) {
      socket.setSoTimeout(10_000);
      return socket.getInputStream().read() < 0;
    } catch (java.net.SocketException e) {
      return true; // it was reset
    }
  }

  private static boolean isServed(HttpServer server, CertificateAuthority authority, String from)
      throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("ca", Pem.readCertificates(authority.certificate()).getFirst());
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    Socket plain = connect(server, from);
    try (RawHttp http =
        new RawHttp(
            context.getSocketFactory().createSocket(plain, "localhost", server.port(), true))) {
      return http.send("GET /one" + GET).readToEnd().only().status() == 200;
    } catch (AssertionError e) {
      return false; // no answer
    }
  }
}
