package io.ottla.http.server;

import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import java.net.InetSocketAddress;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each request with its answer, once the answer is sent. A stream is logged at its end. The
 * query is left out, as it may contain keys of events or secrets. Stateless.
 */
public final class AccessLog {
  /** The name of the logger, which is on if it logs messages of level INFO. */
  public static final String LOGGER = "access";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
  private static final HeaderName REQUEST_ID = HeaderNames.create(RequestHeaders.REQUEST_ID);
  private static final Pattern NOT_PRINTABLE = Pattern.compile("[^\\x21-\\x7e]");
  private static final int MOST_CHARACTERS = 200;
  static final String UNKNOWN = "-";
  private static final double MICROS_PER_MILLI = 1_000;

  private AccessLog() {}

  /**
   * Logs a request.
   *
   * @param request the request; null if its head could not be read
   */
  static void write(@Nullable RequestHead request, WatchedClient client) {
    if (LOG.isInfoEnabled()) {
      String method = request == null ? UNKNOWN : printable(request.method());
      String path = request == null ? UNKNOWN : printable(request.target().path());
      String id =
          request == null
              ? UNKNOWN
              : printable(request.headers().first(REQUEST_ID).orElse(UNKNOWN));
      long micros = (System.nanoTime() - client.sinceNanos()) / 1_000;
      LOG.atInfo()
          .addKeyValue("method", method)
          .addKeyValue("path", path)
          .addKeyValue("status", client.status())
          .addKeyValue("bytes", client.sentBytes())
          .addKeyValue("duration_ms", micros / MICROS_PER_MILLI)
          .addKeyValue("remote", remote(client))
          .addKeyValue("request_id", id)
          .log("request");
    }
  }

  /** Returns the address of a client. */
  static String remote(WatchedClient client) {
    return client.connection().remotePeer().address() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress()
        : UNKNOWN;
  }

  /** Returns a text of the client's without control characters, spaces and excess length. */
  static String printable(String text) {
    String shown = text.length() > MOST_CHARACTERS ? text.substring(0, MOST_CHARACTERS) : text;
    return NOT_PRINTABLE.matcher(shown).replaceAll("?");
  }
}
