package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.HostNames;
import io.ottla.security.tls.Pem;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS and cross-origin (CORS) handling of the HTTP server. */
class TlsTest {

  @TempDir private Path directory;

  private CertificateAuthority authority;
  private Path certificate;
  private TlsIdentity identity;
  private EmbeddedDeployment server;

  @BeforeEach
  void start() throws IOException {
    Path certsDirectory = directory.resolve("certs");
    authority = TestCertificates.copyTo(certsDirectory);
    certificate = certsDirectory.resolve("server.pem");
    identity = TlsIdentity.start(tlsFiles(), ReloadListener.NONE);
    server =
        EmbeddedDeployment.open(
            directory.resolve("data"),
            new HttpServer.Security(
                AuthenticatorChain.OPEN,
                Optional.empty(),
                Optional.of(identity),
                new AllowedOrigins("127.0.0.1", true, Set.of(), Set.of("https://app.example.org")),
                new AuditLog()));
  }

  private TlsFiles tlsFiles() {
    return new TlsFiles(
        certificate,
        certificate.resolveSibling("server-key.pem"),
        Optional.empty(),
        Optional.empty());
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    identity.close();
  }

  private SSLContext sslContext(Path caFile) throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("ca", Pem.readCertificates(caFile).getFirst());
    TrustManagerFactory trustFactory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trustFactory.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trustFactory.getTrustManagers(), null);
    return context;
  }

  private HttpResponse<String> getHealth(HttpClient client, String scheme, String... headers)
      throws Exception {
    return get(client, scheme, "/health/live", headers);
  }

  private HttpResponse<String> get(HttpClient client, String scheme, String path, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(scheme + "://localhost:" + server.port() + path));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private HttpClient client() throws Exception {
    return HttpClient.newBuilder().sslContext(sslContext(authority.certificate())).build();
  }

  @Test
  void metricsReportCertificateExpiry() throws Exception {
    long expirySeconds =
        Pem.readCertificates(certificate).getFirst().getNotAfter().toInstant().getEpochSecond();

    try (HttpClient client = client()) {
      MetricsPage page = MetricsPage.parse(get(client, "https", "/metrics").body());

      assertThat(
              page.value("ottla_certificate_expiry_timestamp_seconds", "presented_to", "clients"))
          .isEqualTo((double) expirySeconds);
    }
  }

  private BigInteger serialNumber() throws Exception {
    try (HttpClient client = client()) {
      X509Certificate presented =
          (X509Certificate)
              getHealth(client, "https").sslSession().orElseThrow().getPeerCertificates()[0];
      return presented.getSerialNumber();
    }
  }

  @Test
  void acceptsOnlyTls13() throws Exception {
    try (HttpClient client = client()) {
      HttpResponse<String> live = getHealth(client, "https");
      assertThat(live.statusCode()).isEqualTo(200);
      assertThat(live.sslSession().orElseThrow().getProtocol()).isEqualTo("TLSv1.3");
    }
    try (SSLSocket legacySocket =
        (SSLSocket)
            sslContext(authority.certificate())
                .getSocketFactory()
                .createSocket("localhost", server.port())) {
      legacySocket.setEnabledProtocols(new String[] {"TLSv1.2"});
      assertThatThrownBy(legacySocket::startHandshake).isInstanceOf(SSLException.class);
    }
  }

  @Test
  void advertisesHttpsUrl() throws Exception {
    try (HttpClient client = client()) {
      assertThat(get(client, "https", "/node").body())
          .contains("\"url\":\"https://127.0.0.1:" + server.port() + "\"");
    }
  }

  @Test
  void rejectsPlainHttpWithTlsRequired() throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> response = getHealth(client, "http");

      assertThat(response.statusCode()).isEqualTo(400);
      assertThat(response.body()).contains("\"code\":\"tls_required\"", "https://");
    }
  }

  @Test
  void presentsRenewedCertificateToNewConnections() throws Exception {
    BigInteger before = serialNumber();
    HostNames originalNames = identity.names();

    TestCertificates.issue(authority, "server", List.of("localhost"));
    Awaitility.await().until(() -> !identity.names().equals(originalNames));

    assertThat(serialNumber())
        .isNotEqualTo(before)
        .isEqualTo(Pem.readCertificates(certificate).getFirst().getSerialNumber());
  }

  @Test
  void startFailsOnMismatchedKeyOrMissingCertificate() throws Exception {
    TestCertificates.issue(authority, "other", List.of("localhost"));
    Path otherKey = certificate.resolveSibling("other-key.pem");

    assertThatThrownBy(() ->
            TlsIdentity.start(
                new TlsFiles(certificate, otherKey, Optional.empty(), Optional.empty()),
                ReloadListener.NONE))
        .hasMessageContaining("does not match the certificate of CN=server");
    Path missing = directory.resolve("missing.pem");
    assertThatThrownBy(() ->
            TlsIdentity.start(
                new TlsFiles(missing, otherKey, Optional.empty(), Optional.empty()),
                ReloadListener.NONE))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("missing.pem");
  }

  /** Returns the names of the {@code Ottla-*} response headers in the OpenAPI specification. */
  private static List<String> documentedHeaders() throws IOException {
    try (InputStream spec =
        TlsTest.class.getResourceAsStream("/io/ottla/http/handler/page/openapi.yaml")) {
      return new String(spec.readAllBytes(), UTF_8)
          .lines()
          .map(String::strip)
          .filter(line -> line.matches("Ottla-[A-Za-z-]+:"))
          .map(line -> line.substring(0, line.length() - 1))
          .toList();
    }
  }

  @Test
  void acceptsOnlyOwnAndAllowedOrigins() throws Exception {
    try (HttpClient client = client()) {
      HttpResponse<String> allowed =
          getHealth(client, "https", "Origin", "https://app.example.org");
      assertThat(allowed.statusCode()).isEqualTo(200);
      assertThat(allowed.headers().firstValue("Access-Control-Allow-Origin"))
          .hasValue("https://app.example.org");
      assertThat(allowed.headers().firstValue("Access-Control-Expose-Headers").orElseThrow())
          .contains(documentedHeaders());

      String ownOrigin = "https://localhost:" + server.port();
      assertThat(getHealth(client, "https", "Origin", ownOrigin).statusCode()).isEqualTo(200);
      HttpResponse<String> foreign =
          getHealth(client, "https", "Origin", "https://evil.example.org");
      assertThat(foreign.statusCode()).isEqualTo(403);
      assertThat(foreign.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
    }
  }

  @Test
  void allowedOriginMayPublishSameSiteAndCrossSite() throws Exception {
    try (HttpClient client = client()) {
      for (String site : List.of("same-site", "cross-site")) {
        HttpRequest publish =
            HttpRequest.newBuilder(URI.create("https://localhost:" + server.port() + "/events"))
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .headers("Origin", "https://app.example.org", "Sec-Fetch-Site", site)
                .build();

        HttpResponse<String> response = client.send(publish, BodyHandlers.ofString());

        // Rejected for its incomplete body (400), not for its origin (403).
        assertThat(response.statusCode()).as(site).isEqualTo(400);
      }
    }
  }

  @Test
  void acceptsPreflightFromAllowedOrigin() throws Exception {
    HttpRequest preflight =
        HttpRequest.newBuilder(URI.create("https://localhost:" + server.port() + "/events"))
            .method("OPTIONS", HttpRequest.BodyPublishers.noBody())
            .headers(
                "Origin", "https://app.example.org",
                "Access-Control-Request-Method", "POST",
                "Access-Control-Request-Headers", "authorization,content-type")
            .build();
    try (HttpClient client = client()) {
      HttpResponse<String> response = client.send(preflight, BodyHandlers.ofString());

      assertThat(response.statusCode()).isEqualTo(204);
      assertThat(response.headers().firstValue("Access-Control-Allow-Methods")).hasValue("POST");
      assertThat(response.headers().firstValue("Access-Control-Allow-Headers"))
          .hasValue("authorization,content-type");
    }
  }
}
