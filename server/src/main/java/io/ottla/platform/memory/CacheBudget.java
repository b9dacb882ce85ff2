package io.ottla.platform.memory;

/**
 * The caches and working memory whose size is a part of the heap. They use the headroom that {@link
 * MemoryBudget} leaves: those that the garbage collector cannot clear fit into it together.
 *
 * <h2>All caches</h2>
 *
 * <p>These are the sizes with 512 MiB of heap, where the caches that are not softly referenced add
 * up to 14 % of it. The following grow with the heap, up to 1 GiB each:
 *
 * <ul>
 *   <li>{@code BatchReader} has 24 MiB for batches near the end of their partition.
 *   <li>{@code LatestOffsets} has 24 MiB for the compaction passes of all clusters, at 32 bytes per
 *       dirty offset. A pass waits for its part.
 *   <li>{@code FilterCompiler} and {@code JwtAuthenticator} have 8 MiB each, {@code
 *       VerifiedProducers} 2 MiB, and {@code TopicPatterns} 1 MiB. {@code ShareMembers} has 4 MiB,
 *       and keeps a member for 45 s.
 *   <li>{@code RemoteSegmentReader} has 32 MiB for indexes. {@code PrivateAuthorities} has 8 MiB,
 *       with 16 TLS sessions per entry. Both are soft.
 * </ul>
 *
 * <p>The others have limits of their own:
 *
 * <ul>
 *   <li>Partly read batches ({@code BatchReader}) and the parts of large ones ({@code
 *       BatchSplitter}) each have an eighth of the heap. So has each of the two {@code
 *       RecentBatches}, for the last reads of up to 100 partitions. All are soft, and expire after
 *       30 s.
 *   <li>{@code CompiledSchemas} has 3 % of the heap, and at least 16 MiB.
 *   <li>{@code BatchBuilders} keeps seven unused buffers per codec, each for up to 1 MiB of
 *       records.
 *   <li>{@code KeyIndexer} has 4 MiB for the one index file that a process builds at a time, and
 *       {@code Candidates} keeps 256 offsets per partition.
 *   <li>{@code WaitingWorkers} keeps the subscriptions of 5,000 partitions for 10 s while their
 *       workers are busy.
 *   <li>{@code MetadataEntryCache} has 1 MiB per cluster, and {@code ClusterArchiver} softly keeps
 *       the latest snapshot of each group.
 *   <li>{@code FailedAttempts} has at most 10,000 entries, and {@code LogThrottle} 20. {@code
 *       QuotaTrackers} has 10,000 of about 1 KiB, besides those of open connections.
 * </ul>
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
