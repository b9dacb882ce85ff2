package io.ottla.security.authentication;

import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The identity of an authenticated client. Immutable.
 *
 * @param name the name used in logs and messages; contains no control characters. That of a JWT is
 *     not unique
 * @param limits the rate and concurrency limits of this principal
 * @param credentialId the non-secret part of the credentials, used to revalidate them
 * @param authentication the method by which the client was authenticated
 */
public record Principal(
    String name,
    Permissions permissions,
    RateLimits limits,
    String credentialId,
    Authentication authentication) {
  private static final Pattern CONTROL_CHARS = Pattern.compile("[\\p{IsControl}\\u2028\\u2029]");

  /** The principal of every client when authentication is disabled. It has all permissions. */
  public static final Principal ANONYMOUS =
      new Principal("anybody", Permissions.ALL, RateLimits.NONE, "", Authentication.NONE);

  /** A client without valid credentials, on a route that serves it anyway. It may do nothing. */
  public static final Principal UNVERIFIED =
      new Principal("nobody", Permissions.NONE, RateLimits.NONE, "", Authentication.NONE);

  /**
   * Assigns permissions without an {@link Owner} to that of the name, which also becomes their
   * {@code sub} claim unless they have claims. Replaces control characters in the name, because
   * some identity providers let users choose it.
   */
  public Principal {
    if (authentication != Authentication.NONE && permissions.owner().equals(Owner.ANONYMOUS)) {
      permissions = permissions.assignedTo(Owner.of(authentication.text(), name));
      if (permissions.claims().isEmpty()) {
        permissions = permissions.withClaims(Map.of("sub", name));
      }
    }
    name = CONTROL_CHARS.matcher(name).replaceAll("?");
  }

  /**
   * Returns the key under which usage is counted against the limits. All JWTs or certificates of a
   * subject share one, because it can obtain any number of them.
   */
  public String concurrencyKey() {
    return authentication == Authentication.TOKEN ? credentialId : permissions.owner().id();
  }
}
