package io.ottla.service.consumer.poll;

/** A client that is waiting for a response and may disconnect before it arrives. */
@FunctionalInterface
public interface WaitingClient {
  /** A client that never disconnects. */
  WaitingClient ALWAYS_CONNECTED = _ -> {};

  /**
   * Registers a callback that runs on another thread if the client disconnects before the response
   * is sent.
   */
  void onDisconnect(Runnable callback);
}
