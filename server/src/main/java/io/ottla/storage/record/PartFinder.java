package io.ottla.storage.record;

import io.ottla.storage.record.BatchPart.Content;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks the uncompressed records of a batch, and finds its {@linkplain BatchPart parts}. Single
 * use; not thread-safe.
 *
 * <p>Invariant: the parts and the checks are the same, whether or not the first records have been
 * {@linkplain #drain drained}.
 */
final class PartFinder extends RecordFieldReader {
  private static final int MAX_LENGTH_BYTES = 5;

  private final RecordBatch batch;
  private int firstDelta;
  private int drainedRecords;
  private long drainedDecodedBytes;

  /** The decoded size of all parts but the last that {@link #split} has returned. */
  private long leadingDecodedBytes;

  private @Nullable Content keptPart;

  PartFinder(RecordBatch batch) {
    this.batch = batch;
  }

  /** Returns the parts of all records that have not been drained, as views of the input. */
  List<Content> findRemaining(ByteBuffer uncompressed) throws CorruptBatchException {
    return split(contentOf(uncompressed, batch.recordCount() - drainedRecords));
  }

  /**
   * Consumes the complete parts at the start of the input, and returns their size. Keeps a copy of
   * the one that is nearest to the offset, unless a later one is.
   */
  int drain(ByteBuffer uncompressed, long offset) throws CorruptBatchException {
    setInput(uncompressed);
    int start = position;
    int sizeBytes = 0;
    int count = 0;
    while (count < batch.recordCount() - drainedRecords && end - position >= MAX_LENGTH_BYTES) {
      int length = readVarint();
      if (length < 0 || length > end - position) {
        break;
      }
      position += length;
      sizeBytes = position - start;
      count++;
    }
    List<Content> parts = split(contentOf(uncompressed.slice(0, sizeBytes), count));
    for (Content part : parts.subList(0, parts.size() - 1)) {
      if (keptPart == null && offset < batch.baseOffset() + part.endDelta()) {
        keptPart = part.copy();
      }
    }
    Content incomplete = parts.getLast();
    firstDelta = incomplete.firstDelta();
    drainedRecords += count - incomplete.recordCount();
    drainedDecodedBytes += leadingDecodedBytes;
    return sizeBytes - incomplete.bytes().remaining();
  }

  boolean hasDrained() {
    return drainedRecords > 0;
  }

  /** Returns the part that {@link #drain} has kept, or null. */
  @Nullable Content keptPart() {
    return keptPart;
  }

  private Content contentOf(ByteBuffer uncompressed, int recordCount) {
    return new Content(
        firstDelta, batch.nextOffset() - batch.baseOffset(), recordCount, uncompressed);
  }

  /** Checks the records, and returns at least one part. The parts are views of the input. */
  List<Content> split(Content whole) throws CorruptBatchException {
    ByteBuffer uncompressed = whole.bytes();
    var records = new RecordScanner(batch, whole, batch.baseOffset() + whole.endDelta());
    records.addDecodedBytes(drainedDecodedBytes);
    records.checkRecordCount(whole.recordCount());
    List<Content> parts = new ArrayList<>(1);
    int partDelta = whole.firstDelta();
    int partStart = 0;
    int partEnd = 0;
    int partRecords = 0;
    long partHeapBytes = 0;
    long totalDecodedBytes = 0;
    leadingDecodedBytes = 0;
    while (records.next()) {
      int sizeBytes = records.recordBytes();
      int headers = records.checkHeaders();
      long heapBytes =
          sizeBytes + BatchPart.RECORD_HEAP_BYTES + (long) BatchPart.HEADER_HEAP_BYTES * headers;
      if (partRecords > 0 && partHeapBytes + heapBytes > BatchPart.MAX_HEAP_BYTES) {
        int delta = (int) (records.offset() - batch.baseOffset());
        ByteBuffer bytes = uncompressed.slice(partStart, partEnd - partStart);
        parts.add(new Content(partDelta, delta, partRecords, bytes));
        partDelta = delta;
        partStart = partEnd;
        partRecords = 0;
        partHeapBytes = 0;
        leadingDecodedBytes = totalDecodedBytes;
      }
      partRecords++;
      partHeapBytes += heapBytes;
      partEnd += sizeBytes;
      totalDecodedBytes += DecodedSize.of(sizeBytes, 1, headers);
    }
    if (partEnd != uncompressed.remaining()) {
      throw new CorruptBatchException(
          uncompressed.remaining() - partEnd + " unexpected bytes after the last record");
    }
    ByteBuffer bytes = uncompressed.slice(partStart, partEnd - partStart);
    parts.add(new Content(partDelta, whole.endDelta(), partRecords, bytes));
    return parts;
  }
}
