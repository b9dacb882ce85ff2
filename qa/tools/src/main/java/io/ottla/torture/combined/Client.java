package io.ottla.torture.combined;

import java.io.IOException;

/** A sequential client of the workload. Confined to its own thread. */
interface Client extends AutoCloseable {
  /**
   * Performs one unit of work.
   *
   * @throws IOException if the server's response cannot be explained by a fault
   */
  void step() throws IOException, InterruptedException;

  @Override
  default void close() {}
}
