package io.ottla.http.wire.head;

import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The names of a server, and the web pages that may use it. Immutable.
 *
 * @param listenerHost the name or address on which the server listens
 * @param secure whether the server speaks TLS
 * @param allowedHosts more names for the {@code Host} header, without ports
 * @param allowedOrigins the origins of other sites whose pages may use the server, such as {@code
 *     https://app.example.org}
 */
public record AllowedOrigins(
    String listenerHost, boolean secure, Set<String> allowedHosts, Set<String> allowedOrigins) {
  /** Checks the origins. Names are compared in lower case. */
  public AllowedOrigins {
    listenerHost = listenerHost.toLowerCase(Locale.ROOT);
    allowedHosts = lowerCase(allowedHosts);
    allowedOrigins = lowerCase(allowedOrigins);
    allowedOrigins.forEach(AllowedOrigins::checkOrigin);
  }

  /** Returns the names of a server without TLS, which no page of another site may use. */
  public static AllowedOrigins of(String listenerHost) {
    return new AllowedOrigins(listenerHost, false, Set.of(), Set.of());
  }

  private static Set<String> lowerCase(Set<String> texts) {
    return texts.stream()
        .map(text -> text.toLowerCase(Locale.ROOT))
        .collect(Collectors.toUnmodifiableSet());
  }

  private static void checkOrigin(String origin) {
    if (!isOrigin(origin)) {
      throw new IllegalArgumentException("not the origin of a site: " + origin);
    }
  }

  /** Returns whether this is a scheme, a host and perhaps a port, and nothing else. */
  public static boolean isOrigin(String text) {
    try {
      URI uri = new URI(text);
      // Java sees no host in a name with an underscore, but browsers do.
      return new URI(text.replace('_', 'x')).getHost() != null
          && text.equals(uri.getScheme() + "://" + uri.getRawAuthority());
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /** The beginning of the origin of this server's own pages. */
  String scheme() {
    return secure ? "https://" : "http://";
  }

  /** Returns whether other machines may reach the listener. */
  public boolean isRemote() {
    try {
      return !InetAddress.getByName(listenerHost).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return true;
    }
  }
}
