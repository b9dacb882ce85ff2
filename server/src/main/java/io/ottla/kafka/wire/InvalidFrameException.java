package io.ottla.kafka.wire;

import java.io.IOException;

/** Signals that a client does not speak Kafka's protocol, or asks for too much. */
public final class InvalidFrameException extends IOException {
  private static final long serialVersionUID = 1;

  private final Speaks speaks;

  /** What a client speaks, as far as its first bytes tell. */
  public enum Speaks {
    /** HTTP. */
    HTTP,
    /** TLS on a port without it. */
    TLS,
    /** Kafka's protocol, or something unknown. */
    OTHER
  }

  /** Creates an exception with a reason for the log. */
  public InvalidFrameException(String message) {
    this(Speaks.OTHER, message);
  }

  InvalidFrameException(Speaks speaks, String message) {
    super(message);
    this.speaks = speaks;
  }

  /** What the client speaks. */
  public Speaks speaks() {
    return speaks;
  }
}
