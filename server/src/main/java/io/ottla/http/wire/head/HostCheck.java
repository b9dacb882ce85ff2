package io.ottla.http.wire.head;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects against cross-site requests and DNS rebinding by validating the {@code Host}, {@code
 * Origin} and {@code Sec-Fetch-Site} headers. Thread-safe.
 *
 * <p>{@code Host} must be a loopback address, the listener's host or an allowed host. The port is
 * ignored, because ports may be forwarded. With TLS, any host is accepted, because the browser has
 * verified it against the certificate. {@code Origin}, if present, must match the request's host
 * and port or be an allowed origin.
 *
 * <p>A cross-site GET has no {@code Origin}. Browsers mark it with {@code Sec-Fetch-Site}, but only
 * if its URL is potentially trustworthy (W3C Secure Contexts, 3.1): with TLS, or with certain
 * spellings of a loopback address. See {@link #checkUnmarkedRequest} for the other hosts.
 */
public final class HostCheck {
  private static final Logger LOG = LoggerFactory.getLogger(HostCheck.class);
  private static final String FETCH_SITE = "Sec-Fetch-Site";

  /** The hosts for which browsers send Fetch Metadata without TLS, as they spell them. */
  private static final Pattern TRUSTWORTHY_HOST =
      Pattern.compile("localhost|::1|127(\\.\\d{1,3}){3}");

  private static final Pattern DOMAIN_NAME = Pattern.compile("[\\w-]+\\.[\\w.-]+");

  private final AllowedOrigins origins;
  private final boolean remotelyReachable;
  private final AtomicBoolean hasRejectedOrigin = new AtomicBoolean();

  /** Caches the last accepted {@code Host}, because clients usually send the same value. */
  private volatile String lastAcceptedHost = "";

  public HostCheck(AllowedOrigins origins) {
    this.origins = origins;
    this.remotelyReachable = origins.isRemotelyReachable();
  }

  /**
   * Validates the host and origin of a request.
   *
   * @return the origin if this is an allowed cross-origin request, otherwise empty
   * @throws ServiceException with status 403 if the host or origin is not allowed
   */
  public Optional<String> check(RequestHead request) {
    String host = request.host(); // empty from an HTTP/1.0 client, which is never a browser
    RequestHeaders headers = request.headers();
    if (!host.equals(lastAcceptedHost)) {
      if (!host.isEmpty() && !origins.secure() && !isAllowedHost(hostName(host))) {
        throw forbidden(
            ("Host %s is not allowed. Add it to allowed_hosts (--allowed-hosts), or"
                    + " configure your proxy to send a Host header of 127.0.0.1, localhost or"
                    + " [::1], with any port.")
                .formatted(ServiceError.abbreviate(hostName(host))));
      }
      lastAcceptedHost = host;
    }
    // A sender of CloudEvents names itself with a bare domain name, and a browser never does.
    Optional<String> origin =
        headers
            .first("Origin")
            .filter(name -> !request.isIngest() || !DOMAIN_NAME.matcher(name).matches());
    if (origin.isPresent() && !origin.get().equalsIgnoreCase(origins.scheme() + host)) {
      if (isAllowedOrigin(origin.get())) {
        return origin;
      }
      // A browser hides the response from the page, so only the log can tell its developer why.
      if (!hasRejectedOrigin.getAndSet(true)) {
        LOG.warn(
            "rejected a request from a web page; to allow it, add its origin to --allowed-origins;"
                + " further rejections are not logged: origin={}",
            ServiceError.abbreviate(origin.get()));
      }
      throw forbidden(
          ("Origin %s is not allowed. Add it to allowed_origins (--allowed-origins), or"
                  + " remove the Origin header in a proxy that authenticates its users.")
              .formatted(ServiceError.abbreviate(origin.get())));
    }
    // An identity provider sends the browser back to the console's page, which is public and
    // static.
    boolean opensConsole =
        request.target().path().equals("/console")
            && headers.list("Sec-Fetch-Dest").equals("document");
    if (hasFetchSite(headers, "cross-site") && !opensConsole) {
      throw forbidden(
          "Cross-site requests are not allowed. For trusted pages, remove the Sec-Fetch-Site"
              + " header in a proxy.");
    }
    // Any page can cause these with speculation rules, but they claim to come from no site.
    if (headers.first("Sec-Purpose").isPresent() || headers.list("Purpose").contains("prefetch")) {
      throw forbidden("Prefetching is not allowed, because it does not show which site wants it.");
    }
    return Optional.empty();
  }

  /**
   * Returns the origin of an allowed cross-origin request, otherwise empty. Used for forwarded
   * requests, which another node has already validated.
   */
  public Optional<String> corsOrigin(String host, RequestHeaders headers) {
    return headers
        .first("Origin")
        .filter(
            origin -> !origin.equalsIgnoreCase(origins.scheme() + host) && isAllowedOrigin(origin));
  }

  /**
   * Rejects a request with side effects from a same-site page on another port or host, unless its
   * origin is allowed. Such requests, for example image loads, may have no {@code Origin} header.
   */
  public void checkUnsafeRequest(RequestHeaders headers) {
    if (hasFetchSite(headers, "same-site")
        && !headers.first("Origin").map(this::isAllowedOrigin).orElse(false)) {
      throw forbidden(
          "Requests with side effects are not allowed from pages on another port or host. For"
              + " trusted pages, remove the Sec-Fetch-Site header in a proxy.");
    }
  }

  /**
   * Rejects a browser's request that does not show which site it comes from. Call it after {@link
   * #check}, if a page of another site could make the request succeed: without authentication, or
   * with credentials that browsers add by themselves.
   *
   * <p>A page can suppress {@code Referer}, but cannot forge it. It cannot change {@code
   * User-Agent} without a preflight request, which has an {@code Origin}.
   */
  public void checkUnmarkedRequest(String host, RequestHeaders headers) {
    if (origins.secure()
        || !isFromBrowser(headers)
        || TRUSTWORTHY_HOST.matcher(hostName(host)).matches()) {
      return;
    }
    String ownPages = origins.scheme() + host + "/";
    boolean isMarked =
        headers.first(FETCH_SITE).isPresent()
            || headers.first("Origin").isPresent()
            || headers.first("Referer").filter(page -> page.startsWith(ownPages)).isPresent();
    if (!isMarked) {
      throw forbidden(
          "At this host, a browser does not reveal whether a request comes from another site. Use"
              + " the console, localhost, HTTPS, or a bearer token. A client that is not a browser"
              + " must not send a browser's User-Agent.");
    }
  }

  /** All browsers claim to be Mozilla. So does PowerShell, in which curl can be an alias. */
  private static boolean isFromBrowser(RequestHeaders headers) {
    return headers
        .first("User-Agent")
        .filter(agent -> agent.startsWith("Mozilla/") && !agent.contains("PowerShell/"))
        .isPresent();
  }

  private boolean isAllowedOrigin(String origin) {
    return origins.allowedOrigins().contains(origin.toLowerCase(Locale.ROOT));
  }

  private static boolean hasFetchSite(RequestHeaders headers, String site) {
    return headers.first(FETCH_SITE).map(site::equalsIgnoreCase).orElse(false);
  }

  private boolean isAllowedHost(String name) {
    if (TRUSTWORTHY_HOST.matcher(name).matches()
        || name.equals(origins.listenerHost())
        || origins.allowedHosts().contains(name)) {
      return true;
    }
    try {
      // No DNS lookup: anything but an IP literal is rejected. IP literals are immune to DNS
      // rebinding, so a server that listens on a non-loopback address accepts all of them.
      var _ = InetAddress.ofLiteral(name);
      return remotelyReachable;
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

  private static ServiceException forbidden(String detail) {
    return new ServiceException(ErrorCode.FORBIDDEN_ORIGIN, detail);
  }
}
