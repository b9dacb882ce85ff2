package io.ottla.storage.index;

import java.util.List;

/**
 * What an index knows about the offsets {@code [fromOffset, toOffset)}. Immutable.
 *
 * @param isIndexed false if any of the offsets may match
 * @param offsets if the range is indexed, includes all of its offsets that match, in ascending
 *     order
 */
public record IndexLookup(long fromOffset, long toOffset, boolean isIndexed, List<Long> offsets) {
  /** The maximum number of offsets in one result. */
  public static final int MAX_OFFSETS = 256;

  /** Returns the result for a range that must be scanned. */
  public static IndexLookup unindexed(long fromOffset, long toOffset) {
    return new IndexLookup(fromOffset, toOffset, false, List.of());
  }
}
