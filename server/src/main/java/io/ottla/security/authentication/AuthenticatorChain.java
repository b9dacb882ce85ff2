package io.ottla.security.authentication;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.security.scram.ScramMechanism;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides who is let in. It is open to anybody, or asks for credentials that one of its
 * authenticators knows, or for a certificate. It also knows what callers have used of their limits,
 * over all their connections, and which addresses have sent wrong credentials. Thread-safe.
 */
public final class AuthenticatorChain {
  /** An entrance without authentication. */
  public static final AuthenticatorChain OPEN = new AuthenticatorChain(List.of(), Optional.empty());

  private final List<Authenticator> authenticators;
  private final Optional<ClientCertificates> certificates;
  private final FailedAttempts attempts = new FailedAttempts();

  /** The meters of callers with limits. Who gets other limits gets another meter. */
  private final Cache<Metered, QuotaTracker> meters =
      Caffeine.newBuilder().expireAfterAccess(Duration.ofMinutes(10)).build();

  private record Metered(String credentialId, RateLimits limits) {}

  private AuthenticatorChain(
      List<Authenticator> authenticators, Optional<ClientCertificates> certificates) {
    this.authenticators = List.copyOf(authenticators);
    this.certificates = certificates;
  }

  /** Returns an entrance for those whom one of the authenticators knows. */
  public static AuthenticatorChain guardedBy(List<Authenticator> authenticators) {
    return guardedBy(authenticators, Optional.empty());
  }

  /** Returns an entrance for those who have credentials or a certificate that counts. */
  public static AuthenticatorChain guardedBy(
      List<Authenticator> authenticators, Optional<ClientCertificates> certificates) {
    if (authenticators.isEmpty() && certificates.isEmpty()) {
      throw new IllegalArgumentException("a guarded entrance needs an authenticator");
    }
    return new AuthenticatorChain(authenticators, certificates);
  }

  /** Returns whether anybody may come in. */
  public boolean isOpen() {
    return authenticators.isEmpty() && certificates.isEmpty();
  }

  /** Returns whether callers may show a certificate instead of other credentials. */
  public boolean takesCertificates() {
    return certificates.isPresent();
  }

  /** Returns the caller with these credentials; empty if nobody knows them. */
  public Optional<Principal> admit(String credentials) {
    if (isOpen()) {
      return Optional.of(Principal.ANYBODY);
    }
    for (Authenticator authenticator : authenticators) {
      Optional<Principal> known = authenticator.authenticate(credentials);
      if (known.isPresent()) {
        return known;
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the caller who connected with these certificates; empty if they count no longer.
   *
   * @param chain the caller's own certificate, and those that lead to an authority
   */
  public Optional<Principal> admit(List<X509Certificate> chain) {
    return certificates.flatMap(known -> known.authenticate(chain));
  }

  /**
   * Returns the caller with this name, who has to prove that it knows its secret; empty if there is
   * none.
   */
  public Optional<Authenticator.Claimed> claimed(String name, ScramMechanism mechanism) {
    return authenticators.stream()
        .flatMap(authenticator -> authenticator.claimed(name, mechanism).stream())
        .findFirst();
  }

  /** The wrong credentials of each address. */
  public FailedAttempts attempts() {
    return attempts;
  }

  /** Returns the meter of a caller, which all its connections share. */
  public QuotaTracker meterOf(Principal caller) {
    return caller.limits().equals(RateLimits.NONE)
        ? QuotaTracker.UNLIMITED
        : meters.get(
            new Metered(caller.credentialId(), caller.limits()),
            key -> new QuotaTracker(key.limits()));
  }

  /** Returns whether the caller may stay: its credentials are valid, and its rights unchanged. */
  public boolean isStillWelcome(Principal principal) {
    return isOpen()
        || authenticators.stream().anyMatch(authenticator -> authenticator.isValid(principal));
  }
}
