package io.ottla.replication.api;

import org.jspecify.annotations.Nullable;

/** A listener that is called when a broker must not go on, because its disk or its state failed. */
@FunctionalInterface
public interface FailureListener {
  /**
   * Called once, on a thread that must not be blocked. The broker has already left the network and
   * is being closed. Only a new start may judge its files.
   */
  void failed(int brokerId, String reason, @Nullable Throwable cause);
}
