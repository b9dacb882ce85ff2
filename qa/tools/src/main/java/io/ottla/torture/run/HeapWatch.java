package io.ottla.torture.run;

import io.ottla.torture.history.Anomaly;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Checks that a server frees the memory that it held for its attackers. Stateless. */
public final class HeapWatch {
  private static final Duration WITHIN = Duration.ofSeconds(60);
  private static final long LOOK_NANOS = 500_000_000;

  private HeapWatch() {}

  /** Measures the heap in use. */
  @FunctionalInterface
  public interface Look {
    /** Returns the bytes of the objects in use. May take some seconds. */
    long heapBytes() throws IOException, InterruptedException;
  }

  /**
   * Waits for a minute at most until the heap is nearly as small as before. Otherwise, that is a
   * finding.
   *
   * @param look measures the heap, in the same way as before
   * @param beforeBytes the heap in use before the attack
   * @param keptBytes how much larger the heap may stay
   * @param holders those for whom the memory would be held, for the message
   */
  public static void expectFreed(
      Run run, Look look, long beforeBytes, long keptBytes, String holders)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + WITHIN.toNanos();
    long nowBytes = look.heapBytes();
    while (nowBytes > beforeBytes + keptBytes && System.nanoTime() < deadline) {
      LockSupport.parkNanos(LOOK_NANOS);
      nowBytes = look.heapBytes();
    }
    Run.say("heap in use: %.1f MB before, %.1f MB after", beforeBytes / 1e6, nowBytes / 1e6);
    if (nowBytes > beforeBytes + keptBytes) {
      run.findings()
          .add(Anomaly.NOT_HEALED, nowBytes - beforeBytes + " bytes are held for " + holders);
    }
  }
}
