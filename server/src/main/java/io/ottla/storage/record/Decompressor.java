package io.ottla.storage.record;

import io.ottla.platform.memory.DecodingMemory;
import io.ottla.platform.memory.FairPermits;
import java.nio.ByteBuffer;

/**
 * Decompresses the records of produced and stored batches within the memory for that. A caller
 * first tries with a {@linkplain #acquireSmallPermit permit}, so that ordinary batches never wait
 * behind large ones. Thread-safe.
 */
final class Decompressor {
  /** The {@link DecodingMemory} that a caller of {@link #large} must hold. */
  static final int RESERVATION_BYTES =
      DecodedSize.MAX_NEW_RECORDS_BYTES + DecodedSize.WORKING_BYTES;

  /**
   * Keeps the memory of small decompressions independent of the number of processors: eight with
   * the default heap. A holder only computes.
   */
  private static final FairPermits SMALL_PERMITS =
      new FairPermits(Math.clamp(Runtime.getRuntime().maxMemory() / (60 << 20), 1, 1024));

  private Decompressor() {}

  /** Blocks until the caller may decompress up to {@link BatchPart#MAX_HEAP_BYTES}. */
  static FairPermits.Permit acquireSmallPermit() {
    return SMALL_PERMITS.acquire();
  }

  /**
   * Returns the uncompressed records, which the caller must drop before its reservation ends.
   *
   * @throws CorruptBatchException.TooLarge if they exceed the limit
   */
  static ByteBuffer large(Compression compression, ByteBuffer payload, int limitBytes)
      throws CorruptBatchException {
    // A buffer that grows would need its old and its new array at once.
    var buffer = new GrowableBuffer(limitBytes, limitBytes);
    Codec.of(compression).decompress(payload, buffer);
    return buffer.view();
  }
}
