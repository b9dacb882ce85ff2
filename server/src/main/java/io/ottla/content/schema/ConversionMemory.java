package io.ottla.content.schema;

import io.ottla.platform.memory.FairPermits;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A reservation for converting or parsing a large key or value, from a pool of an eighth of the
 * heap that the process shares. It must be closed exactly once.
 *
 * <p>A reservation that exceeds the pool takes all of it, so each one is granted eventually. Its
 * holder may wait for a processor or a schema, but not for a client, another node or more memory.
 * Owners take turns, and a turn lasts for one conversion and about one filter.
 */
public final class ConversionMemory implements AutoCloseable {
  /** What a conversion may yield for an input of any size, and without a reservation. */
  public static final int SMALL_RESULT_BYTES = 64 * 1024;

  private static final int MAX_EXPANSION = 64;
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** 8 MiB with the default heap, and 2 MiB with the smallest. */
  private static final long MAX_RESULT_BYTES =
      Math.min(ParsedSchema.MAX_JSON_BYTES, HEAP_BYTES / 60);

  /** A growing buffer and its copy, or the result and the strings and messages that it needs. */
  private static final int BYTES_PER_RESULT_BYTE = 4;

  /** The largest tree that a filter parses. */
  private static final int TREE_BYTES = 10 << 20;

  private static final int POOL_BYTES = (int) Math.min(HEAP_BYTES / 8, Integer.MAX_VALUE);
  private static final Semaphore FREE_BYTES = new Semaphore(POOL_BYTES, true);
  private static final FairPermits NEXT_TO_RESERVE = new FairPermits(1);

  private final int bytes;

  private ConversionMemory(long bytes) {
    this.bytes = (int) Math.min(bytes, POOL_BYTES);
  }

  /** Returns the maximum size of a conversion's result, in either direction. */
  public static int maxResultBytes(int inputBytes) {
    long expandedBytes = SMALL_RESULT_BYTES + (long) MAX_EXPANSION * inputBytes;
    return (int) Math.max(inputBytes, Math.min(expandedBytes, MAX_RESULT_BYTES));
  }

  /** Returns the memory for producing and parsing a result of at most the given size. */
  public static long neededFor(int resultBytes) {
    return (long) BYTES_PER_RESULT_BYTE * resultBytes
        + (resultBytes > SMALL_RESULT_BYTES ? TREE_BYTES : 0);
  }

  /** Reserves memory without blocking. Returns null if it is not free, or others wait for it. */
  public static @Nullable ConversionMemory tryReserve(long bytes) {
    var memory = new ConversionMemory(bytes);
    return !FREE_BYTES.hasQueuedThreads() && FREE_BYTES.tryAcquire(memory.bytes) ? memory : null;
  }

  /**
   * Blocks until the memory is free, even if the thread is interrupted. The caller must hold
   * neither a reservation nor a permit to use a processor.
   */
  public static ConversionMemory reserve(long bytes) {
    var memory = new ConversionMemory(bytes);
    try (var _ = NEXT_TO_RESERVE.acquire()) {
      FREE_BYTES.acquireUninterruptibly(memory.bytes);
    }
    return memory;
  }

  @Override
  public void close() {
    FREE_BYTES.release(bytes);
  }
}
