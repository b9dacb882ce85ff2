package io.ottla.state.partition;

import io.ottla.storage.segment.LeaderEpochCache;
import io.ottla.storage.segment.ReadTarget;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Reads the partitions of one replica of a data group. Everything that a reader returns is
 * committed: reads stop at the stable end, and aborted batches have no records. Thread-safe. An
 * {@link IOException} means that this replica cannot answer now, since its broker stops or its disk
 * fails. It never means that a record is missing.
 */
public interface PartitionReader {
  /**
   * Reads record batches from {@code offset} on.
   *
   * @param maxBytes the most bytes to return, which only the first batch may exceed
   */
  default PartitionRead read(UUID topicId, int partition, long offset, int maxBytes)
      throws IOException {
    return read(topicId, partition, offset, maxBytes, ReadTarget.HEAP);
  }

  /**
   * Reads record batches from {@code offset} on into given memory.
   *
   * @param maxBytes the most bytes to return, which only the first batch may exceed
   * @throws ReadTarget.TargetFullException if the target has no memory for the read
   */
  PartitionRead read(UUID topicId, int partition, long offset, int maxBytes, ReadTarget target)
      throws IOException;

  /**
   * Returns about the size of the batches from {@code offset} on, in bytes, without reading them.
   * It may be some KiB too large. It is 0 at the end, and if the offset or the partition is not
   * here.
   */
  long sizeBytesFrom(UUID topicId, int partition, long offset) throws IOException;

  /** Finds the first record whose timestamp is {@code timestampMs} or later. */
  OffsetLookup offsetForTimestamp(UUID topicId, int partition, long timestampMs) throws IOException;

  /** Finds the first of the records with the largest timestamp. */
  OffsetLookup latestTimestamp(UUID topicId, int partition) throws IOException;

  /**
   * Returns the largest epoch up to {@code leaderEpoch} that appended records, and the offset
   * behind them; see {@link LeaderEpochCache#endOffsetFor}. Returns empty if the partition is not
   * here.
   */
  Optional<LeaderEpochCache.EpochEndOffset> endOfEpoch(
      UUID topicId, int partition, int leaderEpoch);

  /**
   * Returns the leader epoch that appended the record before an offset. Returns -1 if there is no
   * such record, or if the partition is not here.
   */
  int epochBefore(UUID topicId, int partition, long offset);

  /**
   * Returns about the offset of the first record at or after a time, or the end if there is none.
   * Reads no records, so it is quick and not quite exact. Returns empty if the partition is not
   * here.
   */
  OptionalLong offsetNear(UUID topicId, int partition, long timestampMs) throws IOException;

  /**
   * Returns about the time of the first record from an offset on, without reading records. Returns
   * empty if the partition has none, or is not here.
   */
  OptionalLong firstTimestampMs(UUID topicId, int partition, long fromOffset) throws IOException;

  /**
   * Returns the replica's segments, the active one last. Returns an empty list if the partition is
   * not here.
   */
  List<SegmentSummary> segments(UUID topicId, int partition);

  /**
   * Returns the narrowest known damage that holds an offset; empty if there is none. A read that
   * failed for damage has made it known.
   */
  Optional<Range> damageAt(UUID topicId, int partition, long offset);

  /** Returns the offsets that the replica has, or empty if the partition is not here. */
  Optional<Range> range(UUID topicId, int partition);

  /**
   * Returns the offsets that can be read. They end at the first open transaction. A position may
   * lie between both ends.
   */
  default Optional<Range> stableRange(UUID topicId, int partition) {
    return range(topicId, partition);
  }

  /**
   * Returns the offset below which compaction may remove records. Returns 0 if it never does, or if
   * the partition is not here.
   */
  long compactableBelow(UUID topicId, int partition);

  /** Returns the replica's extent, or empty if the partition is not here. */
  Optional<Extent> extent(UUID topicId, int partition);

  /**
   * The offsets of a partition.
   *
   * @param startOffset the first offset
   * @param endOffset the next offset, exclusive end
   */
  record Range(long startOffset, long endOffset) {}

  /**
   * The extent of a partition on one replica.
   *
   * @param startOffset the first offset
   * @param endOffset the next offset
   * @param sizeBytes the total size of all segments
   * @param directory the partition's directory, relative to the broker's directory
   */
  record Extent(long startOffset, long endOffset, long sizeBytes, Path directory) {}
}
