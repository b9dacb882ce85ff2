package io.ottla.http.admission;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.http.head.RequestHeaders;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;

/**
 * Reads the credentials of a request (RFC 9110, 11.6.2). They stand behind {@code Bearer}, or are
 * the password of {@code Basic}, whose user name does not count. Stateless.
 */
final class Credentials {
  private static final String BEARER = "bearer ";
  private static final String BASIC = "basic ";

  private Credentials() {}

  /** Returns the credentials; empty if there are none that this server understands. */
  static Optional<String> of(RequestHeaders headers) {
    return headers.first("Authorization").flatMap(Credentials::in);
  }

  private static Optional<String> in(String header) {
    String scheme = header.substring(0, header.indexOf(' ') + 1).toLowerCase(Locale.ROOT);
    String rest = header.substring(scheme.length()).strip();
    return switch (scheme) {
      case BEARER -> Optional.of(rest);
      case BASIC -> password(rest);
      default -> Optional.empty();
    };
  }

  private static Optional<String> password(String encoded) {
    try {
      String pair = new String(Base64.getDecoder().decode(encoded), UTF_8);
      int colon = pair.indexOf(':');
      return colon < 0 ? Optional.empty() : Optional.of(pair.substring(colon + 1));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
