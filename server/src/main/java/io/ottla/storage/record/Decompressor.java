package io.ottla.storage.record;

import io.ottla.platform.memory.DecodingMemory;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.memory.HeldBatches;

/**
 * The memory for decompressing the records of produced and stored batches. A caller first tries
 * with a {@linkplain #acquireSmallPermit permit}, so that ordinary batches never wait behind large
 * ones. Thread-safe.
 */
final class Decompressor {
  /** What decompressing needs besides its output: copies of the batch and of one of its parts. */
  private static final int WORKING_BYTES = 2 * RecordBatch.MAX_BYTES;

  /** The buffer for the uncompressed records of a batch that is too large for a permit. */
  static final int BUFFER_BYTES =
      Math.clamp(
          DecodingMemory.POOL_BYTES - WORKING_BYTES, RecordBatch.MAX_BYTES, DecodedSize.MAX_BYTES);

  /** The {@link DecodingMemory} for such a batch. */
  static final int RESERVATION_BYTES = BUFFER_BYTES + WORKING_BYTES;

  private static final int SMALL_PERMIT_COUNT = HeldBatches.SMALL_DECOMPRESSIONS.permits();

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
