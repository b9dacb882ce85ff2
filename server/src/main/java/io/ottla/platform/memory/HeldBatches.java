package io.ottla.platform.memory;

/**
 * Divides the record batches that threads may hold without a reservation among the kinds of work.
 * Each holder has at most one stored batch and one of its parts. The kinds have separate permits,
 * so that slow reads cannot delay a publish or a queue.
 */
public enum HeldBatches {
  /** Batches that are being decompressed to at most one part. Their holders only compute. */
  SMALL_DECOMPRESSIONS(1, 7),

  /** Readers that wait for {@link DecodingMemory}. */
  WAITING_READERS(2, 4),

  /** Job listings, webhook resends, and the job searches of erasures. */
  JOB_READS(2, 8),

  FILTERED_READS(2, 16),
  QUEUE_SCANS(1, 7),
  VALIDATIONS(1, 4);

  private static final long SMALL_HEAP_BYTES = 128L << 20;
  private static final long DEFAULT_HEAP_BYTES = 512L << 20;

  private final int smallCount;
  private final int defaultCount;

  /** Takes the number of permits with a heap of 128 MiB, and with the default of 512 MiB. */
  HeldBatches(int smallCount, int defaultCount) {
    this.smallCount = smallCount;
    this.defaultCount = defaultCount;
  }

  /** Returns the number of permits in this process, which grows linearly with its heap. */
  public int permits() {
    long extraBytes = Math.max(0, Runtime.getRuntime().maxMemory() - SMALL_HEAP_BYTES);
    long extra = (defaultCount - smallCount) * extraBytes / (DEFAULT_HEAP_BYTES - SMALL_HEAP_BYTES);
    return Math.toIntExact(smallCount + extra);
  }
}
