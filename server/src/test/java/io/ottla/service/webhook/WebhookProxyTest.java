package io.ottla.service.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ottla.platform.http.ForwardProxy;
import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import io.ottla.state.metadata.Webhook;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.net.ServerSocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends webhooks through a proxy. One scripted server is both the proxy and its tunnel's end. */
class WebhookProxyTest {
  private static final String TUNNEL = "HTTP/1.1 200 Connection established||";
  private static final Map<String, List<String>> ADDRESSES =
      Map.of(
          "proxy.example", List.of("127.0.0.1"),
          "local.example", List.of("127.0.0.1"),
          "shop.example", List.of("8.8.8.8", "2001:4860::1"),
          "internal.example", List.of("10.0.0.1"));

  private final ScriptedEndpoint proxy = new ScriptedEndpoint(ServerSocketFactory.getDefault());
  private final WebhookClient client =
      TestWebhookClients.of(
          new EndpointPolicy(true, List.of("shop.example"), List.of(), WebhookProxyTest::resolve)
              .withProxy(
                  Optional.of(
                      ForwardProxy.parse("http://ada:p%40ss@proxy.example:" + proxy.port()))),
          HangTimeout.DURATION);

  WebhookProxyTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    client.idleConnections.close();
    proxy.close();
  }

  @Test
  void tunnelLeadsToTheCheckedAddressAndIsReused() {
    proxy.respond(TUNNEL);

    assertThat(post("http://shop.example/hook").status()).isEqualTo(204);
    assertThat(post("http://shop.example/hook").status()).isEqualTo(204);

    assertThat(proxy.connectionsOfRequests()).containsExactly(0, 0, 0);
    assertThat(header("Host")).containsExactly("8.8.8.8:80", "shop.example", "shop.example");
    assertThat(header("Proxy-Authorization")).containsExactly("Basic YWRhOnBAc3M=", null, null);
  }

  @Test
  void deniedTunnelIsNotTheResponseOfTheEndpoint() {
    proxy.respond("HTTP/1.1 502 Bad Gateway||", "HTTP/1.1 410 Gone||");

    DeliveryAttempt attempt = post("https://shop.example/hook");

    assertThat(attempt.status()).isZero();
    assertThat(attempt.detail())
        .isEqualTo(
            "the webhook_proxy opened no tunnel: CONNECT [2001:4860:0:0:0:0:0:1]:443 got status"
                + " 410");
  }

  @Test
  void forbiddenEndpointDoesNotReachTheProxy() {
    assertThat(post("https://internal.example/").detail()).contains("public address");
    assertThat(proxy.connections).isEmpty();
  }

  @Test
  void allowedPrivateEndpointIsReachedDirectly() {
    assertThat(post("http://local.example:" + proxy.port()).status()).isEqualTo(204);
    assertThat(header("Host")).containsExactly("local.example:" + proxy.port());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "proxy:3128",
        "https://proxy:3128",
        "http://proxy",
        "http://proxy:3128/path",
        "http://(hidden)@proxy:3128"
      })
  void malformedUrlIsRejected(String url) {
    assertThatIllegalArgumentException().isThrownBy(() -> ForwardProxy.parse(url));
  }

  @Test
  void textOfAProxyHidesItsCredentials() {
    assertThat(ForwardProxy.parse("http://ada:secret@proxy:3128/"))
        .hasToString("http://(hidden)@proxy:3128");
  }

  private static InetAddress[] resolve(String host) {
    return ADDRESSES.get(host).stream().map(InetAddress::ofLiteral).toArray(InetAddress[]::new);
  }

  private List<String> header(String name) {
    return proxy.requests.stream().map(request -> request.headers().get(name)).toList();
  }

  private DeliveryAttempt post(String url) {
    var webhook = new Webhook(url, List.of(SigningSecrets.generate()), 0);
    return client.post(webhook, WebhookMessage.test(new UUID(0, 1))).attempt();
  }
}
