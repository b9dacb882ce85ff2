package io.ottla.kafka.sasl;

import io.ottla.security.authentication.Principal;

/** The result of evaluating one SASL message from a client. */
sealed interface SaslStep {
  /** The exchange continues, and the client must send another message. */
  @SuppressWarnings("ArrayRecordComponent")
  record Challenge(byte[] response) implements SaslStep {}

  /** Authentication succeeded. */
  @SuppressWarnings("ArrayRecordComponent")
  record Authenticated(Principal principal, byte[] response) implements SaslStep {}

  /**
   * Authentication failed, and the connection will be closed.
   *
   * @param reason a human-readable sentence that is sent to the client
   */
  record Failed(String reason) implements SaslStep {}
}
