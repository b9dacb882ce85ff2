package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.CertifiedKey;
import io.ottla.service.webhook.WebhookClient.TargetAnswer;
import io.ottla.state.metadata.Webhook;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WebhookClientTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final TargetRules PUBLIC = new TargetRules(false, List.of("10.9.9.9"));
  private static final TargetRules LOCAL =
      new TargetRules(true, List.of(), _ -> new InetAddress[] {LOOPBACK});

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "127.9.0.1",
        "2130706433",
        "0.0.0.0",
        "10.0.0.1",
        "172.31.255.255",
        "192.168.1.1",
        "169.254.169.254",
        "100.100.100.200",
        "255.255.255.255",
        "[::1]",
        "[::]",
        "[::ffff:10.0.0.1]",
        "[64:ff9b::a00:1]",
        "[2002:a00:1::]",
        "[fd00:ec2::254]",
        "[fe80::1]",
        "8.8.8.8@10.0.0.1",
        "me@8.8.8.8",
        "8.8.8.8:99999",
        "8.8.8.8/\r\nx",
        ""
      })
  void addressesInsideAndOddUrlsAreRefused(String host) {
    assertThatThrownBy(() -> PUBLIC.check("https://" + host)).isInstanceOf(IOException.class);
  }

  @Test
  void publicAddressesNeedTlsAndListedHostsNeedNothing() throws IOException {
    for (String url :
        List.of("https://172.32.0.1/a?b", "https://[2606:4700::1111]:8443", "http://10.9.9.9")) {
      assertThat(PUBLIC.check(url)).hasSize(1);
    }
    assertThatThrownBy(() -> PUBLIC.check("http://8.8.8.8")).hasMessageContaining("needs https");
  }

  @Test
  void aNameThatLaterAnswersWithAnAddressInsideIsNotConnectedTo() throws IOException {
    List<InetAddress> addresses = new ArrayList<>(List.of(InetAddress.ofLiteral("8.8.8.8")));
    var rules = new TargetRules(false, List.of(), _ -> addresses.toArray(InetAddress[]::new));
    try (ServerSocket inside = new ServerSocket(0, 1, LOOPBACK)) {
      String url = "https://shop.example:" + inside.getLocalPort();
      assertThat(rules.check(url)).hasSize(1);

      addresses.addFirst(LOOPBACK);

      assertThat(post(new WebhookClient(rules), url, 1).detail()).contains("public address");
      inside.setSoTimeout(1);
      assertThatThrownBy(inside::accept).isInstanceOf(SocketTimeoutException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30 << 20})
  void aTargetThatNeitherReadsNorAnswersIsGivenUp(int bodyBytes) throws IOException {
    try (ServerSocket hanging = new ServerSocket(0, 1, LOOPBACK)) {
      var connection =
          new WebhookClient(LOCAL, Duration.ofMillis(200), SSLSocketFactory::getDefault);

      assertThat(
              post(connection, "http://shop.example:" + hanging.getLocalPort(), bodyBytes).detail())
          .startsWith("no answer in");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          HTTP/1.1 103 Hints||HTTP/1.1 204||                           ~ 204 ~ 0
          HTTP/1.0 429 Slow|retry-after: 7||                           ~ 429 ~ 7000
          HTTP/1.1 503 No|Retry-After: Fri, 1 Jan 2100 00:00:00 GMT||  ~ 503 ~ 86400000
          HTTP/1.1 503 No|Retry-After: soon||                          ~ 503 ~ 0
          SSH-2.0||                                                    ~ 0   ~ 0
          HTTP/1.1 200 OK|Endless: *                                   ~ 0   ~ 0
          """)
  void onlyTheHeadOfAnAnswerIsRead(String text, int status, long retryAfterMs) throws IOException {
    try (ServerSocket target = new ServerSocket(0, 1, LOOPBACK)) {
      answer(target, text.replace("|", "\r\n").replace("*", "x".repeat(50_000)));

      TargetAnswer answer =
          post(new WebhookClient(LOCAL), "http://shop.example:" + target.getLocalPort(), 1);

      assertThat(answer.detail())
          .isEqualTo(status == 0 ? "the target has sent no HTTP answer" : "status " + status);
      assertThat(answer.retryAfterMs()).isEqualTo(retryAfterMs);
    }
  }

  @Test
  void aCertificateMustBeTrustedAndHaveTheNameOfTheHost(@TempDir Path directory) throws Exception {
    Path file =
        CertificateAuthority.open(new SystemDisk(), directory)
            .issue("shop", List.of("shop.example"));
    CertifiedKey key = CertifiedKey.read(file, directory.resolve("shop-key.pem"));
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "shop", key.key(), new char[0], key.certificates().toArray(Certificate[]::new));
    var keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, new char[0]);
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    var trusting = new WebhookClient(LOCAL, Duration.ofSeconds(30), tls::getSocketFactory);
    try (ServerSocket target = tls.getServerSocketFactory().createServerSocket(0, 5, LOOPBACK)) {
      answer(target, "HTTP/1.1 200 OK\r\n\r\n");
      String rest = ".example:" + target.getLocalPort();

      assertThat(post(trusting, "https://shop" + rest, 1).status()).isEqualTo(200);
      assertThat(post(trusting, "https://bank" + rest, 1).detail())
          .contains("matching bank.example");
      assertThat(post(new WebhookClient(LOCAL), "https://shop" + rest, 1).detail())
          .contains("certification path");
    }
  }

  private static void answer(ServerSocket target, String text) {
    Thread.startVirtualThread(
        () -> {
          while (!target.isClosed()) {
            try (Socket socket = target.accept()) {
              socket.getOutputStream().write(text.getBytes(UTF_8));
              socket.getInputStream().readAllBytes();
            } catch (IOException e) {
              // The sender has hung up, or the test is over.
            }
          }
        });
  }

  private static TargetAnswer post(WebhookClient connection, String url, int bodyBytes) {
    return connection.post(
        Webhooks.rotated(new Webhook(url, List.of(), 0)),
        new WebhookMessage("msg_1", "", new byte[bodyBytes]));
  }
}
