package io.ottla.storage.record;

import io.ottla.platform.memory.HeldBatches;
import io.ottla.platform.memory.ProcessMemory;

/**
 * The limits on what a batch may contain once it is decoded.
 *
 * <p>The <i>decoded size</i> of a batch is the size of its uncompressed records, plus an overhead
 * for each record and each header. The overheads are as large as they can be without rejecting an
 * uncompressed batch of 3.5 MiB, in which a record takes at least 7 bytes and a header 2.
 *
 * <p>Invariant: {@link BatchValidator} accepts, {@link RecordBatchBuilder} builds and readers
 * decode only batches within these limits. To readers, any other batch is corrupt, wherever it has
 * come from.
 */
public final class DecodedSize {
  /** The maximum decoded size of a batch, inclusive. */
  public static final int MAX_BYTES = 32 * 1024 * 1024;

  /**
   * Each of the {@link HeldBatches}, and each replica that rewrites a segment, has a batch and one
   * of its parts. A small heap has no room for that many larger ones.
   */
  private static final int SMALL_HEAP_RECORDS_BYTES = 2 * 1024 * 1024;

  /**
   * The maximum size of the uncompressed records of a batch that a client sends to this process,
   * inclusive. It is less than {@link #MAX_BYTES} with a small heap, but does not apply to readers.
   */
  public static final int MAX_NEW_RECORDS_BYTES =
      maxNewRecordsBytes(Runtime.getRuntime().maxMemory());

  /** Describes that limit in an error message. */
  public static final String NEW_RECORDS_LIMIT =
      MAX_NEW_RECORDS_BYTES
          + " bytes before compression"
          + (MAX_NEW_RECORDS_BYTES < MAX_BYTES ? ", which a --memory of 1GiB raises" : "");

  /**
   * The maximum number of headers of a record, inclusive. A record is always decoded as a whole.
   */
  public static final int MAX_HEADERS = 10_000;

  /**
   * The maximum size of the names of a new record's headers, inclusive. JSON has no other form for
   * a name than text, whose escapes can be six times as large.
   */
  public static final int MAX_HEADER_NAME_BYTES = 256 * 1024;

  /** What each header adds to the decoded size. */
  public static final int HEADER_OVERHEAD_BYTES = 16;

  private static final int RECORD_OVERHEAD_BYTES = 48;

  private DecodedSize() {}

  /** Returns {@link #MAX_NEW_RECORDS_BYTES} for a heap of the given size. */
  public static int maxNewRecordsBytes(long heapBytes) {
    return ProcessMemory.isSmall(heapBytes) ? SMALL_HEAP_RECORDS_BYTES : MAX_BYTES;
  }

  /**
   * Returns the decoded size of records that have the given size and number of headers in total.
   */
  public static long of(long uncompressedBytes, long recordCount, long headerCount) {
    return uncompressedBytes
        + RECORD_OVERHEAD_BYTES * recordCount
        + HEADER_OVERHEAD_BYTES * headerCount;
  }
}
