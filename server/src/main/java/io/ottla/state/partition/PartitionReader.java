package io.ottla.state.partition;

import io.ottla.storage.log.AppendTimes;
import io.ottla.storage.log.RemoteExtent;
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
 * Reads the partitions of one replica of a data group. Thread-safe.
 *
 * <p>By default, a reader has {@code read_committed} isolation: reads stop at the last stable
 * offset, and aborted batches are returned without their records.
 *
 * <p>An {@link IOException} means that the replica cannot serve the read, for example because its
 * broker is stopping or its disk has failed. It never means that a record does not exist. A read
 * from an offloaded segment may block for a few seconds, and may throw a {@link
 * io.ottla.storage.segment.BucketUnavailableException}.
 */
public interface PartitionReader {
  /**
   * Reads record batches into a heap buffer, starting at {@code offset}.
   *
   * @param maxBytes the size limit; the first batch is returned even if it is larger
   */
  default PartitionRead read(UUID topicId, int partition, long offset, int maxBytes)
      throws IOException {
    return read(topicId, partition, offset, maxBytes, ReadTarget.HEAP);
  }

  /**
   * Reads record batches into memory provided by {@code target}, starting at {@code offset}.
   *
   * @param maxBytes the size limit; the first batch is returned even if it is larger
   * @throws ReadTarget.TargetFullException if the target cannot provide the memory
   */
  PartitionRead read(UUID topicId, int partition, long offset, int maxBytes, ReadTarget target)
      throws IOException;

  /**
   * Estimates the number of bytes from {@code offset} to the end of the log, without reading
   * records. May overestimate by a few KiB. Returns 0 at the end of the log, or if the offset or
   * partition does not exist.
   */
  long sizeBytesFrom(UUID topicId, int partition, long offset) throws IOException;

  /** Finds the first record whose timestamp is {@code timestampMs} or later. */
  OffsetLookup offsetForTimestamp(UUID topicId, int partition, long timestampMs) throws IOException;

  /** Finds the first record that has the partition's largest timestamp. */
  OffsetLookup offsetOfMaxTimestamp(UUID topicId, int partition) throws IOException;

  /**
   * Returns the largest epoch up to {@code leaderEpoch} that has records, and its end offset; see
   * {@link LeaderEpochCache#endOffsetFor}. Returns empty if the partition is unknown.
   */
  Optional<LeaderEpochCache.EpochEndOffset> endOfEpoch(
      UUID topicId, int partition, int leaderEpoch);

  /**
   * Returns the leader epoch of the record at {@code offset - 1}, or -1 if there is no such record
   * or the partition is unknown.
   */
  int epochBefore(UUID topicId, int partition, long offset);

  /**
   * Estimates the number of offsets in each time bucket; see {@link
   * io.ottla.storage.log.LogTimestamps#histogram}. Returns empty if the partition is unknown.
   */
  Optional<List<Long>> histogram(
      UUID topicId, int partition, List<Long> boundariesMs, int maxLookups) throws IOException;

  /**
   * Estimates the timestamp of the first record at or after an offset, without reading records.
   * Returns empty if there is no such record or the partition is unknown.
   */
  OptionalLong firstTimestampMs(UUID topicId, int partition, long fromOffset) throws IOException;

  /**
   * Returns the guarded time by which an offset had been appended; see {@link AppendTimes}. Reads
   * no file. Returns empty if the offset or the partition is unknown.
   */
  OptionalLong appendedByMs(UUID topicId, int partition, long offset) throws IOException;

  /**
   * Returns the partition's segments, with the active segment last, or an empty list if the
   * partition is unknown. A remote reader throws {@code ServiceException} if its call fails.
   */
  List<SegmentSummary> segments(UUID topicId, int partition);

  /**
   * Like {@link #segments}, but may omit the segments that hold none of the offsets {@code
   * [firstOffset, lastOffset]}. A partition may have very many offloaded segments.
   */
  default List<SegmentSummary> segmentsInRange(
      UUID topicId, int partition, long firstOffset, long lastOffset) throws IOException {
    return segments(topicId, partition);
  }

  /**
   * Returns the narrowest known corrupt range that contains the offset, if any. A read that fails
   * on corruption records such a range.
   */
  Optional<CorruptOffsets> corruptRangeAt(UUID topicId, int partition, long offset)
      throws IOException;

  /**
   * Returns the partition's offsets, which do not depend on the isolation level, or empty if the
   * partition is unknown.
   */
  Optional<LogOffsets> offsets(UUID topicId, int partition);

  /**
   * Returns the offset below which compaction may remove records, or 0 if the partition is never
   * compacted or is unknown.
   */
  long compactableBelow(UUID topicId, int partition);

  /**
   * Returns how often an erasure by key has removed records from the partition, or 0 if it is
   * unknown. The count is replicated, and rises after the records are gone. A cache of records is
   * therefore valid while the count equals the one that was read before them.
   */
  long erasureCount(UUID topicId, int partition);

  /**
   * Returns the partition's offsets, size and location on this replica, or empty if the partition
   * is unknown.
   */
  Optional<LogInfo> logInfo(UUID topicId, int partition);

  /**
   * Returns the offset from which no record is offloaded, or 0 if none is or the partition is
   * unknown.
   */
  default long remoteEndOffset(UUID topicId, int partition) {
    return logInfo(topicId, partition).map(info -> info.remote().endOffset()).orElse(0L);
  }

  /**
   * A range of offsets whose batches are corrupt.
   *
   * @param startOffset the first offset, inclusive
   * @param endOffset the end offset, exclusive
   */
  record CorruptOffsets(long startOffset, long endOffset) {}

  /**
   * The offsets, size and location of a partition on one replica.
   *
   * @param sizeBytes the total size of all segments, including offloaded ones
   * @param directory the partition directory, relative to the broker directory
   * @param idBytes the disk space of its event ids, which is not part of {@code sizeBytes}
   */
  record LogInfo(
      LogOffsets offsets, long sizeBytes, Path directory, RemoteExtent remote, long idBytes) {}
}
