package io.ottla.security.authentication;

import io.ottla.security.authorization.Permissions;
import java.util.regex.Pattern;

/**
 * A caller that is known by its credentials. Immutable.
 *
 * @param name the name for logs and messages, without control characters
 * @param limits what the caller may use in a second
 * @param credentialId the part of the credentials by which their validity is checked again; no
 *     secret
 * @param authentication how the caller is known
 */
public record Principal(
    String name,
    Permissions rights,
    RateLimits limits,
    String credentialId,
    Authentication authentication) {
  private static final Pattern CONTROL = Pattern.compile("[\\p{IsControl}\\u2028\\u2029]");

  /** Everybody who reaches a server without authentication. */
  public static final Principal ANYBODY =
      new Principal("anybody", Permissions.ALL, RateLimits.NONE, "", Authentication.NONE);

  /** Replaces control characters in the name, as some identity providers let users choose it. */
  public Principal {
    name = CONTROL.matcher(name).replaceAll("?");
  }
}
