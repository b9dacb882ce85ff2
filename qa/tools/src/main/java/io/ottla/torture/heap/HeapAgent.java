package io.ottla.torture.heap;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Java agent that fills the server's heap once a trigger file exists. Usage: {@code
 * -javaagent:agent.jar=FILE}. The last few megabytes are allocated in small chunks, so that the
 * {@link OutOfMemoryError} can hit any thread.
 */
public final class HeapAgent {
  static final String FILL_MESSAGE = "the heap is being filled";

  private static final long POLL_NANOS = 10_000_000;
  private static final int LARGE_CHUNK_BYTES = 1 << 20;
  private static final int SMALL_CHUNK_BYTES = 1 << 10;
  private static final long SMALL_CHUNK_THRESHOLD_BYTES = 8L << 20;

  private HeapAgent() {}

  /** Starts the thread that fills the heap. Called by the JVM before the server's main method. */
  public static void premain(String triggerFile) {
    Thread.ofPlatform()
        .daemon()
        .name("heap-filler")
        .start(() -> fillWhenTriggered(Path.of(triggerFile)));
  }

  private static void fillWhenTriggered(Path triggerFile) {
    while (!Files.exists(triggerFile)) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    System.out.println(FILL_MESSAGE);
    List<byte[]> retained = new ArrayList<>();
    while (retained.size() < Integer.MAX_VALUE) {
      retained.add(
          new byte
              [freeBytes() > SMALL_CHUNK_THRESHOLD_BYTES ? LARGE_CHUNK_BYTES : SMALL_CHUNK_BYTES]);
    }
  }

  private static long freeBytes() {
    Runtime runtime = Runtime.getRuntime();
    return runtime.maxMemory() - runtime.totalMemory() + runtime.freeMemory();
  }
}
