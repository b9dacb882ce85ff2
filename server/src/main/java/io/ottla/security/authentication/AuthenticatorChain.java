package io.ottla.security.authentication;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.NameReservations;
import io.ottla.security.scram.ScramMechanism;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Authenticates clients by trying each configured {@link Authenticator} in order, or by their TLS
 * certificates. Thread-safe.
 *
 * <p>Also holds the state that is shared across connections: the quota usage of each principal and
 * the failed attempts of each address.
 */
public final class AuthenticatorChain {
  /** A chain with authentication disabled, which accepts every client. */
  public static final AuthenticatorChain OPEN = new AuthenticatorChain(List.of(), Optional.empty());

  private final List<Authenticator> authenticators;
  private final Optional<ClientCertificates> certificates;
  private final FailedAttempts failedAttempts = new FailedAttempts();
  private final QuotaTrackers quotaTrackers = new QuotaTrackers();

  private AuthenticatorChain(
      List<Authenticator> authenticators, Optional<ClientCertificates> certificates) {
    this.authenticators = List.copyOf(authenticators);
    this.certificates = certificates;
  }

  /**
   * Returns a chain that requires valid credentials or a trusted client certificate.
   *
   * @param certificates empty if client certificates are not accepted
   * @throws IllegalArgumentException if both arguments are empty
   */
  public static AuthenticatorChain of(
      List<Authenticator> authenticators, Optional<ClientCertificates> certificates) {
    if (authenticators.isEmpty() && certificates.isEmpty()) {
      throw new IllegalArgumentException(
          "an authenticator or client certificate authentication is required");
    }
    return new AuthenticatorChain(authenticators, certificates);
  }

  /** Returns whether authentication is disabled. */
  public boolean isOpen() {
    return authenticators.isEmpty() && certificates.isEmpty();
  }

  /** Returns the names that the grants of any credentials reserve. */
  public NameReservations nameReservations() {
    return new NameReservations(() ->
        Stream.concat(
            authenticators.stream().flatMap(Authenticator::issuedPermissions),
            certificates.stream().flatMap(ClientCertificates::issuedPermissions)));
  }

  /** Returns what an operator must correct. */
  public List<String> warnings() {
    return authenticators.stream().flatMap(each -> each.warning().stream()).toList();
  }

  /** Returns the {@link Authenticator#outages} of all authenticators. */
  public List<Authenticator.Outage> outages() {
    return authenticators.stream().flatMap(each -> each.outages().stream()).toList();
  }

  /** Returns the {@link Authenticator#consoleClient}, if any authenticator has one. */
  public Optional<ConsoleClient> consoleClient() {
    return authenticators.stream().flatMap(each -> each.consoleClient().stream()).findFirst();
  }

  /** Returns whether clients may present a certificate instead of other credentials. */
  public boolean acceptsCertificates() {
    return certificates.isPresent();
  }

  /**
   * Authenticates a client by its credentials.
   *
   * @return {@link Principal#ANONYMOUS} if authentication is disabled
   * @throws ServiceException with a retriable code if the credentials cannot be checked now, or
   *     with another code if they are not accepted
   */
  public Principal authenticate(String credentials) {
    if (isOpen()) {
      return Principal.ANONYMOUS;
    }
    for (Authenticator authenticator : authenticators) {
      Optional<Principal> principal = authenticator.authenticate(credentials);
      if (principal.isPresent()) {
        return principal.get();
      }
    }
    throw new ServiceException(
        ErrorCode.UNAUTHENTICATED, "The token is unknown, revoked or expired.");
  }

  /**
   * Authenticates a client by its TLS certificate.
   *
   * @param chain the client's certificate chain, leaf first
   * @return the principal, or empty if the certificate is expired or untrusted, or certificates are
   *     not accepted
   */
  public Optional<Principal> authenticate(List<X509Certificate> chain) {
    return certificates.flatMap(authenticator -> authenticator.authenticate(chain));
  }

  /** Looks up a user by name for a SCRAM exchange; empty if no authenticator has such a user. */
  public Optional<Authenticator.ScramUser> findScramUser(String name, ScramMechanism mechanism) {
    return authenticators.stream()
        .flatMap(authenticator -> authenticator.findScramUser(name, mechanism).stream())
        .findFirst();
  }

  /** Returns whether {@link Authenticator#mayBeRevoked} holds for any authenticator. */
  public boolean mayBeRevoked(Principal principal) {
    return authenticators.stream().anyMatch(authenticator -> authenticator.mayBeRevoked(principal));
  }

  /** Returns whether {@link Authenticator#mayLackCredentials} holds for any authenticator. */
  public boolean mayLackCredentials() {
    return authenticators.stream().anyMatch(Authenticator::mayLackCredentials);
  }

  /** Returns whether {@link Authenticator#isAllowedInUrl} holds for any authenticator. */
  public boolean isAllowedInUrl(Principal principal) {
    return authenticators.stream()
        .anyMatch(authenticator -> authenticator.isAllowedInUrl(principal));
  }

  /** Returns the tracker of failed authentication attempts per address. */
  public FailedAttempts failedAttempts() {
    return failedAttempts;
  }

  /** Returns the quota tracker that all connections of the principal share. */
  public QuotaTracker quotaTrackerFor(Principal principal) {
    return quotaTrackers.of(principal);
  }

  /**
   * Returns whether a principal's credentials are still valid and its permissions unchanged. Does
   * not apply to certificates, which must be authenticated again instead.
   */
  public boolean isStillValid(Principal principal) {
    return isOpen()
        || authenticators.stream().anyMatch(authenticator -> authenticator.isValid(principal));
  }
}
