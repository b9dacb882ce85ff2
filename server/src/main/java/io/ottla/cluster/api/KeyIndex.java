package io.ottla.cluster.api;

import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.index.IndexLookup;
import io.ottla.storage.index.IndexQuery;

/**
 * Tells which offsets of a partition may have a key or an event id. It only lets a reader skip
 * offsets: the reader must verify each candidate in the log. Readers use it through {@link
 * Candidates}. Thread-safe.
 */
public interface KeyIndex {
  /** An index that covers nothing. */
  KeyIndex NONE = (_, _, _, fromOffset, toOffset, _) -> IndexLookup.unindexed(fromOffset, toOffset);

  /**
   * Looks up a part of the non-empty range {@code [fromOffset, toOffset)}, which must be below the
   * last stable offset. Blocks only on the local disk. If the part is not indexed, it will be soon.
   *
   * @param reader the log that the caller reads
   * @param newestFirst whether the part is at the end of the range, and not at its start
   * @return the result for at least one offset
   */
  IndexLookup find(
      PartitionReader reader,
      PartitionId partition,
      IndexQuery query,
      long fromOffset,
      long toOffset,
      boolean newestFirst);
}
