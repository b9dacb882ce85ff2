package io.ottla.platform.memory;

import java.time.Duration;
import java.util.function.Supplier;

/** A client that loses its memory if it stalls while others need it. Must be thread-safe. */
public interface EvictableClient {
  /**
   * Returns how long the server has been waiting for the client to make progress, or zero if it is
   * not waiting for the client. Must not block.
   */
  Duration stalledTime();

  /** Disconnects the client, which makes its requests release their memory. Must not block. */
  void evict();

  /** Returns a client whose methods call the given functions. */
  static EvictableClient of(Supplier<Duration> stalledTime, Runnable evict) {
    return new EvictableClient() {
      @Override
      public Duration stalledTime() {
        return stalledTime.get();
      }

      @Override
      public void evict() {
        evict.run();
      }
    };
  }
}
