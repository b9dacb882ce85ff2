package io.ottla.security.authentication;

import io.ottla.security.scram.ScramMechanism;
import io.ottla.security.scram.ScramVerifier;
import java.util.Optional;

/** Knows callers by one kind of credentials. Thread-safe. */
public interface Authenticator {
  /**
   * Returns the caller with these credentials; empty if they are unknown, revoked or expired. Never
   * blocks for long.
   */
  Optional<Principal> authenticate(String credentials);

  /**
   * Returns the caller with this name, who has to prove by SCRAM that it knows its secret; empty if
   * there is none.
   */
  default Optional<Claimed> claimed(String name, ScramMechanism mechanism) {
    return Optional.empty();
  }

  /**
   * A caller that has not proved anything yet. Immutable.
   *
   * @param verifier the verifier of its secret; empty if none was made for the mechanism
   */
  record Claimed(Principal caller, Optional<ScramVerifier> verifier) {}

  /** Returns whether the credentials of this caller would still be accepted, with equal rights. */
  boolean isValid(Principal principal);
}
