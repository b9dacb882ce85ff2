package io.ottla.service.webhook;

import static io.ottla.service.webhook.ScriptedEndpoint.CLOSE;
import static io.ottla.service.webhook.ScriptedEndpoint.NO_CONTENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.security.tls.TestCertificates;
import io.ottla.service.webhook.EndpointConnection.Route;
import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import io.ottla.state.metadata.Webhook;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ServerSocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When {@link WebhookClient} sends a request on the connection of an earlier one. */
class ConnectionReuseTest {
  private static final List<String> SECRETS = List.of(SigningSecrets.generate());
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final InetAddress[] resolved = {LOOPBACK};
  private final EndpointPolicy policy =
      new EndpointPolicy(true, List.of(), List.of("open.example"), _ -> resolved);
  private final WebhookClient client =
      TestWebhookClients.of(policy, HangTimeout.DURATION, HangTimeout.DURATION);
  private final ScriptedEndpoint endpoint = new ScriptedEndpoint(ServerSocketFactory.getDefault());
  private final Webhook webhook = new Webhook("http://shop.example:" + endpoint.port(), SECRETS, 0);

  ConnectionReuseTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    client.idleConnections.close();
    endpoint.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        NO_CONTENT,
        "HTTP/1.1 100 Continue||HTTP/1.1 200 OK|Content-Length: 0||",
        "HTTP/1.1 200 OK|Content-Length: 1000||*",
        "HTTP/1.1 500 Error|Transfer-Encoding: chunked||3e8|*|0|Trailer: x||",
        "HTTP/1.1 408 Timeout|Content-Length: 0||",
        "HTTP/1.1 307 Moved|Location: /other|Set-Cookie: a=b|Content-Length: 0||",
        "HTTP/1.1 401 Who|WWW-Authenticate: Basic|Content-Length: 0||",
        "HTTP/1.1 503 Later|Retry-After: 1|Content-Length: 0||"
      })
  void completeResponseKeepsTheConnectionAndChangesNoLaterRequest(String response) {
    endpoint.respond(NO_CONTENT, response.replace("*", "x".repeat(1000)));

    post(webhook);
    post(webhook);

    assertThat(post(webhook).status()).isEqualTo(204);
    assertThat(endpoint.connectionsOfRequests()).containsExactly(0, 0, 0);
    assertThat(endpoint.requests.getLast().headers().keySet())
        .containsExactly(
            "Content-Length",
            "Host",
            "User-Agent",
            "webhook-id",
            "webhook-signature",
            "webhook-timestamp");
  }

  @Test
  void largeRequestKeepsTheConnection() {
    var large = new WebhookMessage("msg_1", Map.of(), new byte[1 << 20]);

    client.post(webhook, large);
    client.post(webhook, large);

    assertThat(endpoint.connectionsOfRequests()).containsExactly(0, 0);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HTTP/1.1 200 OK|Connection: close|Content-Length: 0||",
        "HTTP/1.0 200 OK|Content-Length: 0||",
        "HTTP/1.1 200 OK|Content-Length: 1|Content-Length: 2||ab",
        "HTTP/1.1 200 OK|Content-Length: 0||HTTP/1.1 410 Surplus|Content-Length: 0||",
        "HTTP/1.1 200 OK|Content-Length: 99999999||*",
        "HTTP/1.1 200 OK|Transfer-Encoding: chunked||1;*",
        "HTTP/1.1 200 OK||*"
      })
  void doubtfulOrLongResponseEndsTheConnection(String response) {
    endpoint.respond(response.replace("*", "x".repeat(100_000)));

    assertThat(post(webhook).status()).isEqualTo(200);
    assertThat(post(webhook).status()).isEqualTo(204);

    assertThat(endpoint.connectionsOfRequests()).containsExactly(0, 1);
    await().until(endpoint.connections.getFirst()::isClosed);
  }

  @Test
  void bodyThatNeverEndsIsAbandoned() {
    var noWait = TestWebhookClients.of(policy, HangTimeout.DURATION, Duration.ZERO);
    endpoint.respond("HTTP/1.1 200 OK|Content-Length: 9||part");

    assertThat(noWait.post(webhook, WebhookMessage.test(new UUID(0, 1))).attempt().status())
        .isEqualTo(200);
    await().until(endpoint.connections.getFirst()::isClosed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"HTTP/1.1 102 Wait||", "HTTP/1.1 200 OK|", "a:|"})
  void endlessHeadIsInvalid(String repeated) {
    endpoint.respond((repeated.equals("a:|") ? "HTTP/1.1 200 OK|" : "") + repeated.repeat(5000));

    assertThat(post(webhook).detail()).isEqualTo("the endpoint did not send a valid HTTP response");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "HTTP/1.1 408 Timeout|Content-Length: 0||"})
  void connectionThatTheEndpointClosedWhileIdleFailsNoAttempt(String lastBytes)
      throws IOException, InterruptedException {
    post(webhook);
    try (Socket idle = endpoint.connections.getFirst()) {
      ScriptedEndpoint.write(idle, lastBytes);
    }
    endpoint.awaitEnd(0);

    assertThat(post(webhook).status()).isEqualTo(204);
    assertThat(endpoint.connectionsOfRequests()).containsExactly(0, 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {CLOSE, "HTTP/1.1 408 Timeout|Connection: close||" + CLOSE})
  void requestThatCrossesTheCloseOfItsConnectionIsSentAgainUnchanged(String lastBytes) {
    endpoint.respond(NO_CONTENT, lastBytes);
    post(webhook);

    assertThat(post(webhook).status()).isEqualTo(204);
    assertThat(endpoint.connectionsOfRequests()).containsExactly(0, 0, 1);
    assertThat(endpoint.requests.get(2).headers()).isEqualTo(endpoint.requests.get(1).headers());
  }

  @Test
  void failureOnANewConnectionIsNotRepeated() {
    endpoint.respond(NO_CONTENT, CLOSE, CLOSE, CLOSE);
    post(webhook);

    assertThat(post(webhook).status()).isZero();
    assertThat(post(webhook).status()).isZero();

    assertThat(endpoint.connectionsOfRequests()).containsExactly(0, 0, 1, 2);
  }

  @Test
  void requestWhoseResponseHasBegunIsNotRepeated() {
    endpoint.respond(NO_CONTENT, "HTTP/1.1 200 OK|" + CLOSE);
    post(webhook);

    assertThat(post(webhook).status()).isZero();
    assertThat(endpoint.connectionsOfRequests()).containsExactly(0, 0);
  }

  @Test
  void openConnectionDoesNotBypassThePolicy() {
    post(webhook);

    assertThat(post(webhook(webhook.url(), Optional.empty(), true)).detail())
        .contains("must use https");
    resolved[0] = InetAddress.ofLiteral("10.0.0.1");
    assertThat(post(webhook).detail()).contains("must use https");

    assertThat(endpoint.requests).hasSize(1);
  }

  @Test
  void restrictedWebhookDoesNotShareAConnectionWithAnUnrestrictedOne() {
    String url = "http://open.example:" + endpoint.port();

    for (boolean isRestricted : List.of(false, true, false, true)) {
      post(webhook(url, Optional.empty(), isRestricted));
    }

    assertThat(endpoint.connectionsOfRequests()).containsExactly(0, 1, 0, 1);
  }

  @Test
  void tlsConnectionServesOnlyItsOwnHostAndAuthority(@TempDir Path directory) throws IOException {
    var authority = Optional.of(Files.readString(TestCertificates.copyTo(directory).certificate()));
    var other =
        Optional.of(
            Files.readString(
                TestCertificates.createAuthority(directory.resolve("other")).certificate()));
    try (var tls =
        new ScriptedEndpoint(ScriptedEndpoint.serverContext(directory).getServerSocketFactory())) {
      String url = "https://localhost:" + tls.port();
      assertThat(post(webhook(url, authority, false)).status()).isEqualTo(204);

      assertThat(post(webhook(url, other, false)).detail()).contains("certification path");
      assertThat(post(webhook(url, Optional.empty(), false)).detail())
          .contains("certification path");
      assertThat(post(webhook("https://bank.example:" + tls.port(), authority, false)).detail())
          .contains("matching bank.example");
      assertThat(post(webhook(url + "/second", authority, false)).status()).isEqualTo(204);
      tls.connections.getFirst().close();
      assertThat(post(webhook(url, authority, false)).status()).isEqualTo(204);

      assertThat(tls.connectionsOfRequests()).containsExactly(0, 0, 4);
    }
  }

  @Test
  void connectionIsTakenOnlyIfItsPeerIsAnAllowedAddress() throws IOException {
    var idle = new IdleConnections(() -> 0);
    EndpointConnection connection = connect();
    InetAddress other = InetAddress.ofLiteral("8.8.8.8");
    idle.add(connection);

    assertThat(idle.take(connection.route(), List.of(other))).isEmpty();
    assertThat(idle.take(connection.route(), List.of(other, LOOPBACK))).contains(connection);
    assertThat(idle.take(connection.route(), List.of(LOOPBACK))).isEmpty();
    connection.close();
  }

  @Test
  void idleConnectionsAreBoundedInNumberAndAge() throws IOException {
    var nowNanos = new AtomicLong();
    var idle = new IdleConnections(nowNanos::get);
    List<EndpointConnection> connections = new ArrayList<>();
    EndpointConnection open = connect();
    for (int i = 0; i <= IdleConnections.MAX_CONNECTIONS; i++) {
      connections.add(new EndpointConnection(open.route(), LOOPBACK, new Socket(), open.http()));
      idle.add(connections.getLast());
    }

    assertThat(connections)
        .filteredOn(each -> each.tcpSocket().isClosed())
        .containsExactly(connections.getFirst());

    nowNanos.set(IdleConnections.MAX_IDLE_TIME.toNanos() + 1);
    idle.closeExpired();
    assertThat(connections).allMatch(each -> each.tcpSocket().isClosed());

    idle.close();
    idle.add(open);
    assertThat(open.tcpSocket().isClosed()).isTrue();
  }

  private EndpointConnection connect() throws IOException {
    var route = new Route(EndpointAddress.parse(webhook.url()), Optional.empty(), false);
    return EndpointConnection.open(route, List.of(LOOPBACK), policy, new CompletableFuture<>());
  }

  private static Webhook webhook(String url, Optional<String> authority, boolean isRestricted) {
    return new Webhook(url, SECRETS, 0, Map.of(), List.of(), authority, isRestricted);
  }

  private DeliveryAttempt post(Webhook target) {
    return client.post(target, new WebhookMessage("msg_1", Map.of(), new byte[1])).attempt();
  }
}
