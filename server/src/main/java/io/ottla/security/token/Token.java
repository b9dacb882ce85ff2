package io.ottla.security.token;

import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.scram.ScramVerifier;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A token as the server knows it, without its secret part. Immutable.
 *
 * @param id the part of the token that is no secret
 * @param name the name of its user, unique among the tokens
 * @param hash the SHA-256 of the token's text, 64 hexadecimal digits
 * @param limits what the token's users may use together
 * @param scram the verifiers by which the token is checked without being sent
 * @param expiresAt the time from which on the token no longer counts; empty if it never expires
 */
public record Token(
    String id,
    String name,
    String hash,
    List<ScramVerifier> scram,
    Permissions rights,
    RateLimits limits,
    Instant createdAt,
    Optional<Instant> expiresAt) {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,99}");
  private static final Pattern HASH = Pattern.compile("[0-9a-f]{64}");

  /** Checks the name and the hash. */
  public Token {
    scram = List.copyOf(scram);
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a token's name has 1 to 100 letters, digits and . _ @ -, and begins with a letter or"
              + " digit");
    }
    if (!HASH.matcher(hash).matches()) {
      throw new IllegalArgumentException("the hash of token " + name + " is not a SHA-256");
    }
  }

  /** Returns whether the token has expired at this time. */
  public boolean isExpired(Instant now) {
    return expiresAt.isPresent() && !now.isBefore(expiresAt.get());
  }
}
