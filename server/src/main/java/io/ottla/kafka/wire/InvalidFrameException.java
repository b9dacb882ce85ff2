package io.ottla.kafka.wire;

import java.io.IOException;

/** Thrown when a client sends data that violates the Kafka protocol or exceeds a size limit. */
public final class InvalidFrameException extends IOException {
  private static final long serialVersionUID = 1;

  private final DetectedProtocol protocol;

  /** The client's protocol, as inferred from its first bytes. */
  public enum DetectedProtocol {
    /** HTTP. */
    HTTP,
    /** TLS on a plaintext port. */
    TLS,
    /** The Kafka protocol, or an unrecognized one. */
    OTHER
  }

  /** Creates an exception whose message is intended for the server log. */
  public InvalidFrameException(String message) {
    this(DetectedProtocol.OTHER, message);
  }

  InvalidFrameException(DetectedProtocol protocol, String message) {
    super(message);
    this.protocol = protocol;
  }

  /** Returns the protocol that the client appears to use. */
  public DetectedProtocol protocol() {
    return protocol;
  }
}
