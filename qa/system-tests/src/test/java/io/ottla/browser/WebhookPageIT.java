package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.ottla.driver.Api;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.KeyStore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests managing outgoing and incoming webhooks from the console. */
class WebhookPageIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static HttpServer endpoint;

  @BeforeAll
  static void startEndpoint() throws IOException {
    endpoint =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            0,
            "/",
            WebhookPageIT::respond);
    endpoint.start();
  }

  @AfterAll
  static void stopEndpoint() {
    endpoint.stop(0);
  }

  /** Responds with the status that the path names, and echoes the header {@code X-Tenant}. */
  private static void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body =
          ("<b>" + exchange.getRequestHeaders().getFirst("X-Tenant") + "</b>").getBytes(UTF_8);
      exchange.sendResponseHeaders(
          Integer.parseInt(exchange.getRequestURI().getPath().substring(1)), body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private static String urlReturning(int status) {
    return "http://127.0.0.1:" + endpoint.getAddress().getPort() + "/" + status;
  }

  private static void createWebhook(String name, String topic, int status) throws Exception {
    console.post(
        "/webhook",
        "{'name':'%s','topics':['%s'],'restricted':false,'url':'%s','max_deliveries':1}"
            .formatted(name, topic, urlReturning(status)),
        201);
  }

  @Test
  void createdWebhookShowsItsAttemptsAndResendsEvents() throws Exception {
    console.allowFailedRequests();
    console.createTopic("invoices");
    console.open("webhooks");
    console.click("Create a webhook");
    console.field("Name").fill("acme");
    console.field("Endpoint URL").fill(urlReturning(200));
    console.field("Topics").fill("invoices");
    console.text("Advanced settings").click();
    console.field("Custom headers").fill("X-Tenant: a:b");
    console.click("Create");
    assertThat(console.dialog()).containsText("an operator can set restricted to false");
    console.field("Allowed addresses").selectOption("false");
    console.click("Create");
    assertThat(console.status()).hasText("Healthy");
    assertThat(console.text(urlReturning(200))).isVisible();

    console.post("/events?topic=invoices", "{'id':'invoice-1','value':{'total':17}}", 201);

    assertThat(console.rows("Attempts")).containsText("<b>a:b</b>");
    assertThat(console.stat("Delivered")).hasText("1");
    console.click("invoice-1");
    assertThat(console.dialog()).containsText("total: 17");
    console.click("Close");
    console.click("Resend");
    console.click("Resend the event");
    assertThat(console.stat("Delivered")).hasText("2");
    console.click("Resend a time range");
    console.field("Since").fill("2020-01-01T00:00");
    console.click("Count the events");
    assertThat(console.plan()).containsText("1 ");
    console.click("Resend events");
    assertThat(console.text("1 event will be sent again.")).isVisible();
    assertThat(console.stat("Success rate")).hasText("100% of 3 attempts");
    console.search("Event id", "invoice-2");
    assertThat(console.text("No matching attempts")).isVisible();
    console.search("Event id", "invoice-1");
    assertThat(console.rows("Attempts")).hasCount(3);
    console.click("Failed");
    assertThat(console.text("No matching attempts")).isVisible();
  }

  @Test
  void failingWebhookIsFoundFromTheOverviewAndRepaired() throws Exception {
    console.createTopic("disputes");
    createWebhook("broken", "disputes", 400);
    console.post("/events?topic=disputes", "{'value':1}", 201);
    console.open("webhook/c1/broken");
    assertThat(console.stat("Dead letters")).hasText("1");
    console.open("");

    console.problem("Webhook \"broken\" has ").click();
    assertThat(console.rows("Dead jobs")).hasCount(1);
    console.link("Attempts").click();
    console.click("Send a test");
    assertThat(console.text("The test failed: the endpoint returned 400")).isVisible();
    console.click("Edit");
    console.field("Endpoint URL").fill(urlReturning(200));
    console.click("Save");
    assertThat(console.text("The settings were saved.")).isVisible();
    console.link("Dead 1").click();
    console.click("Redrive");

    assertThat(console.stat("Delivered")).hasText("1");
    assertThat(console.status()).hasText("Healthy");
  }

  @Test
  void unreachableEndpointIsShownAsDown() throws Exception {
    console.post(
        "/webhook",
        "{'name':'unreachable','topics':['quakes'],'from':'earliest','restricted':false,'url':'http://127.0.0.1:1'}",
        201);

    console.open("queue/c1/unreachable");

    assertThat(console.status()).hasText("Down");
    console.open("");
    assertThat(console.problem("Webhook \"unreachable\" is down: ")).isVisible();
    console.open("nowhere");
    console.api().delete("/webhook/unreachable?force=true").expect(204);
  }

  @Test
  void secretIsHiddenUntilRevealedAndCanBeRotated() throws Exception {
    createWebhook("signed", "quakes", 200);
    String secret = console.api().get("/webhook/signed").expect(200).required("secret").asString();
    console.open("webhook/c1/signed");
    assertThat(console.button("Reveal")).isVisible();
    assertThat(console.page().content()).doesNotContain(secret);
    console.click("Reveal");
    assertThat(console.text(secret)).isVisible();

    console.click("Rotate");
    console.click("Rotate the secret");

    assertThat(console.text("whsec_")).not().hasText(secret);
  }

  @Test
  void webhooksOfATopicArePagedAndSearched() throws Exception {
    console.createTopic("tenants");
    for (int i = 10; i < 37; i++) {
      createWebhook("tenant-" + i, "tenants", 200);
    }

    console.open("topic/c1/tenants/readers");

    assertThat(console.button("Healthy 27")).isVisible();
    assertThat(console.rows("Webhooks")).hasCount(25);
    console.click("Next");
    assertThat(console.rows("Webhooks")).hasCount(2);
    console.search("Name or URL", "tenant-1");
    assertThat(console.rows("Webhooks")).hasCount(10);
  }

  @Test
  void incomingWebhookIsCreatedReportsRejectionsAndIsDeleted() throws Exception {
    console.createTopic("pushes");
    console.open("webhooks/incoming");
    console.click("Create an incoming webhook");
    console.field("Name").fill("repository");
    console.field("Topic").fill("pushes");
    console.field("Verification").selectOption("github");
    console.field("Secret").fill("0123456789abcdef");
    console.click("Create");
    assertThat(console.text(console.server().url().resolve("/ingest/repository").toString()))
        .isVisible();

    console.api().post("/ingest/repository", Api.object()).expect(401);

    console.open("");
    console.problem("Incoming webhook \"repository\" is rejecting requests.").click();
    assertThat(console.rows("Recent rejections")).containsText("invalid_signature");
    console.click("Edit");
    console.field("Key from").fill("/repository/name");
    console.click("Save");
    assertThat(console.text("/repository/name")).isVisible();
    console.click("Replace the secret");
    console.field("Secret").fill("fedcba9876543210");
    console.click("Replace");
    assertThat(console.text("Old secret expires")).isVisible();
    console.deleteResource("incoming webhook", "repository");
    assertThat(console.text("No incoming webhooks yet.")).isVisible();
  }

  @Test
  void endpointWithAPrivateCaIsTrustedOnceItsCertificateIsEntered(@TempDir Path directory)
      throws Exception {
    String certificate =
        console.runInShell(
            """
            cd '%s'
            keytool() { '%s/bin/keytool' "$@" -keystore keys.p12 -storepass secret -alias endpoint; }
            keytool -genkeypair -keyalg EC -dname CN=endpoint -ext san=ip:127.0.0.1
            keytool -exportcert -rfc
            """
                .formatted(directory, System.getProperty("java.home")));
    HttpsServer secure = startWithTls(directory.resolve("keys.p12"), "secret".toCharArray());
    try {
      console.createTopic("private");
      String url = "https://127.0.0.1:" + secure.getAddress().getPort() + "/200";
      console.post(
          "/webhook",
          "{'name':'private','topics':['private'],'restricted':false,'url':'%s'}".formatted(url),
          201);
      console.open("webhook/c1/private/settings");
      console.click("Send a test");
      assertThat(console.text("The test failed")).containsText("certificate");

      console.click("Edit");
      console.text("Advanced settings").click();
      console.field("CA certificate").fill(certificate);
      console.click("Save");
      assertThat(console.property("Trusted CA")).hasText("A private certificate authority");
      console.click("Send a test");

      assertThat(console.text("The test succeeded")).isVisible();
    } finally {
      secure.stop(0);
    }
  }

  private static HttpsServer startWithTls(Path keyStore, char[] password) throws Exception {
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(KeyStore.getInstance(keyStore.toFile(), password), password);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpsServer server = HttpsServer.create(address, 0, "/", WebhookPageIT::respond);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.start();
    return server;
  }
}
