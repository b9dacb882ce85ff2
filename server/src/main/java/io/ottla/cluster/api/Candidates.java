package io.ottla.cluster.api;

import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.index.IndexLookup;
import io.ottla.storage.index.IndexQuery;
import java.util.Collections;
import java.util.List;

/**
 * The offsets of one partition that may match a query, for one request. It keeps the result of the
 * last lookup in the {@link KeyIndex}. Not thread-safe.
 */
public final class Candidates {
  /** Candidates that are at most this far apart are read together. */
  private static final int MAX_DISTANCE = 8;

  private final KeyIndex index;
  private final PartitionId partition;
  private final IndexQuery query;
  private IndexLookup lookup = IndexLookup.unindexed(0, 0);

  /**
   * The offsets {@code [fromOffset, toOffset)}, which must be read. Immutable.
   *
   * @param isIndexed whether the index has selected them, as opposed to not covering them
   * @param gapEndOffset the reader will not need the offsets {@code [toOffset, gapEndOffset)}. That
   *     gap is empty unless the range is indexed
   */
  public record Range(long fromOffset, long toOffset, boolean isIndexed, long gapEndOffset) {
    /** Creates a range without a known gap after it. */
    public Range(long fromOffset, long toOffset, boolean isIndexed) {
      this(fromOffset, toOffset, isIndexed, toOffset);
    }

    public Range withFromOffset(long offset) {
      return new Range(offset, toOffset, isIndexed, gapEndOffset);
    }

    public boolean isEmpty() {
      return fromOffset == toOffset;
    }
  }

  public Candidates(KeyIndex index, PartitionId partition, IndexQuery query) {
    this.index = index;
    this.partition = partition;
    this.query = query;
  }

  /**
   * Returns the first offsets to read within the non-empty range {@code [fromOffset, toOffset)},
   * which must be below the last stable offset. No earlier offset of that range matches. The result
   * is empty only if it starts after {@code fromOffset}, and the caller then continues there.
   */
  public Range first(PartitionReader reader, long fromOffset, long toOffset) {
    if (fromOffset < lookup.fromOffset() || fromOffset >= lookup.toOffset()) {
      lookup = index.find(reader, partition, query, fromOffset, toOffset, false);
    }
    long end = Math.min(toOffset, lookup.toOffset());
    if (!lookup.isIndexed()) {
      return new Range(fromOffset, end, false);
    }
    List<Long> offsets = offsetsIn(fromOffset, end);
    if (offsets.isEmpty()) {
      return new Range(end, end, true);
    }
    long gapOffset = lastAdjacent(offsets) + 1;
    List<Long> later = offsetsIn(gapOffset, end);
    return new Range(offsets.getFirst(), gapOffset, true, later.isEmpty() ? end : later.getFirst());
  }

  /** Like {@link #first}, but from the end of the range towards its start. */
  public Range last(PartitionReader reader, long fromOffset, long toOffset) {
    if (toOffset <= lookup.fromOffset() || toOffset > lookup.toOffset()) {
      lookup = index.find(reader, partition, query, fromOffset, toOffset, true);
    }
    long start = Math.max(fromOffset, lookup.fromOffset());
    if (!lookup.isIndexed()) {
      return new Range(start, toOffset, false);
    }
    List<Long> offsets = offsetsIn(start, toOffset).reversed();
    return offsets.isEmpty()
        ? new Range(start, start, true)
        : new Range(lastAdjacent(offsets), offsets.getFirst() + 1, true, Long.MAX_VALUE);
  }

  private List<Long> offsetsIn(long fromOffset, long toOffset) {
    return lookup.offsets().subList(indexOf(fromOffset), indexOf(toOffset));
  }

  private int indexOf(long offset) {
    int found = Collections.binarySearch(lookup.offsets(), offset);
    return found >= 0 ? found : -found - 1;
  }

  private static long lastAdjacent(List<Long> offsets) {
    int last = 0;
    while (last + 1 < offsets.size()
        && Math.abs(offsets.get(last + 1) - offsets.get(last)) <= MAX_DISTANCE) {
      last++;
    }
    return offsets.get(last);
  }
}
