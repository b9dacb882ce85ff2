package io.ottla.cli.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.ottla.cli.documents.ShellSession;
import io.ottla.security.tls.Pem;
import io.ottla.testkit.Chromium;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests cross-origin requests from a browser to a remote server whose CA certificate the browser
 * trusts.
 */
class BrowserIT {
  private static final String ALLOWED_HOST = "app.example.org";
  private static final String DISALLOWED_HOST = "elsewhere.example.org";
  private static final byte[] PAGE =
      "<!doctype html><title>App</title>".getBytes(StandardCharsets.US_ASCII);

  @TempDir private Path directory;

  @Test
  void onlyAllowedOriginCanPublishAndConsume() throws Exception {
    Path browser = Chromium.find().orElse(null);
    assumeThat(browser).as("no Chromium or Chrome on the PATH").isNotNull();
    assumeThat(RemoteMachine.findExecutable("certutil")).as("no certutil on the PATH").isPresent();
    HttpsServer pageServer =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    int port = pageServer.getAddress().getPort();
    try (SecuredServer server =
            SecuredServer.start(directory, "--allowed-origins", origin(ALLOWED_HOST, port));
        ShellSession shell = server.openShell()) {
      SecuredServer.run(shell, "./ottla cluster create c1 --brokers 1");
      SecuredServer.run(shell, "./ottla topic create liked --partitions 1");
      importCaCertificate(shell, server);
      startPageServer(pageServer, shell, server);
      try (Chromium chromium =
          Chromium.start(
              browser,
              directory.resolve("profile"),
              URI.create(origin(ALLOWED_HOST, port) + "/"),
              "--host-resolver-rules=MAP %s %s, MAP *.example.org 127.0.0.1"
                  .formatted(SecuredServer.HOST_NAME, server.machine().address()))) {
        String serverUrl = "https://" + SecuredServer.HOST_NAME + ":" + SecuredServer.PORT;

        assertThat(chromium.text(publishScript(serverUrl, server.adminToken())))
            .contains("\"committed\":true");
        assertThat(chromium.text(publishScript(serverUrl, "ottla_wrong")))
            .contains("\"code\":\"unauthenticated\"");

        // EventSource cannot set an Authorization header, but sends the browser's cached
        // credentials.
        chromium.open(
            URI.create(serverUrl.replace("//", "//me:" + server.adminToken() + "@") + "/cluster"));
        chromium.open(URI.create(origin(ALLOWED_HOST, port) + "/"));
        assertThat(chromium.text(firstEventScript(serverUrl))).contains("\"value\":\"Ada\"");

        chromium.open(URI.create(origin(DISALLOWED_HOST, port) + "/"));
        assertThatThrownBy(() -> chromium.text(publishScript(serverUrl, server.adminToken())))
            .hasMessageContaining("Failed to fetch");
        assertThat(chromium.text(firstEventScript(serverUrl))).isEqualTo("refused");
      }
      assertThat(SecuredServer.run(shell, "./ottla topic list --json"))
          .contains("\"end_offset\":1");
    } finally {
      pageServer.stop(0);
    }
  }

  private static String origin(String host, int port) {
    return "https://" + host + ":" + port;
  }

  private static String publishScript(String serverUrl, String token) {
    return """
    fetch('%s/events', {
      method: 'POST',
      headers: {'Authorization': 'Bearer %s', 'Content-Type': 'application/json'},
      body: '{"topic":"liked","value":"Ada"}'
    }).then(answer => answer.text())
    """
        .formatted(serverUrl, token);
  }

  private static String firstEventScript(String serverUrl) {
    return """
    new Promise(resolve => {
      const source = new EventSource('%s/events?topic=liked', {withCredentials: true});
      source.onmessage = message => { source.close(); resolve(message.data); };
      source.onerror = () => { source.close(); resolve('refused'); };
    })
    """
        .formatted(serverUrl);
  }

  /** Adds the CA certificate to the browser's trust store. */
  private void importCaCertificate(ShellSession shell, SecuredServer server) throws IOException {
    Path store = Files.createDirectories(directory.resolve(".pki/nssdb"));
    String certutil = "certutil -d sql:" + store;
    SecuredServer.run(shell, certutil + " -N --empty-password");
    SecuredServer.run(shell, certutil + " -A -t C,, -n ottla -i " + server.caCertificate());
  }

  /** Serves a page under both host names, with a certificate issued by the server's CA. */
  private static void startPageServer(
      HttpsServer pageServer, ShellSession shell, SecuredServer server)
      throws IOException, GeneralSecurityException {
    SecuredServer.run(
        shell,
        "./ottla certs app --dir %s --host %s --host %s"
            .formatted(server.certificateDir(), ALLOWED_HOST, DISALLOWED_HOST));
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "app",
        Pem.readPrivateKey(server.certificateDir().resolve("app-key.pem")),
        new char[0],
        Pem.readCertificates(server.certificateDir().resolve("app.pem"))
            .toArray(new Certificate[0]));
    KeyManagerFactory keyManagers =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keyManagers.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keyManagers.getKeyManagers(), null, null);
    pageServer.setHttpsConfigurator(new HttpsConfigurator(context));
    pageServer.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/html");
            exchange.sendResponseHeaders(200, PAGE.length);
            exchange.getResponseBody().write(PAGE);
          }
        });
    // Browsers open speculative connections without sending a request, and each one blocks a
    // thread.
    pageServer.setExecutor(Thread::startVirtualThread);
    pageServer.start();
  }
}
