package io.ottla.service.search;

import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Range;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A bounded run of a partition's batches, not decompressed yet. Immutable.
 *
 * @param batches whole batches in the order of their offsets
 * @param fromOffset the first offset that the piece covers; damaged offsets are covered, too
 * @param sizeBytes the size of all batches
 * @param damaged the offsets that could not be read
 */
record SearchedBatches(
    List<RecordBatch> batches, long fromOffset, long sizeBytes, List<DamagedOffsets> damaged) {
  /** The number of bytes that one read asks for. */
  private static final int READ_BYTES = 256 * 1024;

  /** The partition of which pieces are read. */
  record SearchedPartition(PartitionReader reader, UUID topicId, int partition) {
    /** Returns the offsets that the partition has now. */
    Range range() throws IOException {
      return reader
          .stableRange(topicId, partition)
          .orElseThrow(() -> new IOException("the partition is not here"));
    }

    /** Finds the first record with this time or a later one. */
    OffsetLookup firstSince(long timestampMs) throws IOException {
      return reader.offsetForTimestamp(topicId, partition, timestampMs);
    }
  }

  /**
   * Reads the batches with the offsets {@code [fromOffset, nextOffset)}. The first batch may begin
   * before, and the last may end behind them.
   *
   * @param mostBytes the size at which reading stops; the last batch may exceed it
   * @return empty if there are more bytes than that
   * @throws IOException if the replica cannot answer now
   */
  static Optional<SearchedBatches> read(
      SearchedPartition source, long fromOffset, long nextOffset, int mostBytes)
      throws IOException {
    List<RecordBatch> batches = new ArrayList<>();
    List<DamagedOffsets> damaged = new ArrayList<>();
    long first = fromOffset;
    long at = fromOffset;
    long sizeBytes = 0;
    while (at < nextOffset) {
      if (sizeBytes >= mostBytes) {
        return Optional.empty();
      }
      try {
        for (RecordBatch batch : batchesFrom(source, at)) {
          if (at < nextOffset) {
            batches.add(batch);
            sizeBytes += batch.sizeBytes();
            first = Math.min(first, batch.baseOffset());
            at = batch.nextOffset();
          }
        }
      } catch (CorruptBatchException e) {
        DamagedOffsets range = damageAt(source, at, nextOffset);
        damaged.add(range);
        first = Math.min(first, range.fromOffset());
        at = range.nextOffset();
      }
    }
    return Optional.of(new SearchedBatches(batches, first, sizeBytes, damaged));
  }

  /** Reads on at an offset, or at the first one that is left if that was deleted meanwhile. */
  private static Iterable<RecordBatch> batchesFrom(SearchedPartition source, long offset)
      throws IOException {
    long from = Math.max(offset, source.range().startOffset());
    return switch (source.reader.read(source.topicId, source.partition, from, READ_BYTES)) {
      case PartitionRead.Batches read when read.bytes().hasRemaining() ->
          RecordBatches.iterate(read.bytes());
      default -> throw new IOException("the replica does not have offset " + from);
    };
  }

  /** Returns the damage that holds the offset; all up to {@code nextOffset} if it is not known. */
  private static DamagedOffsets damageAt(SearchedPartition source, long offset, long nextOffset) {
    return source
        .reader
        .corruptRangeAt(source.topicId, source.partition, offset)
        .map(found -> new DamagedOffsets(source.partition, found.startOffset(), found.endOffset()))
        .orElseGet(() -> new DamagedOffsets(source.partition, offset, nextOffset));
  }
}
