package io.ottla.kafka.sasl;

/** One exchange of messages by which a client shows who it is. One owner. */
@FunctionalInterface
interface Mechanism {
  /** Takes the client's next message. */
  SaslStep take(byte[] message);
}
