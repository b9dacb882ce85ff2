package io.ottla.http.wire.head;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.Locale;
import java.util.Optional;

/**
 * Extracts the token from the {@code Authorization} header (RFC 9110, 11.6.2). It is either the
 * {@code Bearer} value or the {@code Basic} password; the user name is ignored.
 */
public final class Credentials {
  private static final String BEARER = "bearer ";
  private static final String BASIC = "basic ";

  private Credentials() {}

  /**
   * Returns the token, or empty if the header is absent, malformed or uses an unsupported scheme.
   */
  public static Optional<String> of(RequestHeaders headers) {
    return headers.first("Authorization").flatMap(Credentials::parse);
  }

  /** Returns whether the request uses Basic authentication, which a browser repeats by itself. */
  public static boolean isBasic(RequestHeaders headers) {
    return headers
        .first("Authorization")
        .filter(header -> header.regionMatches(true, 0, BASIC, 0, BASIC.length()))
        .isPresent();
  }

  private static Optional<String> parse(String header) {
    String scheme = header.substring(0, header.indexOf(' ') + 1).toLowerCase(Locale.ROOT);
    String value = header.substring(scheme.length()).strip();
    return switch (scheme) {
      case BEARER -> Optional.of(value);
      case BASIC -> password(value);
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
