package io.ottla.torture.run;

import io.ottla.torture.history.Anomaly;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Verifies that the server frees the memory that it allocated for hostile clients. Stateless. */
public final class HeapLeakCheck {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long POLL_NANOS = 500_000_000;

  private HeapLeakCheck() {}

  /** Measures the heap in use. */
  @FunctionalInterface
  public interface HeapProbe {
    /** Returns the size of the live objects in bytes. May block for several seconds. */
    long heapBytes() throws IOException, InterruptedException;
  }

  /**
   * Waits up to a minute for heap usage to return close to its baseline, and records an anomaly if
   * it does not.
   *
   * @param probe measures the heap in the same way as the baseline was measured
   * @param baselineBytes heap usage before the scenario
   * @param maxGrowthBytes tolerated growth over the baseline
   * @param suspect the suspected cause of a leak, for the message
   */
  public static void expectFreed(
      Run run, HeapProbe probe, long baselineBytes, long maxGrowthBytes, String suspect)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    long usedBytes = probe.heapBytes();
    while (usedBytes > baselineBytes + maxGrowthBytes && System.nanoTime() < deadline) {
      LockSupport.parkNanos(POLL_NANOS);
      usedBytes = probe.heapBytes();
    }
    Run.print("heap in use: %.1f MB before, %.1f MB after", baselineBytes / 1e6, usedBytes / 1e6);
    if (usedBytes > baselineBytes + maxGrowthBytes) {
      run.findings()
          .add(
              Anomaly.NOT_RECOVERED,
              usedBytes - baselineBytes + " bytes are still retained for " + suspect);
    }
  }
}
