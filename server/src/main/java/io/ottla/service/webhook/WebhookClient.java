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
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.SocketFactory;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * A minimal HTTP client that sends each webhook request on a new connection and reads only the
 * status line and headers of the response. The JDK's client is unsuitable because it would resolve
 * the host again after {@link EndpointPolicy} has validated it. Thread-safe.
 *
 * @param timeout the maximum time from the first connection attempt to the end of the response
 *     headers
 */
public record WebhookClient(
    EndpointPolicy policy, Duration timeout, Supplier<SocketFactory> tlsSocketFactory) {
  private static final int MAX_HEADER_BYTES = 32 * 1024;
  private static final int CONNECT_TIMEOUT_MS = 5000;
  private static final Pattern STATUS_LINE = Pattern.compile("HTTP/1\\.[01] ([1-5]\\d\\d)");
  private static final Pattern RETRY_AFTER = Pattern.compile("(?im)^retry-after:(.*)$");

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
    this(policy, Duration.ofSeconds(20), SSLSocketFactory::getDefault);
  }

  /** Sends the message and blocks for the response. I/O failures are returned as status 0. */
  DeliveryAttempt post(Webhook webhook, WebhookMessage message) {
    try {
      List<InetAddress> addresses = policy.resolveAndValidate(webhook.url());
      EndpointAddress endpoint = EndpointAddress.parse(webhook.url());
      var finished =
          new CompletableFuture<Boolean>()
              .completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS);
      try {
        Socket plainSocket = connect(addresses, endpoint.port(), finished);
        Socket socket =
            endpoint.isTls()
                ? wrapWithTls(plainSocket, endpoint.host(), endpoint.port())
                : plainSocket;
        return exchange(socket, message.requestHeader(webhook, Instant.now()), message.body());
      } catch (IOException e) {
        throw finished.isDone()
            ? new IOException("no response within " + timeout.toSeconds() + " s", e)
            : e;
      } finally {
        finished.complete(true);
      }
    } catch (IOException e) {
      return new DeliveryAttempt(
          Instant.now(), 0, ServiceError.abbreviate(String.valueOf(e.getMessage())), 0);
    }
  }

  /**
   * Reads the response while another thread writes the request, because an endpoint may respond and
   * disconnect without reading the body (RFC 9112, section 9.5).
   */
  private static DeliveryAttempt exchange(Socket socket, String header, byte[] body)
      throws IOException {
    InputStream in = new BufferedInputStream(socket.getInputStream());
    var written =
        CompletableFuture.runAsync(
            () -> writeRequest(socket, header, body), Thread::startVirtualThread);
    DeliveryAttempt attempt = readResponse(in);
    if (DeliveryOutcome.of(attempt) == DeliveryOutcome.ACCEPTED) {
      // The endpoint may still be reading. The timeout ends this wait by closing the socket.
      written.join();
    }
    return attempt;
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

  private Socket wrapWithTls(Socket plainSocket, String host, int port) throws IOException {
    var socket =
        (SSLSocket)
            ((SSLSocketFactory) tlsSocketFactory.get()).createSocket(plainSocket, host, port, true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  private static DeliveryAttempt readResponse(InputStream in) throws IOException {
    StringBuilder headers = new StringBuilder();
    int next = in.read();
    for (int bytesRead = 0;
        next >= 0 && bytesRead < MAX_HEADER_BYTES;
        bytesRead++, next = in.read()) {
      if (next != '\r' && headers.append((char) next).indexOf("\n\n", headers.length() - 2) >= 0) {
        Matcher statusLine = STATUS_LINE.matcher(headers);
        if (!statusLine.lookingAt()) {
          break;
        }
        int status = Integer.parseInt(statusLine.group(1));
        if (status >= 200) {
          return new DeliveryAttempt(
              Instant.now(), status, "status " + status, retryAfterMs(headers));
        }
        headers.setLength(0);
      }
    }
    throw new IOException("the endpoint did not send a valid HTTP response");
  }

  private static long retryAfterMs(CharSequence headers) {
    Matcher header = RETRY_AFTER.matcher(headers);
    String text = header.find() ? header.group(1).strip() : "0";
    try {
      Duration delay =
          text.matches("\\d{1,12}")
              ? Duration.ofSeconds(Long.parseLong(text))
              : Duration.between(
                  Instant.now(), DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from));
      return Math.clamp(delay.toMillis(), 0, Duration.ofDays(1).toMillis());
    } catch (DateTimeParseException e) {
      return 0;
    }
  }
}
