package io.ottla.kafka.sasl;

/** The server side of one SASL exchange. Not thread-safe. */
@FunctionalInterface
interface Mechanism {
  /** Evaluates the client's next message. */
  SaslStep evaluate(byte[] message);
}
