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
 * Pages of other sites, in a browser on another machine than the server's. The browser's user has
 * imported the certificate of the authority.
 */
class BrowserIT {
  private static final String ALLOWED = "app.example.org";
  private static final String FOREIGN = "elsewhere.example.org";
  private static final byte[] PAGE =
      "<!doctype html><title>App</title>".getBytes(StandardCharsets.US_ASCII);

  @TempDir private Path directory;

  @Test
  void onlyAPageOfAnAllowedOriginMayPublishAndRead() throws Exception {
    Path browser = Chromium.find().orElse(null);
    assumeThat(browser).as("no Chromium or Chrome on the PATH").isNotNull();
    assumeThat(OtherMachine.find("certutil")).as("no certutil on the PATH").isPresent();
    HttpsServer pages =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    int port = pages.getAddress().getPort();
    try (SecuredServer server =
            SecuredServer.start(directory, "--allowed-origins", origin(ALLOWED, port));
        ShellSession shell = server.shell()) {
      SecuredServer.run(shell, "./ottla cluster create c1 --brokers 1");
      SecuredServer.run(shell, "./ottla topic create liked --partitions 1");
      importAuthority(shell, server);
      serve(pages, shell, server);
      try (Chromium chromium =
          Chromium.start(
              browser,
              directory.resolve("profile"),
              URI.create(origin(ALLOWED, port) + "/"),
              "--host-resolver-rules=MAP %s %s, MAP *.example.org 127.0.0.1"
                  .formatted(SecuredServer.NAME, server.machine().address()))) {
        String events = "https://" + SecuredServer.NAME + ":" + SecuredServer.PORT;

        assertThat(chromium.text(publish(events, server.token()))).contains("\"committed\":true");
        assertThat(chromium.text(publish(events, "ottla_wrong")))
            .contains("\"code\":\"unauthenticated\"");

        // An EventSource sends no token of its own, but the login that the browser keeps.
        chromium.open(
            URI.create(events.replace("//", "//me:" + server.token() + "@") + "/cluster"));
        chromium.open(URI.create(origin(ALLOWED, port) + "/"));
        assertThat(chromium.text(firstEvent(events))).contains("\"value\":\"Ada\"");

        chromium.open(URI.create(origin(FOREIGN, port) + "/"));
        assertThatThrownBy(() -> chromium.text(publish(events, server.token())))
            .hasMessageContaining("Failed to fetch");
        assertThat(chromium.text(firstEvent(events))).isEqualTo("refused");
      }
      assertThat(SecuredServer.run(shell, "./ottla topic list --json"))
          .contains("\"end_offset\":1");
    } finally {
      pages.stop(0);
    }
  }

  private static String origin(String host, int port) {
    return "https://" + host + ":" + port;
  }

  private static String publish(String server, String token) {
    return """
    fetch('%s/events', {
      method: 'POST',
      headers: {'Authorization': 'Bearer %s', 'Content-Type': 'application/json'},
      body: '{"topic":"liked","value":"Ada"}'
    }).then(answer => answer.text())
    """
        .formatted(server, token);
  }

  private static String firstEvent(String server) {
    return """
    new Promise(resolve => {
      const source = new EventSource('%s/events?topic=liked', {withCredentials: true});
      source.onmessage = message => { source.close(); resolve(message.data); };
      source.onerror = () => { source.close(); resolve('refused'); };
    })
    """
        .formatted(server);
  }

  /** Does what a user does in the browser's settings. */
  private void importAuthority(ShellSession shell, SecuredServer server) throws IOException {
    Path store = Files.createDirectories(directory.resolve(".pki/nssdb"));
    String certutil = "certutil -d sql:" + store;
    SecuredServer.run(shell, certutil + " -N --empty-password");
    SecuredServer.run(shell, certutil + " -A -t C,, -n ottla -i " + server.authority());
  }

  /** Serves a page to which both names lead, with a certificate of the same authority. */
  private static void serve(HttpsServer pages, ShellSession shell, SecuredServer server)
      throws IOException, GeneralSecurityException {
    SecuredServer.run(
        shell,
        "./ottla certs app --dir %s --host %s --host %s"
            .formatted(server.certificates(), ALLOWED, FOREIGN));
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "app",
        Pem.readPrivateKey(server.certificates().resolve("app-key.pem")),
        new char[0],
        Pem.readCertificates(server.certificates().resolve("app.pem")).toArray(new Certificate[0]));
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    pages.setHttpsConfigurator(new HttpsConfigurator(context));
    pages.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/html");
            exchange.sendResponseHeaders(200, PAGE.length);
            exchange.getResponseBody().write(PAGE);
          }
        });
    // A browser opens spare connections and sends no request. Each of them blocks a thread.
    pages.setExecutor(Thread::startVirtualThread);
    pages.start();
  }
}
