package io.ottla.service.webhook;

import static io.ottla.fuzz.FuzzInputs.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.platform.http.OutboundConnection;
import io.ottla.state.metadata.Webhook;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Fuzzes the responses of a webhook's endpoint. */
public final class WebhookFuzzTargets {
  private static final InetAddress ADDRESS = InetAddress.getLoopbackAddress();

  /**
   * After some responses, the client opens a new connection. That fails, because nothing listens on
   * port 1.
   */
  private static final Webhook WEBHOOK =
      new Webhook("http://127.0.0.1:1/hook", List.of("whsec_" + "A".repeat(32)), 0);

  private static final EndpointPolicy POLICY =
      new EndpointPolicy(true, List.of(), List.of(), _ -> new InetAddress[] {ADDRESS});
  private static final WebhookMessage MESSAGE = new WebhookMessage("msg_1", Map.of(), new byte[1]);

  private WebhookFuzzTargets() {}

  public static List<FuzzTarget> all() {
    return List.of(
        new FuzzTarget(
            "response",
            new Bound(512, 500),
            WebhookFuzzTargets::responses,
            WebhookFuzzTargets::receive));
  }

  /** A vertical bar stands for the end of a line. */
  private static List<byte[]> responses() {
    return Stream.of(
            "HTTP/1.1 204 No Content|Connection: keep-alive||",
            "HTTP/1.1 100 Continue||HTTP/1.1 200 OK|Content-Length: 2|Content-Type: text/plain||ok",
            "HTTP/1.1 429 Slow|Retry-After: 120|Transfer-Encoding: chunked||4;a=b|slow|0|X: y||",
            "HTTP/1.0 503 Unavailable|Retry-After: Fri, 31 Dec 2100 23:59:59 GMT|X: a| b||later",
            // With a day of the week, most changes to the date would make it invalid.
            "HTTP/1.1 503 Unavailable|Retry-After: 1 Jan 2100 00:00:00 +0100||",
            "HTTP/1.1 408 Timeout|Content-Encoding: gzip|Content-Length: 0||",
            "HTTP/1.1 410 Gone|Content-Length: 1500||" + "x".repeat(1500))
        .map(response -> response.replace("|", "\r\n").getBytes(UTF_8))
        .toList();
  }

  private static boolean receive(byte[] response) throws IOException {
    var client = new WebhookClient(POLICY, InstantSource.system());
    var route =
        new EndpointConnection.Route(EndpointAddress.parse(WEBHOOK.url()), Optional.empty(), false);
    try (var socket = new InMemorySocket(response)) {
      client.idleConnections.add(
          new EndpointConnection(route, ADDRESS, socket, new OutboundConnection(socket)));
      WebhookClient.DeliveryAttempt attempt = client.post(WEBHOOK, MESSAGE).attempt();
      require(
          attempt.status() == 0 || (attempt.status() >= 200 && attempt.status() <= 599),
          "the status is final");
      require(
          attempt.retryAfterMs() >= 0 && attempt.retryAfterMs() <= Duration.ofDays(1).toMillis(),
          "the delay is at most a day");
      return attempt.status() != 0;
    }
  }

  /** An idle connection that returns a response, and then ends. */
  private static final class InMemorySocket extends Socket {
    private final InputStream input;

    InMemorySocket(byte[] response) {
      input =
          new ByteArrayInputStream(response) {
            @Override
            public synchronized int available() {
              return 0;
            }
          };
    }

    @Override
    public InputStream getInputStream() {
      return input;
    }

    @Override
    public OutputStream getOutputStream() {
      return OutputStream.nullOutputStream();
    }

    @Override
    public InetAddress getInetAddress() {
      return ADDRESS;
    }
  }
}
