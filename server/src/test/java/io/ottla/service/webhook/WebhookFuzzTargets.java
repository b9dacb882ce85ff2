package io.ottla.service.webhook;

import static io.ottla.fuzz.FuzzInputs.require;

import io.ottla.fuzz.FuzzInputs;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;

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

  private static List<byte[]> responses() {
    return FuzzInputs.texts(
        "HTTP/1.1 204 No Content\r\nConnection: keep-alive\r\n\r\n",
        "HTTP/1.1 100 Continue\r\n\r\n"
            + "HTTP/1.1 200 OK\r\n"
            + "Content-Length: 2\r\n"
            + "Content-Type: text/plain\r\n\r\n"
            + "ok",
        "HTTP/1.1 429 Too Many Requests\r\n"
            + "Retry-After: 120\r\n"
            + "Transfer-Encoding: chunked\r\n\r\n"
            + "4;a=b\r\n"
            + "slow\r\n"
            + "0\r\n"
            + "X: y\r\n\r\n",
        "HTTP/1.0 503 Unavailable\r\n"
            + "Retry-After: Fri, 31 Dec 2100 23:59:59 GMT\r\n"
            + "X: a\r\n"
            + " b\r\n\r\n"
            + "later",
        "HTTP/1.1 408 Timeout\r\nContent-Encoding: gzip\r\nContent-Length: 0\r\n\r\n",
        "HTTP/1.1 410 Gone\r\nContent-Length: 1500\r\n\r\n" + "x".repeat(1500));
  }

  private static boolean receive(byte[] response) throws IOException {
    var client = new WebhookClient(POLICY);
    var route =
        new EndpointConnection.Route(EndpointAddress.parse(WEBHOOK.url()), Optional.empty(), false);
    try (var socket = new InMemorySocket(response)) {
      client.idleConnections.add(
          new EndpointConnection(route, socket, new OutboundConnection(socket)));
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
