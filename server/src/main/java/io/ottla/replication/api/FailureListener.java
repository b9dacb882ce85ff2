package io.ottla.replication.api;

import org.jspecify.annotations.Nullable;

/** Listener for a fatal failure of a broker's disk or state machine. */
@FunctionalInterface
public interface FailureListener {
  /**
   * Called once, after the broker has disconnected from the network and while it is closing. Its
   * files cannot be trusted until a restart has validated them. Must not block.
   */
  void onFailure(int brokerId, String reason, @Nullable Throwable cause);
}
