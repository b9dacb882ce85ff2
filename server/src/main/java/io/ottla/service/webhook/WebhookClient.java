package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.http.OutboundConnection;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.webhook.EndpointConnection.Route;
import io.ottla.state.metadata.Webhook;
import io.ottla.state.webhook.LoggedAttempt;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpHeaders;
import org.eclipse.jetty.http.HttpDateTime;

/**
 * Sends webhook requests, and reuses their connections. Thread-safe.
 *
 * <p>Invariant: a request goes only to an address that {@link EndpointPolicy} has allowed for that
 * very request. It is sent a second time only if a reused connection ends without a response to it.
 */
public final class WebhookClient {
  private static final int MAX_HEAD_BYTES = 32 * 1024;

  /** The rest of a longer body is not read, so its connection cannot be reused. */
  private static final int MAX_BODY_BYTES = 32 * 1024;

  /**
   * A body up to this size fits into the socket's buffer, so writing it does not delay the read.
   */
  private static final int SMALL_BODY_BYTES = 4096;

  static final Duration OPTIONAL_BODY_TIMEOUT = Duration.ofMillis(250);

  final EndpointPolicy policy;
  final IdleConnections idleConnections = new IdleConnections(System::nanoTime);

  /** The wall clock, for signatures, attempts and {@code Retry-After}. */
  final InstantSource clock;

  private final Duration timeout;

  /** How long to wait for a body that is not needed to explain a failure, or has no known end. */
  private final Duration optionalBodyTimeout;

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

  /**
   * A request's outcome, with the details that are only recorded in the attempt log.
   *
   * @param response the start of the response body
   */
  record Exchange(DeliveryAttempt attempt, Duration duration, String response) {}

  public WebhookClient(EndpointPolicy policy, InstantSource clock) {
    this(policy, clock, Duration.ofSeconds(20), OPTIONAL_BODY_TIMEOUT);
  }

  WebhookClient(
      EndpointPolicy policy, InstantSource clock, Duration timeout, Duration optionalBodyTimeout) {
    this.policy = policy;
    this.clock = clock;
    this.timeout = timeout;
    this.optionalBodyTimeout = optionalBodyTimeout;
  }

  /**
   * Sends the message and blocks for the response. I/O failures are returned as status 0.
   *
   * @throws ServiceException {@code OVERLOADED} if no attempt was made, because too many DNS
   *     lookups are unfinished
   */
  Exchange post(Webhook webhook, WebhookMessage message) {
    var call = new Call(message.toRequest(webhook, clock.instant()));
    try {
      List<InetAddress> addresses = policy.resolveAndValidate(webhook.url(), webhook.restricted());
      var route =
          new Route(
              EndpointAddress.parse(webhook.url()), webhook.caCertificate(), webhook.restricted());
      return call.run(route, addresses);
    } catch (IOException e) {
      String detail =
          call.isAborted.isDone()
              ? "no response within " + timeout.toSeconds() + " s"
              : ServiceError.abbreviate(String.valueOf(e.getMessage()));
      return call.result(new DeliveryAttempt(clock.instant(), 0, detail, 0), "");
    } finally {
      call.isAborted.complete(true);
    }
  }

  private long retryAfterMs(ClassicHttpResponse response) {
    Header header = response.getFirstHeader(HttpHeaders.RETRY_AFTER);
    if (header == null) {
      return 0;
    }
    String value = header.getValue();
    // Unlike a long, a double does not overflow. A malformed date is parsed as -1.
    double delayMs =
        value.matches("\\d+")
            ? Double.parseDouble(value) * 1000
            : (double) HttpDateTime.parseToEpoch(value) - (double) clock.millis();
    return Math.clamp((long) delayMs, 0, Duration.ofDays(1).toMillis());
  }

  /** One attempt to deliver a message. Used by the thread that posts it. */
  private final class Call {
    private final long startNanos = System.nanoTime();
    private final ClassicHttpRequest request;

    /** True closes the call's connections. False means that its connection has become idle. */
    private final CompletableFuture<Boolean> isAborted =
        new CompletableFuture<Boolean>()
            .completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS);

    Call(ClassicHttpRequest request) {
      this.request = request;
    }

    Exchange run(Route route, List<InetAddress> addresses) throws IOException {
      Optional<EndpointConnection> idle = idleConnections.take(route, addresses);
      Optional<Exchange> exchange = idle.isPresent() ? tryReused(idle.get()) : Optional.empty();
      if (exchange.isPresent()) {
        return exchange.get();
      }
      EndpointConnection connection = EndpointConnection.open(route, addresses, policy, isAborted);
      CompletableFuture<Boolean> isSent = send(connection);
      return finish(connection, isSent, connection.http().receiveHead(MAX_HEAD_BYTES));
    }

    /**
     * Returns empty if the endpoint had given up on the connection, as it may at any time (RFC
     * 9112, section 9.5). Some servers announce that with a 408.
     */
    private Optional<Exchange> tryReused(EndpointConnection connection) throws IOException {
      connection.closeIf(isAborted);
      CompletableFuture<Boolean> isSent = send(connection);
      try {
        ClassicHttpResponse response = connection.http().receiveHead(MAX_HEAD_BYTES);
        if (response.getCode() != 408 || OutboundConnection.isPersistent(request, response)) {
          return Optional.of(finish(connection, isSent, response));
        }
      } catch (IOException e) {
        if (connection.http().hasResponseBegun() || isAborted.isDone()) {
          throw e;
        }
      }
      connection.close();
      return Optional.empty();
    }

    /** Starts to write the request. An endpoint may respond and disconnect without reading it. */
    private CompletableFuture<Boolean> send(EndpointConnection connection) {
      boolean isSmall = request.getEntity().getContentLength() <= SMALL_BODY_BYTES;
      Executor writer = isSmall ? Runnable::run : Thread::startVirtualThread;
      return CompletableFuture.supplyAsync(
          () -> {
            try {
              connection.http().send(request);
              return true;
            } catch (IOException e) {
              return false; // The response, or the failure to read one, determines the outcome.
            }
          },
          writer);
    }

    /** Reads the body, and keeps the connection if both messages are complete. */
    private Exchange finish(
        EndpointConnection connection,
        CompletableFuture<Boolean> isSent,
        ClassicHttpResponse response) {
      int status = response.getCode();
      var attempt =
          new DeliveryAttempt(clock.instant(), status, "status " + status, retryAfterMs(response));
      boolean isAccepted = DeliveryOutcome.of(attempt) == DeliveryOutcome.ACCEPTED;
      if (isAccepted) {
        // The endpoint may still be reading. The timeout ends this wait by closing the socket.
        isSent.join();
      }
      ByteBuffer start = ByteBuffer.allocate(LoggedAttempt.MAX_TEXT_CHARS);
      try {
        InputStream body = connection.http().openBody(request, response, MAX_BODY_BYTES);
        HttpEntity entity = response.getEntity();
        if (entity != null
            && (isAccepted || (entity.getContentLength() < 0 && !entity.isChunked()))) {
          abortSoon();
        }
        copyStart(body, start);
        if (isSent.getNow(false) && OutboundConnection.isPersistent(request, response)) {
          if (!start.hasRemaining()) {
            abortSoon();
            body.transferTo(OutputStream.nullOutputStream());
          }
          if (isAborted.complete(false)) {
            idleConnections.add(connection);
          }
        }
      } catch (IOException e) {
        // The status alone determines the outcome.
      }
      return result(attempt, new String(start.array(), 0, start.position(), UTF_8));
    }

    private void abortSoon() {
      var _ =
          isAborted.completeOnTimeout(true, optionalBodyTimeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Fills the buffer, or reads the whole body. After a failure, the buffer has what arrived. */
    private static void copyStart(InputStream body, ByteBuffer start) throws IOException {
      while (start.hasRemaining()) {
        int bytesRead =
            body.read(start.array(), start.arrayOffset() + start.position(), start.remaining());
        if (bytesRead < 0) {
          return;
        }
        start.position(start.position() + bytesRead);
      }
    }

    Exchange result(DeliveryAttempt attempt, String response) {
      return new Exchange(attempt, Duration.ofNanos(System.nanoTime() - startNanos), response);
    }
  }
}
