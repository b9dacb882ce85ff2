package io.ottla.http.proxy;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Where a request goes, and what is known of it by now. Immutable.
 *
 * @param node returns the node that must answer now; empty while there is none
 * @param body the whole body if it has been read here, without its encodings
 * @param consumer the consumer that was registered for the request
 */
public record ForwardingTarget(
    Supplier<OptionalInt> node, Optional<ByteBuffer> body, OptionalLong consumer) {
  /**
   * The header that names the consumer. It counts only between nodes, and is never copied from a
   * client.
   */
  public static final String CONSUMER = "Ottla-Registered-Consumer";
}
