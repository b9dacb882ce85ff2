package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.Webhook;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * A minimal HTTP client that sends each webhook request on a new connection and reads only the
 * start of the response. The JDK's client is unsuitable because it would resolve the host again
 * after {@link EndpointPolicy} has validated it. Thread-safe.
 *
 * @param timeout the maximum duration of a request
 */
public record WebhookClient(EndpointPolicy policy, Duration timeout) {
  private static final int CONNECT_TIMEOUT_MS = 5000;

  /** How long to wait for the body of a successful response, or for one without a known end. */
  private static final long OPTIONAL_BODY_TIMEOUT_MS = 250;

  /**
   * The outcome of one webhook request.
   *
   * @param at when the attempt ended
   * @param status the HTTP status, or 0 if no response was received
   * @param detail a description of the status or failure
   * @param retryAfterMs the delay in the {@code Retry-After} header, capped at one day; 0 if absent
   *     or invalid
   */
  public record DeliveryAttempt(Instant at, int status, String detail, long retryAfterMs) {}

  public WebhookClient(EndpointPolicy policy) {
    this(policy, Duration.ofSeconds(20));
  }

  /**
   * A request's outcome, with the details that are only recorded in the attempt log.
   *
   * @param response the start of the response body
   */
  record Exchange(DeliveryAttempt attempt, Duration duration, String response) {}

  /** Sends the message and blocks for the response. I/O failures are returned as status 0. */
  Exchange post(Webhook webhook, WebhookMessage message) {
    long startNanos = System.nanoTime();
    var finished =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS);
    try {
      Socket socket = open(webhook, finished);
      InputStream in = new BufferedInputStream(socket.getInputStream());
      // An endpoint may respond and disconnect without reading the body (RFC 9112, section 9.5).
      String header = message.requestHeader(webhook, Instant.now());
      var written =
          CompletableFuture.runAsync(
              () -> writeRequest(socket, header, message.body()), Thread::startVirtualThread);
      ResponseHead head = ResponseHead.read(in);
      var attempt =
          new DeliveryAttempt(
              Instant.now(), head.status(), "status " + head.status(), head.retryAfterMs());
      boolean isAccepted = DeliveryOutcome.of(attempt) == DeliveryOutcome.ACCEPTED;
      if (isAccepted) {
        // The endpoint may still be reading. The timeout ends this wait by closing the socket.
        written.join();
      }
      if (isAccepted || !head.isBodyDelimited()) {
        var _ = finished.completeOnTimeout(true, OPTIONAL_BODY_TIMEOUT_MS, TimeUnit.MILLISECONDS);
      }
      String response = head.readStartOfBody(in);
      return new Exchange(attempt, Duration.ofNanos(System.nanoTime() - startNanos), response);
    } catch (IOException e) {
      String detail =
          finished.isDone()
              ? "no response within " + timeout.toSeconds() + " s"
              : ServiceError.abbreviate(String.valueOf(e.getMessage()));
      return new Exchange(
          new DeliveryAttempt(Instant.now(), 0, detail, 0),
          Duration.ofNanos(System.nanoTime() - startNanos),
          "");
    } finally {
      finished.complete(true);
    }
  }

  private Socket open(Webhook webhook, CompletableFuture<?> finished) throws IOException {
    List<InetAddress> addresses = policy.resolveAndValidate(webhook.url(), webhook.restricted());
    EndpointAddress endpoint = EndpointAddress.parse(webhook.url());
    Socket plainSocket = connect(addresses, endpoint.port(), finished);
    return endpoint.isTls()
        ? wrapWithTls(plainSocket, endpoint, webhook.caCertificate())
        : plainSocket;
  }

  private static void writeRequest(Socket socket, String header, byte[] body) {
    try {
      socket.getOutputStream().write(header.getBytes(UTF_8));
      socket.getOutputStream().write(body);
    } catch (IOException e) {
      // The response, or the failure to read one, determines the outcome.
    }
  }

  /**
   * Tries the addresses in order until one accepts the connection. Every socket is closed when
   * {@code finished} completes.
   */
  private static Socket connect(
      List<InetAddress> addresses, int port, CompletableFuture<?> finished) throws IOException {
    Socket socket = new Socket(Proxy.NO_PROXY);
    var _ =
        finished.thenRun(
            () -> {
              try {
                socket.close();
              } catch (IOException e) {
                // A failure to close does not affect the outcome of the request.
              }
            });
    try {
      socket.connect(new InetSocketAddress(addresses.getFirst(), port), CONNECT_TIMEOUT_MS);
      socket.setTcpNoDelay(true);
      return socket;
    } catch (IOException e) {
      if (addresses.size() == 1 || finished.isDone()) {
        throw e;
      }
      return connect(addresses.subList(1, addresses.size()), port, finished);
    }
  }

  private static Socket wrapWithTls(
      Socket plainSocket, EndpointAddress endpoint, Optional<String> caCertificate)
      throws IOException {
    SSLSocketFactory factory =
        caCertificate.isPresent()
            ? PrivateAuthorities.socketFactory(caCertificate.get())
            : (SSLSocketFactory) SSLSocketFactory.getDefault();
    var socket =
        (SSLSocket) factory.createSocket(plainSocket, endpoint.host(), endpoint.port(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }
}
