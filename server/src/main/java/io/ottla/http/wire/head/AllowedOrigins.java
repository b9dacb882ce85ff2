package io.ottla.http.wire.head;

import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The host names under which a server may be addressed, and the browser origins that may call it.
 * Immutable.
 *
 * @param listenerHost the host name or address that the server binds
 * @param secure whether the server uses TLS
 * @param allowedHosts additional names accepted in the {@code Host} header, without ports
 * @param allowedOrigins the origins allowed to make cross-origin requests, such as {@code
 *     https://app.example.org}
 */
public record AllowedOrigins(
    String listenerHost, boolean secure, Set<String> allowedHosts, Set<String> allowedOrigins) {
  /** Converts all names to lower case and validates the origins. */
  public AllowedOrigins {
    listenerHost = listenerHost.toLowerCase(Locale.ROOT);
    allowedHosts = lowerCase(allowedHosts);
    allowedOrigins = lowerCase(allowedOrigins);
    allowedOrigins.forEach(AllowedOrigins::checkOrigin);
  }

  /** Returns settings for a server without TLS that allows no cross-origin requests. */
  public static AllowedOrigins of(String listenerHost) {
    return new AllowedOrigins(listenerHost, false, Set.of(), Set.of());
  }

  private static Set<String> lowerCase(Set<String> values) {
    return values.stream()
        .map(text -> text.toLowerCase(Locale.ROOT))
        .collect(Collectors.toUnmodifiableSet());
  }

  private static void checkOrigin(String origin) {
    if (!isOrigin(origin)) {
      throw new IllegalArgumentException("invalid origin: " + origin);
    }
  }

  /** Returns whether the text has the format {@code scheme://host[:port]}. */
  public static boolean isOrigin(String text) {
    try {
      URI uri = new URI(text);
      // URI does not accept underscores in host names, but browsers do.
      return new URI(text.replace('_', 'x')).getHost() != null
          && text.equals(uri.getScheme() + "://" + uri.getRawAuthority());
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /** Returns the scheme of this server's own origin, including {@code ://}. */
  String scheme() {
    return secure ? "https://" : "http://";
  }

  /**
   * Returns whether other machines may be able to reach the listener. Also true if its host name
   * cannot be resolved.
   */
  public boolean isRemotelyReachable() {
    try {
      return !InetAddress.getByName(listenerHost).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return true;
    }
  }
}
