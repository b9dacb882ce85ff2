package io.ottla.http.server;

import static io.ottla.security.audit.LogValues.UNKNOWN;
import static io.ottla.security.audit.LogValues.sanitize;

import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.head.RequestHeaders;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each request after its response has been sent. A stream is logged when it ends. The query
 * string is omitted because it may contain event keys or secrets.
 */
public final class AccessLog {
  /** The logger name. Set its level to INFO to enable the access log. */
  public static final String LOGGER = "access";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
  private static final double MICROS_PER_MILLI = 1_000;

  private AccessLog() {}

  /**
   * Logs a request.
   *
   * @param request null if the request line or headers could not be parsed
   */
  static void write(
      @Nullable RequestHead request, MonitoredClient client, ClientAddresses addresses) {
    if (LOG.isInfoEnabled()) {
      String method = request == null ? UNKNOWN : sanitize(request.method());
      String path = request == null ? UNKNOWN : sanitize(request.target().path());
      String requestId =
          request == null
              ? UNKNOWN
              : sanitize(request.headers().first(RequestHeaders.REQUEST_ID).orElse(UNKNOWN));
      long micros = (System.nanoTime() - client.startNanos()) / 1_000;
      LOG.atInfo()
          .addKeyValue("method", method)
          .addKeyValue("path", path)
          .addKeyValue("status", client.status())
          .addKeyValue("bytes", client.sentBytes())
          .addKeyValue("duration_ms", micros / MICROS_PER_MILLI)
          .addKeyValue("remote", addresses.of(request, client))
          .addKeyValue("request_id", requestId)
          .log("request");
    }
  }
}
