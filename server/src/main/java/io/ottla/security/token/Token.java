package io.ottla.security.token;

import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.scram.ScramVerifier;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A token as stored by the server, without its secret. Immutable.
 *
 * @param id the non-secret part of the token
 * @param name the name of the principal, unique among all tokens
 * @param hash the SHA-256 hash of the plaintext, as 64 hexadecimal digits
 * @param scramVerifiers the verifiers for SCRAM authentication
 * @param limits the limits shared by all clients that use the token
 * @param expiresAt the first instant at which the token is invalid; empty if it never expires
 */
public record Token(
    String id,
    String name,
    String hash,
    List<ScramVerifier> scramVerifiers,
    Permissions permissions,
    RateLimits limits,
    Instant createdAt,
    Optional<Instant> expiresAt) {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,99}");
  private static final Pattern HASH = Pattern.compile("[0-9a-f]{64}");

  /**
   * Validates the token.
   *
   * @throws IllegalArgumentException if the name or the hash is malformed
   */
  public Token {
    scramVerifiers = List.copyOf(scramVerifiers);
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a token name must consist of 1 to 100 letters, digits and . _ @ -, and start with a"
              + " letter or digit");
    }
    if (!HASH.matcher(hash).matches()) {
      throw new IllegalArgumentException("the hash of token " + name + " is not a SHA-256 hash");
    }
  }

  /** Returns whether the token has expired at this time. */
  public boolean isExpired(Instant now) {
    return expiresAt.isPresent() && !now.isBefore(expiresAt.get());
  }
}
