package io.ottla.platform.memory;

import java.time.Duration;

/** A client that loses its memory if it stalls while others need it. Must be thread-safe. */
public interface EvictableClient {
  /**
   * Returns how long the server has been waiting for the client to make progress, or zero if it is
   * not waiting for the client. Must not block.
   */
  Duration stalledTime();

  /** Disconnects the client, which makes its requests release their memory. Must not block. */
  void evict();
}
