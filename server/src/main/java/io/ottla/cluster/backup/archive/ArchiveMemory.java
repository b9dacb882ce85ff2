package io.ottla.cluster.backup.archive;

import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that one operation has reserved for the contents of restore points and snapshots.
 * Thread-safe.
 *
 * <p>All archives of a process share two pools, each a quarter of the heap. A read reserves from
 * the first before it downloads, and may wait. An operation reserves from the second for what it
 * keeps from one read to the next, and never waits. So there is no deadlock.
 *
 * <p>These pools keep damaged or forged objects from exhausting the heap.
 */
public final class ArchiveMemory implements AutoCloseable {
  /** A document of up to this size needs no pool, so a full one does not stop ordinary backups. */
  static final int SMALL_DOCUMENT_BYTES = 64 << 10;

  /** Covers the text and its records, which cannot be denser because all fields are required. */
  private static final int HEAP_BYTES_PER_JSON_BYTE = 4;

  private static final int UNPOOLED_BYTES = SMALL_DOCUMENT_BYTES * HEAP_BYTES_PER_JSON_BYTE;

  /** The footprint of a string, a small record and an entry of a set, without the characters. */
  private static final long KEY_OVERHEAD_BYTES = 112;

  private static final long POOL_BYTES = Runtime.getRuntime().maxMemory() / 4;
  private static final MemoryPool PARSING = new MemoryPool(POOL_BYTES);
  private static final MemoryPool RETAINED = new MemoryPool(POOL_BYTES);
  private static final Duration PARSING_TIMEOUT = Duration.ofSeconds(20);

  private final ClusterArchive archive;
  private final MemoryReservation reservation = new MemoryReservation(RETAINED);
  private final AtomicLong retainedBytes = new AtomicLong();

  /** Creates an empty reservation for an operation on this archive. */
  public ArchiveMemory(ClusterArchive archive) {
    this.archive = archive;
  }

  /** Returns whether a document of this size fits into the empty pool. */
  static boolean canParse(long sizeBytes) {
    return sizeBytes <= Math.min(POOL_BYTES, Integer.MAX_VALUE) / HEAP_BYTES_PER_JSON_BYTE;
  }

  /** Waits for the memory to download and parse a document. */
  static MemoryReservation reserveForParsing(ClusterArchive archive, String key, long sizeBytes)
      throws IOException {
    if (!canParse(sizeBytes)) {
      throw archive.tooLarge(key);
    }
    var parsing = new MemoryReservation(PARSING);
    if (sizeBytes > SMALL_DOCUMENT_BYTES
        && !parsing.reserve(sizeBytes * HEAP_BYTES_PER_JSON_BYTE, PARSING_TIMEOUT)) {
      throw archive.tooLarge(key);
    }
    return parsing;
  }

  /** Estimates the heap for a key in a set. */
  public static long heapBytesOf(String key) {
    return KEY_OVERHEAD_BYTES + key.length();
  }

  /**
   * Reserves memory until {@link #close}.
   *
   * @param sourceKey the object whose contents are kept
   * @throws IOException naming that object, if the pool is exhausted
   */
  public void retain(String sourceKey, long heapBytes) throws IOException {
    if (retainedBytes.addAndGet(heapBytes) > UNPOOLED_BYTES && !reservation.tryReserve(heapBytes)) {
      throw archive.tooLarge(sourceKey);
    }
  }

  @Override
  public void close() {
    reservation.close();
  }
}
