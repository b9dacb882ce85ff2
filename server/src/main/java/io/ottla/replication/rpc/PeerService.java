package io.ottla.replication.rpc;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** A named RPC service that a node exposes to its peers. Thread-safe. */
public interface PeerService {
  /** The {@link #requestType} of all requests that are not counted separately. */
  String OTHER_REQUEST = "other";

  /**
   * Returns the name under which a request is counted, from a fixed set.
   *
   * @throws IOException to reject a malformed request
   */
  default String requestType(Frame request) throws IOException {
    return OTHER_REQUEST;
  }

  /** Returns the maximum size of a request body. A larger request is rejected. */
  default int maxRequestBytes() {
    return Frame.maxBodyBytes();
  }

  /**
   * Returns whether each connection is served by a platform thread, which has lower latency and
   * fewer context switches than a virtual thread. Intended for services with few connections and
   * many calls.
   */
  default boolean usesPlatformThreads() {
    return false;
  }

  /**
   * Returns the response to this service's part of a node's heartbeat. Must not block.
   *
   * @param background accepts tasks that may block, until this method returns. The tasks of one
   *     heartbeat run sequentially, and do not delay those of the next
   * @throws IOException to omit the response
   */
  default ByteBuffer handleHeartbeat(ByteBuffer request, Executor background) throws IOException {
    throw new IOException("this service does not take part in heartbeats");
  }

  /** Creates the handler for a new connection. */
  ConnectionHandler newHandler();

  /** Handles the requests of one connection sequentially. Need not be thread-safe. */
  interface ConnectionHandler extends AutoCloseable {
    /**
     * Handles a request and returns the response. May block, which delays only this connection.
     *
     * @throws IOException to send an error response with the exception's message
     */
    Frame handle(Frame request) throws IOException;

    /**
     * Starts to handle a request. The thread that completes the future writes the response, which
     * saves waking the connection's thread. Override this only for responses that are too small to
     * block that write. The next request is handled after the response has been written.
     *
     * @throws IOException as for {@link #handle}; a failed future has the same effect
     */
    default CompletableFuture<Frame> handleAsync(Frame request) throws IOException {
      return CompletableFuture.completedFuture(handle(request));
    }

    /** Called when the connection has closed. */
    @Override
    default void close() {}
  }
}
