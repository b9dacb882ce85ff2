package io.ottla.http.proxy;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * The destination of a forwarded request, and the results of any local processing so far.
 * Immutable.
 *
 * @param node supplies the id of the node currently responsible for the request, or empty while
 *     there is none
 * @param body the complete decoded body, if this node has already read it
 * @param consumerId the consumer already registered for the request, if any
 */
public record ForwardingTarget(
    Supplier<OptionalInt> node, Optional<ByteBuffer> body, OptionalLong consumerId) {
  /**
   * The header that carries the registered consumer id. It is honored only between nodes and is
   * never copied from a client request.
   */
  public static final String CONSUMER_HEADER = "Ottla-Registered-Consumer";
}
