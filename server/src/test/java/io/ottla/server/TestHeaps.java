package io.ottla.server;

import io.ottla.platform.memory.ProcessMemory;

/** Gives tests of other packages the heap that a {@code memory} setting results in. */
public final class TestHeaps {
  private TestHeaps() {}

  /**
   * Returns the heap that the JVM reports. In the small profile, that excludes one survivor space,
   * which is a tenth of the young generation.
   */
  public static long heapBytes(long memoryMib) {
    long heapBytes = ProcessMemory.heapBytes(memoryMib << 20);
    return memoryMib < 1024 ? heapBytes - heapBytes / 8 / 10 : heapBytes;
  }
}
