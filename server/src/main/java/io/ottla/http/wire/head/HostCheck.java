package io.ottla.http.wire.head;

import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.platform.result.ServiceError;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;

/**
 * Keeps foreign web pages away. A page of another site must not reach the server. Neither must a
 * page whose host name was made to resolve to this machine (DNS rebinding). Thread-safe.
 *
 * <p>{@code Host} must name the loopback, the listener's own host or an allowed one, with any port,
 * as ports may be forwarded. With TLS, any name is right: the browser has compared it with the
 * certificate. {@code Origin}, which browsers send, must be that same host and port, or an allowed
 * origin.
 */
public final class HostCheck {
  private static final HeaderName FETCH_SITE = HeaderNames.create("Sec-Fetch-Site");

  private final AllowedOrigins sites;
  private final boolean remote;

  /** The last {@code Host} that was accepted, as most clients always send the same. */
  private volatile String lastAccepted = "";

  public HostCheck(AllowedOrigins sites) {
    this.sites = sites;
    this.remote = sites.isRemote();
  }

  /**
   * Refuses a request that may come from another site.
   *
   * @param host the host that the request is meant for; empty if an HTTP/1.0 client, which is never
   *     a browser, names none
   * @return the foreign origin of the request, if it is an allowed one
   */
  public Optional<String> check(String host, RequestHeaders headers) throws ProblemException {
    if (!host.equals(lastAccepted)) {
      if (!host.isEmpty() && !sites.secure() && !isOurs(hostName(host))) {
        throw refused(
            ("This server does not go by the name %s: the Host header must be 127.0.0.1,"
                    + " localhost or [::1], with any port. Add the name to the setting"
                    + " allowed_hosts (--allowed-hosts), or have a proxy send such a Host.")
                .formatted(ServiceError.abbreviate(hostName(host))));
      }
      lastAccepted = host;
    }
    Optional<String> origin = headers.first(HeaderNames.ORIGIN);
    if (origin.isPresent() && !origin.get().equalsIgnoreCase(sites.scheme() + host)) {
      if (isAllowed(origin.get())) {
        return origin;
      }
      throw refused(
          ("Requests from pages of another origin are refused, and the Origin was %s."
                  + " Add it to the setting allowed_origins (--allowed-origins), or have a proxy"
                  + " that checks its users remove Origin.")
              .formatted(ServiceError.abbreviate(origin.get())));
    }
    if (isFrom(headers, "cross-site")) {
      throw refused(
          "Requests from pages of another site are refused. Have a proxy that vouches for its pages"
              + " remove Sec-Fetch-Site.");
    }
    return Optional.empty();
  }

  /**
   * Returns the foreign origin of a request that another node has checked, if it is an allowed one.
   */
  public Optional<String> foreignOrigin(String host, RequestHeaders headers) {
    return headers
        .first(HeaderNames.ORIGIN)
        .filter(origin -> !origin.equalsIgnoreCase(sites.scheme() + host) && isAllowed(origin));
  }

  /**
   * Refuses a request with effects if a page of another port or host name may have caused it,
   * unless the page's origin is an allowed one. Such a request may lack an {@code Origin}, for
   * example if it is for an image's address.
   */
  public void checkMayChange(RequestHeaders headers) throws ProblemException {
    if (isFrom(headers, "same-site")
        && !headers.first(HeaderNames.ORIGIN).map(this::isAllowed).orElse(false)) {
      throw refused(
          "Requests that change something are refused from pages of another port or host name. Have"
              + " a proxy that vouches for its pages remove Sec-Fetch-Site.");
    }
  }

  private boolean isAllowed(String origin) {
    return sites.allowedOrigins().contains(origin.toLowerCase(Locale.ROOT));
  }

  private static boolean isFrom(RequestHeaders headers, String site) {
    return headers.first(FETCH_SITE).map(site::equalsIgnoreCase).orElse(false);
  }

  private boolean isOurs(String name) {
    if (name.equals("localhost")
        || name.equals(sites.listenerHost())
        || sites.allowedHosts().contains(name)) {
      return true;
    }
    try {
      // This never asks a name server: a name that is no address literal is refused. No page can
      // make an address resolve to another machine, so whoever listens beyond the loopback may be
      // asked by any.
      InetAddress address = InetAddress.ofLiteral(name);
      return address.isLoopbackAddress() || remote;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static String hostName(String host) {
    int colon = host.lastIndexOf(':');
    boolean hasPort = colon > host.lastIndexOf(']');
    String name = (hasPort ? host.substring(0, colon) : host).toLowerCase(Locale.ROOT);
    boolean bracketed = name.startsWith("[") && name.endsWith("]") && name.length() > 2;
    return bracketed ? name.substring(1, name.length() - 1) : name;
  }

  private static ProblemException refused(String detail) {
    return new ProblemException(Problem.of(403, "forbidden_origin", detail));
  }
}
