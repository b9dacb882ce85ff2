package io.ottla.platform.memory;

/**
 * The caches and working memory whose size is a part of the heap. They use the headroom that {@link
 * MemoryBudget} leaves: those that the garbage collector cannot clear fit into it together.
 */
public enum CacheBudget {
  /** The maps from keys to offsets of all running compaction passes. */
  COMPACTION_OFFSET_MAPS(24, false),

  /** Decoded batches near the end of their partition. */
  TAIL_BATCHES(24, false),

  COMPILED_FILTERS(8, false),
  VERIFIED_JWTS(8, false),
  SHARE_MEMBERS(4, false),
  VERIFIED_PRODUCERS(2, false),
  TOPIC_PATTERNS(1, false),

  PRIVATE_AUTHORITIES(8, true),

  /** Holds the indexes of the largest offloaded segment, even with the smallest heap. */
  REMOTE_INDEXES(32, true);

  private static final int DEFAULT_HEAP_MIB = 512;
  private static final int MAX_BYTES = 1 << 30;

  private final int defaultMib;
  private final boolean isSoft;

  /** Takes the size with the default heap, and whether the entries are softly referenced. */
  CacheBudget(int defaultMib, boolean isSoft) {
    this.defaultMib = defaultMib;
    this.isSoft = isSoft;
  }

  /** Returns the maximum size in this process, which is at most 1 GiB. */
  public int bytes() {
    return bytesFor(Runtime.getRuntime().maxMemory());
  }

  int bytesFor(long heapBytes) {
    return (int) Math.min(heapBytes / DEFAULT_HEAP_MIB * defaultMib, MAX_BYTES);
  }

  boolean isSoft() {
    return isSoft;
  }
}
