package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ottla.platform.memory.CacheBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Rejections;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.tls.TestCertificates;
import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import io.ottla.service.webhook.WebhookClient.Exchange;
import io.ottla.state.metadata.Webhook;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WebhookClientTest {
  private static final List<String> SECRETS = List.of(SigningSecrets.generate());
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final EndpointPolicy PUBLIC_POLICY =
      new EndpointPolicy(false, List.of("10.9.9.9"), List.of());
  private static final EndpointPolicy LOOPBACK_POLICY =
      new EndpointPolicy(true, List.of(), List.of(), _ -> new InetAddress[] {LOOPBACK});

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
  void rejectsInternalAddressesAndMalformedUrls(String host) {
    assertThatThrownBy(() -> PUBLIC_POLICY.resolveAndValidate("https://" + host, false))
        .isInstanceOf(IOException.class);
  }

  @Test
  void requiresTlsUnlessHostIsAllowlisted() throws IOException {
    for (String url :
        List.of("https://172.32.0.1/a?b", "https://[2606:4700::1111]:8443", "http://10.9.9.9")) {
      assertThat(PUBLIC_POLICY.resolveAndValidate(url, false)).hasSize(1);
    }
    assertThatThrownBy(() -> PUBLIC_POLICY.resolveAndValidate("http://8.8.8.8", false))
        .hasMessageContaining("must use https");
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, 127.0.0.1, true",
    "127.0.0.1, 2130706433, true",
    "127.0.0.1, alias.example, true",
    "127.0.0.1, [::1], true",
    "127.0.0.1, [::ffff:127.0.0.1], true",
    "127.0.0.1, 0.0.0.0, true",
    "127.0.0.1, [::], true",
    "127.0.0.1, 127.0.0.2, false",
    "0.0.0.0, 127.9.0.1, true",
    "0.0.0.0, [::1], true",
    "::, 127.0.0.1, true",
    "0.0.0.0, 203.0.113.1, false",
    "203.0.113.1, alias.example, true",
    "203.0.113.1, 0.0.0.0, false",
    "alias.example, 203.0.113.1, true",
    "gone.example, 127.0.0.1, false"
  })
  void exemptHostIsRefusedIfItReachesAnOwnListener(String bound, String host, boolean isRefused)
      throws IOException {
    EndpointPolicy policy = policyWithListener(bound, host);

    Throwable failure = catchThrowable(() -> policy.resolveAndValidate("http://" + host, false));

    if (isRefused) {
      assertThat(failure).hasMessageContaining("listener of this Ottla deployment");
    } else {
      assertThat(failure).isNull();
    }
    assertThat(policy.resolveAndValidate("http://" + host + ":81", false)).isNotEmpty();
  }

  @Test
  void wildcardListenerHasTheAddressOfEveryInterface() throws IOException {
    for (InetAddress address :
        NetworkInterface.networkInterfaces().flatMap(NetworkInterface::inetAddresses).toList()) {
      EndpointPolicy policy =
          new EndpointPolicy(
                  false,
                  List.of("machine"),
                  List.of(),
                  host ->
                      new InetAddress[] {
                        host.equals("machine") ? address : InetAddress.ofLiteral(host)
                      })
              .withOwnHosts(_ -> List.of("0.0.0.0"));

      assertThatThrownBy(() -> policy.resolveAndValidate("http://machine", false))
          .hasMessageContaining("listener of this Ottla deployment");
    }
  }

  /** Returns a policy for a deployment that listens on port 80. It looks up no names. */
  private static EndpointPolicy policyWithListener(String bound, String exemptHost) {
    EndpointPolicy.Resolver resolver =
        host ->
            switch (host) {
              case "gone.example" -> throw new UnknownHostException(host);
              case "alias.example" ->
                  new InetAddress[] {InetAddress.ofLiteral("203.0.113.1"), LOOPBACK};
              default -> new InetAddress[] {InetAddress.ofLiteral(host)};
            };
    return new EndpointPolicy(true, List.of(), List.of(exemptHost), resolver)
        .withOwnHosts(port -> port == 80 ? List.of(bound) : List.of());
  }

  @Test
  void rejectsDnsRebindingToInternalAddress() throws IOException {
    List<InetAddress> addresses = new ArrayList<>(List.of(InetAddress.ofLiteral("8.8.8.8")));
    var policy =
        new EndpointPolicy(false, List.of(), List.of(), _ -> addresses.toArray(InetAddress[]::new));
    try (ServerSocket internalServer = new ServerSocket(0, 1, LOOPBACK)) {
      String url = "https://shop.example:" + internalServer.getLocalPort();
      assertThat(policy.resolveAndValidate(url, false)).hasSize(1);

      addresses.addFirst(LOOPBACK);

      assertThat(post(new WebhookClient(policy, InstantSource.system()), url, 1).detail())
          .contains("public address");
      internalServer.setSoTimeout(1);
      assertThatThrownBy(internalServer::accept).isInstanceOf(SocketTimeoutException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30 << 20})
  void timesOutWhenEndpointNeitherReadsNorResponds(int bodyBytes) throws IOException {
    try (ServerSocket unresponsiveServer = new ServerSocket(0, 1, LOOPBACK)) {
      var client = TestWebhookClients.of(LOOPBACK_POLICY, Duration.ofMillis(200));

      assertThat(
              post(client, "http://shop.example:" + unresponsiveServer.getLocalPort(), bodyBytes)
                  .detail())
          .startsWith("no response within");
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
          HTTP/1.1 503 No|Retry-After: Sunday, 01-Jan-68 00:00:00 GMT|| ~ 503 ~ 86400000
          HTTP/1.1 503 No|Retry-After: Fri Jan  1 00:00:00 2100||      ~ 503 ~ 86400000
          HTTP/1.1 503 No|Retry-After: Sun Nov  6 08:49:37 1994||      ~ 503 ~ 0
          HTTP/1.1 503 No|Retry-After: 31 Dec 9999 23:59:59 GMT||      ~ 503 ~ 86400000
          HTTP/1.1 503 No|Retry-After: 1 Jan 999999999 00:00:00 GMT||  ~ 503 ~ 0
          HTTP/1.1 503 No|Retry-After: 99999999999999999999||          ~ 503 ~ 86400000
          HTTP/1.1 503 No|Retry-After: soon||                          ~ 503 ~ 0
          HTTP/1.1 200 OK|Spaced : x||                                 ~ 200 ~ 0
          HTTP/1.1 000 None||                                          ~ 0   ~ 0
          HTTP/1.1 999 Odd||                                           ~ 0   ~ 0
          HTTP/1.1 200 OK|Truncated: x|                                ~ 0   ~ 0
          SSH-2.0||                                                    ~ 0   ~ 0
          HTTP/1.1 200 OK|Long: *||                                    ~ 0   ~ 0
          """)
  void readsStatusAndRetryAfterOfResponse(String response, int status, long retryAfterMs)
      throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
      serveResponse(server, response.replace("|", "\r\n").replace("*", "x".repeat(50_000)));

      DeliveryAttempt attempt =
          post(
              new WebhookClient(LOOPBACK_POLICY, InstantSource.system()),
              "http://shop.example:" + server.getLocalPort(),
              1);

      assertThat(attempt.detail())
          .isEqualTo(
              status == 0 ? "the endpoint did not send a valid HTTP response" : "status " + status);
      assertThat(attempt.retryAfterMs()).isEqualTo(retryAfterMs);
    }
  }

  @Test
  void cacheOfAuthoritiesIsBoundedByTheirSize(@TempDir Path directory) throws Exception {
    TestCertificates.copyTo(directory);
    String authority = Files.readString(directory.resolve("ca.pem"));
    Map<String, SSLSocketFactory> factories = new HashMap<>();
    int capacity = CacheBudget.PRIVATE_AUTHORITIES.bytes() / 78_000;
    for (int i = 0; i < capacity + 40; i++) {
      String pem = authority + " ".repeat(8_000 - authority.length() - i);
      factories.put(pem, PrivateAuthorities.socketFactory(pem));
    }

    int cached = 0;
    for (var entry : factories.entrySet()) {
      cached += entry.getValue().equals(PrivateAuthorities.socketFactory(entry.getKey())) ? 1 : 0;
    }

    assertThat(cached).isLessThanOrEqualTo(capacity);
  }

  @Test
  void requiresTrustedCertificateThatMatchesHost(@TempDir Path directory) throws Exception {
    TestCertificates.copyTo(directory);
    SSLContext tls = ScriptedEndpoint.serverContext(directory);
    String authority = Files.readString(directory.resolve("ca.pem"));
    String privateKey = Files.readString(directory.resolve("server-key.pem"));
    assertThatThrownBy(() -> PrivateAuthorities.validate(authority + privateKey))
        .isInstanceOf(ServiceException.class);
    try (ServerSocket server = tls.getServerSocketFactory().createServerSocket(0, 5, LOOPBACK)) {
      serveResponse(server, "HTTP/1.1 200 OK\r\n\r\n");
      String port = ":" + server.getLocalPort();

      assertThat(postTrusting(authority, "https://localhost" + port).status()).isEqualTo(200);
      assertThat(postTrusting(authority, "https://bank.example" + port).detail())
          .contains("matching bank.example");
      assertThat(
              post(
                      new WebhookClient(LOOPBACK_POLICY, InstantSource.system()),
                      "https://localhost" + port,
                      1)
                  .detail())
          .contains("certification path");
    }
  }

  @Test
  void acceptsUnderscoreInHostName() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
      serveResponse(server, "HTTP/1.1 200 OK\r\n\r\n");
      var client = new WebhookClient(LOOPBACK_POLICY, InstantSource.system());
      String authority = "shop_web_1:" + server.getLocalPort();

      assertThat(post(client, "http://" + authority, 1).detail()).isEqualTo("status 200");
      assertThat(post(client, "https://" + authority, 1).detail()).contains("underscore");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readsResponseThatPrecedesTheEndOfTheBody(boolean readsBody) throws Exception {
    int bodyBytes = 16 << 20;
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
      String url = "http://shop.example:" + server.getLocalPort();
      var attempt =
          new FutureTask<>(() ->
              post(new WebhookClient(LOOPBACK_POLICY, InstantSource.system()), url, bodyBytes));
      Thread.startVirtualThread(attempt);

      try (Socket socket = server.accept()) {
        socket.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
        socket.getInputStream().skipNBytes(readsBody ? bodyBytes : 1);
      }

      assertThat(attempt.get().detail()).isEqualTo("status 200");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      textBlock =
          """
          Content-Length: 3||badtail                        ~ bad
          Content-Length: 9||short                          ~ short
          Content-Length: 9999||**                          ~ *
          Transfer-Encoding: chunked||2;x=y|no|3| id|0||    ~ no id
          Transfer-Encoding: chunked||200|**|0||            ~ *
          Transfer-Encoding: chunked||2|no|junk|more        ~ no
          Content-Length: many||text                        ~ ''
          Transfer-Encoding: gzip||text                     ~ ''
          Server: x||until the end                          ~ until the end
          """)
  void readsOnlyTheStartOfTheBody(String response, String expected) throws IOException {
    String longest = "x".repeat(256);
    String text = ("HTTP/1.1 400 Bad|" + response).replace("|", "\r\n").replace("*", longest);
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
      serveResponse(server, text);
      var client =
          TestWebhookClients.of(LOOPBACK_POLICY, HangTimeout.DURATION, HangTimeout.DURATION);
      var webhook = new Webhook("http://shop.example:" + server.getLocalPort(), SECRETS, 0);

      Exchange exchange = client.post(webhook, WebhookMessage.test(new UUID(0, 1)));

      assertThat(exchange.attempt().status()).isEqualTo(400);
      assertThat(exchange.response()).isEqualTo(expected.replace("*", longest));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"http://127.0.0.1:80", "https://rebound", "http://billing", "http://dev:81"})
  void restrictedWebhookHasOnlyItsOwnExemptions(String url) throws IOException {
    var policy =
        new EndpointPolicy(
            true, List.of("billing"), List.of("dev:80"), _ -> new InetAddress[] {LOOPBACK});
    var webhook = new Webhook(url, SECRETS, 0, Map.of(), List.of(), Optional.empty(), true);

    assertThat(
            new WebhookClient(policy, InstantSource.system())
                .post(webhook, WebhookMessage.test(new UUID(0, 1)))
                .attempt()
                .detail())
        .startsWith("an endpoint must use https");
    assertThat(policy.resolveAndValidate(url, false)).hasSize(1);
    assertThat(policy.resolveAndValidate("http://dev", true)).hasSize(1);
  }

  @Test
  void hangingLookupHasItsOwnPlatformThread() throws Exception {
    var lookupThread = new CompletableFuture<Thread>();
    var released = new CompletableFuture<InetAddress[]>();
    var resolver =
        new PlatformThreadResolver(_ ->
            lookupThread.complete(Thread.currentThread())
                ? released.join()
                : new InetAddress[] {LOOPBACK});

    Thread.startVirtualThread(new FutureTask<>(() -> resolver.resolve("hangs")));

    assertThat(lookupThread.get().isVirtual()).isFalse();
    assertThat(resolver.resolve("other")).containsExactly(LOOPBACK);
    released.complete(new InetAddress[0]);
  }

  @Test
  void addressNeedsNoLookup() throws IOException {
    var resolver = new PlatformThreadResolver(_ -> new InetAddress[0], /* maxLookups= */ 0);

    assertThat(resolver.resolve("192.0.2.1")).containsExactly(InetAddress.ofLiteral("192.0.2.1"));
    assertThat(resolver.resolve("[::1]")).containsExactly(InetAddress.ofLiteral("::1"));
    assertThat(Rejections.errorOf(() -> resolver.resolve("name")).code())
        .isEqualTo(ErrorCode.OVERLOADED);
  }

  private static void serveResponse(ServerSocket server, String response) {
    Thread.startVirtualThread(() -> {
      while (!server.isClosed()) {
        try (Socket socket = server.accept()) {
          socket.getOutputStream().write(response.getBytes(UTF_8));
          socket.shutdownOutput();
          socket.getInputStream().readAllBytes();
        } catch (IOException e) {
          // The client disconnected, or the test closed the server socket.
        }
      }
    });
  }

  private static DeliveryAttempt post(WebhookClient client, String url, int bodyBytes) {
    return client
        .post(
            new Webhook(url, SECRETS, 0),
            new WebhookMessage("msg_1", Map.of(), new byte[bodyBytes]))
        .attempt();
  }

  private static DeliveryAttempt postTrusting(String authority, String url) {
    var webhook = new Webhook(url, SECRETS, 0, Map.of(), List.of(), Optional.of(authority), false);
    return new WebhookClient(LOOPBACK_POLICY, InstantSource.system())
        .post(webhook, WebhookMessage.test(new UUID(0, 1)))
        .attempt();
  }
}
