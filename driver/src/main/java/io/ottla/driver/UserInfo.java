package io.ottla.driver;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/**
 * Handles credentials embedded in a server URL, such as {@code http://name:token@127.0.0.1:8080}.
 */
public final class UserInfo {
  private UserInfo() {}

  /** Returns the value of the {@code Authorization} header; empty if the URL has no credentials. */
  static Optional<String> authorization(URI url) {
    return Optional.ofNullable(url.getUserInfo())
        .map(info -> info.getBytes(StandardCharsets.UTF_8))
        .map(info -> "Basic " + Base64.getEncoder().encodeToString(info));
  }

  /**
   * Returns the {@code Host} header line and, if the URL has credentials, the {@code Authorization}
   * line. Each ends in CRLF.
   */
  public static String headerLines(URI url) {
    return "Host: "
        + strip(url).getAuthority()
        + "\r\n"
        + authorization(url).map(value -> "Authorization: " + value + "\r\n").orElse("");
  }

  /** Returns the URL without its credentials. */
  static URI strip(URI url) {
    return url.getRawUserInfo() == null
        ? url
        : URI.create(url.toString().replaceFirst("//[^/@]*@", "//"));
  }
}
