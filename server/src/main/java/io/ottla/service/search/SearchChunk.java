package io.ottla.service.search;

import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A size-limited sequence of consecutive batches from one partition, not yet decompressed.
 * Immutable.
 *
 * @param batches complete batches in offset order
 * @param fromOffset the first offset that the chunk covers, counting corrupt ranges
 * @param sizeBytes the total size of the batches
 * @param corruptRanges the offsets that could not be read
 */
record SearchChunk(
    List<RecordBatch> batches,
    long fromOffset,
    long sizeBytes,
    List<CorruptOffsetRange> corruptRanges) {
  /** The number of bytes requested per read. */
  private static final int READ_BYTES = 256 * 1024;

  /** The partition replica from which chunks are read. */
  record PartitionSource(PartitionReader reader, UUID topicId, int partition) {
    /** Returns the partition's current offsets. */
    LogOffsets offsets() throws IOException {
      return reader
          .offsets(topicId, partition)
          .orElseThrow(() -> new IOException("partition not found on this replica"));
    }

    /** Finds the first record at or after the given timestamp. */
    OffsetLookup offsetForTimestamp(long timestampMs) throws IOException {
      return reader.offsetForTimestamp(topicId, partition, timestampMs);
    }
  }

  /**
   * Reads the batches that overlap {@code [fromOffset, nextOffset)}. The first and last batch may
   * extend beyond that range.
   *
   * @param maxBytes the size at which reading stops; the last read may exceed it
   * @return the chunk, or empty if the size limit was reached before the end of the range
   * @throws IOException if the replica is currently unreadable
   */
  static Optional<SearchChunk> read(
      PartitionSource source, long fromOffset, long nextOffset, int maxBytes) throws IOException {
    List<RecordBatch> batches = new ArrayList<>();
    List<CorruptOffsetRange> corruptRanges = new ArrayList<>();
    long firstOffset = fromOffset;
    long offset = fromOffset;
    long sizeBytes = 0;
    while (offset < nextOffset) {
      if (sizeBytes >= maxBytes) {
        return Optional.empty();
      }
      try {
        for (RecordBatch batch : readBatches(source, offset)) {
          if (offset < nextOffset) {
            batches.add(batch);
            sizeBytes += batch.sizeBytes();
            firstOffset = Math.min(firstOffset, batch.baseOffset());
            offset = batch.nextOffset();
          }
        }
      } catch (CorruptBatchException e) {
        CorruptOffsetRange range = corruptRangeAt(source, offset, nextOffset);
        corruptRanges.add(range);
        firstOffset = Math.min(firstOffset, range.fromOffset());
        offset = range.nextOffset();
      }
    }
    return Optional.of(new SearchChunk(batches, firstOffset, sizeBytes, corruptRanges));
  }

  /**
   * Reads batches from the given offset, or from the log start offset if the given one has since
   * been deleted.
   */
  private static Iterable<RecordBatch> readBatches(PartitionSource source, long offset)
      throws IOException {
    long readOffset = Math.max(offset, source.offsets().logStartOffset());
    return switch (source.reader.read(source.topicId, source.partition, readOffset, READ_BYTES)) {
      case PartitionRead.Batches read when read.bytes().hasRemaining() ->
          RecordBatches.iterate(read.bytes());
      default -> throw new IOException("the replica does not have offset " + readOffset);
    };
  }

  /**
   * Returns the corrupt range that contains the offset. If its extent is unknown, assumes that it
   * reaches {@code nextOffset}.
   */
  private static CorruptOffsetRange corruptRangeAt(
      PartitionSource source, long offset, long nextOffset) throws IOException {
    return source
        .reader
        .corruptRangeAt(source.topicId, source.partition, offset)
        .map(range ->
            new CorruptOffsetRange(source.partition, range.startOffset(), range.endOffset()))
        .orElseGet(() -> new CorruptOffsetRange(source.partition, offset, nextOffset));
  }
}
