package io.ottla.torture.hostile;

import java.io.IOException;
import java.util.SplittableRandom;

/**
 * One kind of hostile client behavior. Immutable; used by several threads, each with its own random
 * generator.
 *
 * @param title the name in reports, such as "gzip bombs"
 * @param action performs the behavior once, with bounded time and resources
 */
record Abuse(String title, Action action) {
  /** One iteration of a hostile client. */
  @FunctionalInterface
  interface Action {
    /**
     * Performs the action once.
     *
     * @throws IOException if the connection fails; the server is allowed to disconnect hostile
     *     clients
     */
    void run(TargetServer server, String title, SplittableRandom random) throws IOException;
  }
}
