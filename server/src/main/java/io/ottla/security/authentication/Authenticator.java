package io.ottla.security.authentication;

import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.scram.ScramMechanism;
import io.ottla.security.scram.ScramVerifier;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Authenticates clients by one kind of credentials. Implementations must be thread-safe. */
public interface Authenticator {
  /**
   * Authenticates the given credentials. May block briefly, for example to reload keys.
   *
   * @return the principal, or empty if the credentials are unknown, revoked or expired
   * @throws ServiceException with a retriable code if they cannot be checked now, or with another
   *     code if there is a more specific reason to reject them
   */
  Optional<Principal> authenticate(String credentials);

  /**
   * Looks up a user by name for a SCRAM exchange. The client is not authenticated until the
   * exchange succeeds.
   *
   * @return the user, or empty if there is none or this authenticator does not support SCRAM
   */
  default Optional<ScramUser> findScramUser(String name, ScramMechanism mechanism) {
    return Optional.empty();
  }

  /**
   * The user that a client has named in a SCRAM exchange, before its proof is verified. Immutable.
   *
   * @param principal the principal to use if the exchange succeeds
   * @param verifier the verifier of the user's secret; empty if there is none for the mechanism
   */
  record ScramUser(Principal principal, Optional<ScramVerifier> verifier) {}

  /**
   * Returns whether the principal's credentials would still be accepted, with unchanged
   * permissions.
   */
  boolean isValid(Principal principal);

  /**
   * Returns whether this node has been isolated for too long to rule out that the principal's
   * credentials were revoked on another node.
   */
  default boolean mayBeRevoked(Principal principal) {
    return false;
  }

  /** Returns whether unknown credentials may have been created while this node was isolated. */
  default boolean mayLackCredentials() {
    return false;
  }

  /**
   * A failure that keeps credentials from being checked. Immutable.
   *
   * @param reason a clause for operators, which may name files
   * @param isPartial whether cached keys still verify most credentials
   */
  record Outage(String reason, boolean isPartial) {}

  /** Returns all permissions that a client can currently obtain here. Does not block. */
  default Stream<Permissions> issuedPermissions() {
    return Stream.empty();
  }

  /** Returns the current outages. Does not block. */
  default List<Outage> outages() {
    return List.of();
  }

  /** Returns how the console obtains these credentials; empty if the user must enter them. */
  default Optional<ConsoleClient> consoleClient() {
    return Optional.empty();
  }

  /** Returns what an operator must correct, for the readiness probe. It names no files. */
  default Optional<String> warning() {
    return Optional.empty();
  }

  /**
   * Returns whether the principal's credentials are so limited and short-lived that they may be
   * sent in a URL, which proxies and browsers record.
   */
  default boolean isAllowedInUrl(Principal principal) {
    return false;
  }
}
