package io.ottla.service.webhook;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;

/** The host and port in the URL of a webhook. Immutable. */
record EndpointAddress(boolean isTls, String host, int port) {
  private static final int MAX_URL_CHARS = 2000;
  private static final String MALFORMED =
      "an endpoint must be an ASCII URL such as https://HOST/PATH, without user info or a fragment";

  /**
   * Parses a URL without resolving its host.
   *
   * @throws IOException if a webhook cannot use the URL
   */
  static EndpointAddress parse(String endpointUrl) throws IOException {
    URI url;
    try {
      // URI follows RFC 2396, which has no underscores in host names. RFC 3986 allows them.
      url = new URI(endpointUrl.replace('_', 'x'));
    } catch (URISyntaxException e) {
      throw new IOException(MALFORMED, e);
    }
    if (endpointUrl.length() > MAX_URL_CHARS
        || !endpointUrl.matches("https?://[!-~&&[^#]]+")
        || url.getHost() == null
        || url.getRawUserInfo() != null
        || url.getPort() > 65_535) {
      throw new IOException(MALFORMED);
    }
    int hostIndex = (url.getScheme() + "://").length();
    String host = endpointUrl.substring(hostIndex, hostIndex + url.getHost().length());
    boolean isTls = url.getScheme().equals("https");
    if (isTls && host.contains("_")) {
      throw new IOException("a certificate cannot be verified for a host name with an underscore");
    }
    int defaultPort = isTls ? 443 : 80;
    return new EndpointAddress(isTls, host, url.getPort() >= 0 ? url.getPort() : defaultPort);
  }

  /** Returns whether a list has this host, either with this port or without one. */
  boolean isIn(List<String> hosts) {
    return hosts.stream()
        .anyMatch(
            entry -> entry.equalsIgnoreCase(host) || entry.equalsIgnoreCase(host + ":" + port));
  }
}
