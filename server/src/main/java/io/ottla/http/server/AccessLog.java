package io.ottla.http.server;

import static io.ottla.security.audit.LogValues.UNKNOWN;
import static io.ottla.security.audit.LogValues.sanitize;

import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.concurrent.LogThrottle;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs each request after its response has been sent. A stream is logged when it ends. The query
 * string is omitted because it may contain event keys or secrets. Requests without credentials are
 * logged at a limited rate. Thread-safe.
 */
public final class AccessLog {
  /** The logger name. Set its level to INFO to enable the access log. */
  public static final String LOGGER = "access";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
  private static final double MICROS_PER_MILLI = 1_000;

  private static final int MAX_UNAUTHENTICATED_PER_MINUTE = 60;

  private final LogThrottle throttle = new LogThrottle(MAX_UNAUTHENTICATED_PER_MINUTE);

  AccessLog() {}

  /**
   * Logs a request.
   *
   * @param request null if the request line or headers could not be parsed
   * @param isAuthenticated whether the sender is known, or need not be
   */
  void write(
      @Nullable RequestHead request,
      MonitoredClient client,
      ClientAddresses addresses,
      BooleanSupplier isAuthenticated) {
    if (LOG.isInfoEnabled()
        && (isAuthenticated.getAsBoolean() || throttle.tryAcquire(addresses.of(request, client)))) {
      long omitted = throttle.takeOmitted();
      String method = request == null ? UNKNOWN : sanitize(request.method());
      String path = request == null ? UNKNOWN : sanitize(request.target().path());
      String requestId =
          request == null
              ? UNKNOWN
              : sanitize(request.headers().first(RequestHeaders.REQUEST_ID).orElse(UNKNOWN));
      long micros = (System.nanoTime() - client.startNanos()) / 1_000;
      LoggingEventBuilder line =
          LOG.atInfo()
              .addKeyValue("method", method)
              .addKeyValue("path", path)
              .addKeyValue("status", client.status())
              .addKeyValue("bytes", client.sentBytes())
              .addKeyValue("duration_ms", micros / MICROS_PER_MILLI)
              .addKeyValue("remote", addresses.of(request, client))
              .addKeyValue("request_id", requestId);
      (omitted == 0 ? line : line.addKeyValue("omitted", omitted)).log("request");
    }
  }
}
