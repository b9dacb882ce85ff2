package io.ottla.replication.rpc;

import java.io.IOException;

/** A named RPC service that a node exposes to its peers. Thread-safe. */
public interface PeerService {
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

    /** Called when the connection has closed. */
    @Override
    default void close() {}
  }
}
