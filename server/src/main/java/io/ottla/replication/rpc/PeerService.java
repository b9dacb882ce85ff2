package io.ottla.replication.rpc;

import java.io.IOException;

/** A service that a node offers to the others, under a name. Thread-safe. */
public interface PeerService {
  /** The longest body of a request, in bytes. Longer ones end their connection. */
  int longestRequestBytes();

  /**
   * Returns whether each connection gets a thread of the operating system. It answers sooner and
   * with fewer thread switches than a virtual one. So this is for few connections with many calls.
   */
  default boolean isBusy() {
    return false;
  }

  /** Returns the object that answers the requests of a new connection. */
  Answers connected();

  /** Answers the requests of one connection, one after the other. One thread at a time. */
  interface Answers extends AutoCloseable {
    /**
     * Returns the answer. May block: only this connection waits.
     *
     * @throws IOException if there is no answer; the caller is told the message
     */
    Frame answer(Frame request) throws IOException;

    /** Called when the connection has ended. */
    @Override
    default void close() {}
  }
}
