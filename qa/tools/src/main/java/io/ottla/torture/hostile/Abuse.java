package io.ottla.torture.hostile;

import java.io.IOException;
import java.util.SplittableRandom;

/**
 * One way to misuse a server. Immutable; called by several threads, each with a random generator of
 * its own.
 *
 * @param title the name in a report, such as "deep bodies"
 * @param step misuses the server once, with bounded time and resources
 */
record Abuse(String title, AbuseStep step) {
  /** The action of an abuse. */
  @FunctionalInterface
  interface AbuseStep {
    /**
     * Misuses the server once.
     *
     * @throws IOException if the connection ends: the server may close it on such a client
     */
    void take(Victim victim, String title, SplittableRandom random) throws IOException;
  }
}
