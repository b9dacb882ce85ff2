package io.ottla.platform.memory;

import java.util.Optional;

/**
 * The relation between the {@code memory} setting, which covers the whole process, and the heap:
 * the heap is a third of it below 1 GiB, and otherwise two thirds of what exceeds 512 MiB. {@code
 * docs/internals/bounds.md} explains the rest. Stateless.
 *
 * <p>The launcher applies the same rule before the JVM starts, and {@code LauncherTest} checks that
 * the two agree.
 */
public final class ProcessMemory {
  /** The memory outside the heap that the standard profile needs with any heap. */
  private static final long FIXED_BYTES = 512L << 20;

  private ProcessMemory() {}

  /** Returns the maximum heap size for a value of the setting, rounded down to whole MiB. */
  public static long heapBytes(long memoryBytes) {
    long heapMib = Math.max(memoryBytes >> 20, ((memoryBytes - FIXED_BYTES) >> 20) * 2) / 3;
    return heapMib << 20;
  }

  /** Returns whether a heap is one of the small profile, whose setting is below 1 GiB. */
  public static boolean isSmall(long heapBytes) {
    return heapBytes < heapBytes(2 * FIXED_BYTES);
  }

  /** Returns a value of the setting, in MiB, with which a process can host this many brokers. */
  public static long mibForBrokers(int brokers) {
    long heapBytes = MemoryBudget.heapBytesForBrokers(brokers);
    // The serial collector reports a smaller heap than it was given.
    return Math.ceilDiv(memoryBytes(heapBytes + heapBytes / 50), 64L << 20) * 64;
  }

  private static long memoryBytes(long heapBytes) {
    return Math.min(3 * heapBytes, heapBytes + heapBytes / 2 + FIXED_BYTES);
  }

  /** Returns a warning if the machine or container is too small for a process with this heap. */
  public static Optional<String> machineWarning(long heapBytes, long machineBytes) {
    // The JVM rounds an odd heap size up to the next MiB.
    long fittingBytes = heapBytes(machineBytes);
    return heapBytes <= fittingBytes + fittingBytes % (2 << 20)
        ? Optional.empty()
        : Optional.of(
            ("the server may run out of memory and be killed under load; add memory or lower the"
                    + " memory setting: availableBytes=%d neededBytes=%d heapBytes=%d")
                .formatted(machineBytes, memoryBytes(heapBytes), heapBytes));
  }

  /**
   * Returns a warning if the heap is not the one that the setting asks for. The launcher recognizes
   * the setting in a configuration file only if it is on a separate line.
   */
  public static Optional<String> settingWarning(long heapBytes, long memoryBytes) {
    long expectedBytes = heapBytes(memoryBytes);
    // Some garbage collectors report less than the configured heap size.
    return Math.abs(heapBytes - expectedBytes) <= expectedBytes / 8
        ? Optional.empty()
        : Optional.of(
            ("the memory setting is not in effect: heapBytes=%d expectedHeapBytes=%d; ./ottla serve"
                    + " applies it if it has its own line in the file, and OTTLA_JAVA_OPTS contains"
                    + " no -Xmx")
                .formatted(heapBytes, expectedBytes));
  }
}
