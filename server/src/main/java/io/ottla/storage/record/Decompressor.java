package io.ottla.storage.record;

import io.ottla.platform.memory.DecodingMemory;
import io.ottla.platform.memory.FairPermits;

/**
 * The memory for decompressing the records of produced and stored batches. A caller first tries
 * with a {@linkplain #acquireSmallPermit permit}, so that ordinary batches never wait behind large
 * ones. Thread-safe.
 */
final class Decompressor {
  /** The {@link DecodingMemory} for a batch that is too large for a permit. */
  static final int RESERVATION_BYTES =
      DecodedSize.MAX_NEW_RECORDS_BYTES + DecodedSize.WORKING_BYTES;

  /**
   * Keeps the memory of small decompressions independent of the number of processors: seven with
   * the default heap, and one with the smallest. A holder only computes.
   */
  private static final int SMALL_PERMIT_COUNT =
      Math.clamp(Runtime.getRuntime().maxMemory() / (70 << 20), 1, 1024);

  private static final FairPermits SMALL_PERMITS = new FairPermits(SMALL_PERMIT_COUNT);

  private Decompressor() {}

  /** Blocks until the caller may decompress up to {@link BatchPart#MAX_HEAP_BYTES}. */
  static FairPermits.Permit acquireSmallPermit() {
    return SMALL_PERMITS.acquire();
  }

  static boolean areSmallPermitsInUse() {
    return SMALL_PERMITS.used() == SMALL_PERMIT_COUNT;
  }
}
