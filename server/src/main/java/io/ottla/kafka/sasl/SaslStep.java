package io.ottla.kafka.sasl;

import io.ottla.security.authentication.Principal;

/** The consequence of a client's message. */
sealed interface SaslStep {
  /** The client has to send another message. */
  @SuppressWarnings("ArrayRecordComponent")
  record Next(byte[] answer) implements SaslStep {}

  /** The client is known. */
  @SuppressWarnings("ArrayRecordComponent")
  record Known(Principal caller, byte[] answer) implements SaslStep {}

  /**
   * The client is not known, and its connection ends.
   *
   * @param reason a sentence for the person who runs the client
   */
  record Refused(String reason) implements SaslStep {}
}
