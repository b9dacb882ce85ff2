package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.Pem;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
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

/** A server that speaks TLS. */
class TlsTest {

  @TempDir private Path directory;

  private CertificateAuthority authority;
  private Path certificate;
  private TlsIdentity identity;
  private ServedDeployment server;

  @BeforeEach
  void start() throws IOException {
    Path copies = directory.resolve("certs");
    authority = TestCertificates.copyTo(copies);
    certificate = copies.resolve("server.pem");
    identity = TlsIdentity.start(files());
    server =
        ServedDeployment.open(
            directory.resolve("data"),
            new HttpServer.Security(
                AuthenticatorChain.OPEN,
                Optional.empty(),
                Optional.of(identity),
                new AllowedOrigins(
                    "127.0.0.1", true, Set.of(), Set.of("https://app.example.org"))));
  }

  private TlsFiles files() {
    return new TlsFiles(
        certificate, certificate.resolveSibling("server-key.pem"), Optional.empty());
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    identity.close();
  }

  private SSLContext trusting(Path authorities) throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("ca", Pem.readCertificates(authorities).getFirst());
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  private HttpResponse<String> get(HttpClient client, String scheme, String... headers)
      throws Exception {
    return ask(client, scheme, "/health/live", headers);
  }

  private HttpResponse<String> ask(HttpClient client, String scheme, String path, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(scheme + "://localhost:" + server.port() + path));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private HttpClient client() throws Exception {
    return HttpClient.newBuilder().sslContext(trusting(authority.certificate())).build();
  }

  @Test
  void theMetricsSayWhenTheCertificateEnds() throws Exception {
    long endSeconds =
        Pem.readCertificates(certificate).getFirst().getNotAfter().toInstant().getEpochSecond();

    try (HttpClient client = client()) {
      MetricsPage page = MetricsPage.parse(ask(client, "https", "/metrics").body());

      assertThat(page.value("ottla_certificate_expiry_timestamp_seconds", "shown_to", "clients"))
          .isEqualTo((double) endSeconds);
    }
  }

  private BigInteger serialNumber() throws Exception {
    try (HttpClient client = client()) {
      X509Certificate shown =
          (X509Certificate)
              get(client, "https").sslSession().orElseThrow().getPeerCertificates()[0];
      return shown.getSerialNumber();
    }
  }

  @Test
  void onlyTlsOneDotThreeIsSpoken() throws Exception {
    try (HttpClient client = client()) {
      HttpResponse<String> live = get(client, "https");
      assertThat(live.statusCode()).isEqualTo(200);
      assertThat(live.sslSession().orElseThrow().getProtocol()).isEqualTo("TLSv1.3");
    }
    try (SSLSocket old =
        (SSLSocket)
            trusting(authority.certificate())
                .getSocketFactory()
                .createSocket("localhost", server.port())) {
      old.setEnabledProtocols(new String[] {"TLSv1.2"});
      assertThatThrownBy(old::startHandshake).isInstanceOf(SSLException.class);
    }
  }

  @Test
  void theServerNamesItsAddressAsClientsReachIt() throws Exception {
    try (HttpClient client = client()) {
      assertThat(ask(client, "https", "/node").body())
          .contains("\"url\":\"https://127.0.0.1:" + server.port() + "\"");
    }
  }

  @Test
  void whoSpeaksPlainHttpIsTold() throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> answer = get(client, "http");

      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.body()).contains("\"code\":\"tls_required\"", "https://");
    }
  }

  @Test
  void aNewCertificateIsShownWithoutARestartAndAWrongOneIsNot() throws Exception {
    BigInteger before = serialNumber();

    authority.issue("server", List.of("localhost"));
    Awaitility.await().atMost(Duration.ofSeconds(5)).until(() -> !serialNumber().equals(before));
    BigInteger after = serialNumber();

    Files.writeString(certificate, "no certificate");
    Awaitility.await().during(Duration.ofSeconds(2)).until(() -> serialNumber().equals(after));
  }

  @Test
  void filesThatDoNotFitAreRefusedAtTheStart() throws Exception {
    authority.issue("other", List.of("localhost"));
    Path otherKey = certificate.resolveSibling("other-key.pem");

    assertThatThrownBy(
            () -> TlsIdentity.start(new TlsFiles(certificate, otherKey, Optional.empty())))
        .hasMessageContaining("does not belong to the certificate of CN=server");
    Path missing = directory.resolve("missing.pem");
    assertThatThrownBy(() -> TlsIdentity.start(new TlsFiles(missing, otherKey, Optional.empty())))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("missing.pem");
  }

  /** Returns the names of our own headers that answers have, as the description lists them. */
  private static List<String> describedHeaders() throws IOException {
    try (InputStream description =
        TlsTest.class.getResourceAsStream("/io/ottla/http/handler/page/openapi.yaml")) {
      return new String(description.readAllBytes(), UTF_8)
          .lines()
          .map(String::strip)
          .filter(line -> line.matches("Ottla-[A-Za-z-]+:"))
          .map(line -> line.substring(0, line.length() - 1))
          .toList();
    }
  }

  @Test
  void onlyPagesOfTheServerAndOfAllowedOriginsMayUseIt() throws Exception {
    try (HttpClient client = client()) {
      HttpResponse<String> allowed = get(client, "https", "Origin", "https://app.example.org");
      assertThat(allowed.statusCode()).isEqualTo(200);
      assertThat(allowed.headers().firstValue("Access-Control-Allow-Origin"))
          .hasValue("https://app.example.org");
      assertThat(allowed.headers().firstValue("Access-Control-Expose-Headers").orElseThrow())
          .contains(describedHeaders());

      String own = "https://localhost:" + server.port();
      assertThat(get(client, "https", "Origin", own).statusCode()).isEqualTo(200);
      HttpResponse<String> foreign = get(client, "https", "Origin", "https://evil.example.org");
      assertThat(foreign.statusCode()).isEqualTo(403);
      assertThat(foreign.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
    }
  }

  @Test
  void aPageOfAnAllowedOriginMayPublishAlsoFromTheSameSite() throws Exception {
    try (HttpClient client = client()) {
      for (String site : List.of("same-site", "cross-site")) {
        HttpRequest publish =
            HttpRequest.newBuilder(URI.create("https://localhost:" + server.port() + "/events"))
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .headers("Origin", "https://app.example.org", "Sec-Fetch-Site", site)
                .build();

        HttpResponse<String> answer = client.send(publish, BodyHandlers.ofString());

        // It is only refused for what it lacks.
        assertThat(answer.statusCode()).as(site).isEqualTo(400);
      }
    }
  }

  @Test
  void aPageOfAnAllowedOriginMayAskBeforeItPublishes() throws Exception {
    HttpRequest preflight =
        HttpRequest.newBuilder(URI.create("https://localhost:" + server.port() + "/events"))
            .method("OPTIONS", HttpRequest.BodyPublishers.noBody())
            .headers(
                "Origin", "https://app.example.org",
                "Access-Control-Request-Method", "POST",
                "Access-Control-Request-Headers", "authorization,content-type")
            .build();
    try (HttpClient client = client()) {
      HttpResponse<String> answer = client.send(preflight, BodyHandlers.ofString());

      assertThat(answer.statusCode()).isEqualTo(204);
      assertThat(answer.headers().firstValue("Access-Control-Allow-Methods")).hasValue("POST");
      assertThat(answer.headers().firstValue("Access-Control-Allow-Headers"))
          .hasValue("authorization,content-type");
    }
  }
}
