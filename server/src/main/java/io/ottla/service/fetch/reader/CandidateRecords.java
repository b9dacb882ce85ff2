package io.ottla.service.fetch.reader;

import io.ottla.cluster.api.Candidates.Range;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.index.IndexQuery;
import io.ottla.storage.record.BatchPart;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The records in {@code [fromOffset, toOffset)} of a partition that have one of the wanted keys.
 * The others are never decoded. It retains at most one {@link BatchPart} and 1 MiB. Immutable.
 *
 * @param records in offset order
 * @param skippedBytes the size of the other records in the range that was asked for
 */
public record CandidateRecords(
    long fromOffset, long toOffset, List<StoredRecord> records, long skippedBytes) {
  /** Small batches are read together. A larger one is read alone. */
  private static final int INDEXED_READ_BYTES = 16 * 1024;

  private static final int SCAN_READ_BYTES = 256 * 1024;

  /** The size of the uncompressed records and their objects at which a read ends. */
  private static final int MAX_HEAP_BYTES = 1024 * 1024;

  /**
   * Reads from the start of a non-empty range, and covers at least that offset. The result extends
   * to parts of batches, which may reach beyond the range.
   *
   * @param keys the keys to keep, or empty for all records
   * @return empty if the replica no longer has the offset
   */
  public static Optional<CandidateRecords> read(
      PartitionReader reader, PartitionId partition, Range range, Optional<IndexQuery> keys)
      throws IOException {
    int maxBytes = range.isIndexed() ? INDEXED_READ_BYTES : SCAN_READ_BYTES;
    if (!(reader.read(partition.topicId(), partition.partition(), range.fromOffset(), maxBytes)
            instanceof PartitionRead.Batches(ByteBuffer bytes, _))
        || !bytes.hasRemaining()) {
      return Optional.empty();
    }
    var builder = new Builder(range, keys);
    try {
      for (RecordBatch batch : RecordBatches.iterate(bytes)) {
        builder.add(batch);
      }
    } catch (CorruptBatchException | DecompressionBusyException e) {
      // Return the records before this batch. The next read starts with it.
      if (builder.toOffset == range.fromOffset()) {
        throw e;
      }
    }
    return Optional.of(
        new CandidateRecords(
            builder.fromOffset, builder.toOffset, builder.records, builder.skippedBytes));
  }

  /** Selects from a batch that is already decoded. */
  static CandidateRecords of(DecodedBatch batch, Optional<IndexQuery> keys) {
    List<StoredRecord> records =
        batch.records().stream().filter(record -> isWanted(record.key(), keys)).toList();
    return new CandidateRecords(batch.baseOffset(), batch.nextOffset(), records, 0);
  }

  private static boolean isWanted(@Nullable ByteBuffer key, Optional<IndexQuery> keys) {
    return keys.isEmpty()
        || (key != null
            && (keys.get().values().contains(key)
                || (keys.get().includesFramed() && ValueDecoder.isFramed(key))));
  }

  public boolean covers(long offset) {
    return fromOffset <= offset && offset < toOffset;
  }

  /** Returns a view of the records in {@code [from, to)}. */
  public List<StoredRecord> between(long from, long to) {
    return records.subList(indexOf(from), indexOf(to));
  }

  /**
   * Returns copies of the first records of {@code [from, to)}, which do not retain their batch.
   *
   * @param maxHeapBytes the limit on the estimated size of the result, which may cover no offset
   * @param isBackward whether the first records are those with the highest offsets
   */
  public CandidateRecords detach(long from, long to, long maxHeapBytes, boolean isBackward) {
    List<StoredRecord> remaining = between(from, to);
    List<StoredRecord> copies = new ArrayList<>();
    long coveredFrom = Math.max(from, fromOffset);
    long coveredTo = Math.min(to, toOffset);
    long heapBytes = 0;
    for (StoredRecord record : isBackward ? remaining.reversed() : remaining) {
      heapBytes += BatchPart.RECORD_HEAP_BYTES + RecordCollector.heapBytes(record);
      if (heapBytes > maxHeapBytes) {
        coveredFrom = isBackward ? record.offset() + 1 : coveredFrom;
        coveredTo = isBackward ? coveredTo : record.offset();
        break;
      }
      copies.add(record.detach());
    }
    return new CandidateRecords(coveredFrom, coveredTo, isBackward ? copies.reversed() : copies, 0);
  }

  private int indexOf(long offset) {
    var probe = new StoredRecord(offset, 0, null, null, List.of());
    int found =
        Collections.binarySearch(records, probe, (a, b) -> Long.compare(a.offset(), b.offset()));
    return found >= 0 ? found : -found - 1;
  }

  private static final class Builder {
    private final Range range;
    private final Optional<IndexQuery> keys;
    private final List<StoredRecord> records = new ArrayList<>();
    private long fromOffset;
    private long toOffset;
    private long skippedBytes;
    private long heapBytes;

    Builder(Range range, Optional<IndexQuery> keys) {
      this.range = range;
      this.keys = keys;
      this.fromOffset = range.fromOffset();
      this.toOffset = range.fromOffset();
    }

    void add(RecordBatch batch) throws CorruptBatchException, DecompressionBusyException {
      while (toOffset < Math.min(batch.nextOffset(), range.toOffset())
          && heapBytes < MAX_HEAP_BYTES) {
        if (batch.isControl() || batch.recordCount() == 0) {
          fromOffset = Math.min(fromOffset, batch.baseOffset());
          toOffset = batch.nextOffset();
        } else {
          // A batch with further candidates is decoded whole, since each would repeat the prefix.
          boolean isLastRead = range.gapEndOffset() >= batch.nextOffset();
          add(batch.tryPartAt(toOffset, isLastRead ? range.toOffset() : batch.nextOffset()));
        }
      }
    }

    private void add(BatchPart part) throws CorruptBatchException {
      RecordScanner scanner = part.scanner();
      while (scanner.next()) {
        heapBytes += scanner.recordBytes();
        if (isWanted(scanner.hasKey() ? scanner.key() : null, keys)) {
          records.add(scanner.record());
          heapBytes +=
              BatchPart.RECORD_HEAP_BYTES
                  + (long) BatchPart.HEADER_HEAP_BYTES * records.getLast().headers().size();
        } else if (scanner.offset() >= range.fromOffset() && scanner.offset() < range.toOffset()) {
          skippedBytes += scanner.recordBytes();
        }
      }
      fromOffset = Math.min(fromOffset, part.baseOffset());
      toOffset = part.nextOffset();
    }
  }
}
