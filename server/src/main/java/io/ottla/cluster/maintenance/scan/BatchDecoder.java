package io.ottla.cluster.maintenance.scan;

import io.ottla.storage.record.BatchPart;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import java.lang.ref.WeakReference;
import java.util.List;

/**
 * Decodes the committed batches of one partition. A pass often ends within a compressed batch, so
 * the last part is kept until it is garbage collected. Not thread-safe.
 */
final class BatchDecoder {
  private WeakReference<DecodedPart> last = new WeakReference<>(null);

  /** The number of records in the batch of {@link #last}, which an erasure lowers. */
  private int lastRecordCount;

  /** The records at the offsets {@code [baseOffset, nextOffset)}. */
  record DecodedPart(long baseOffset, long nextOffset, List<StoredRecord> records) {}

  /** Decodes the part of a batch that covers an offset. A control batch has no records. */
  DecodedPart partAt(RecordBatch batch, long offset) throws CorruptBatchException {
    if (batch.isControl()) {
      return new DecodedPart(batch.baseOffset(), batch.nextOffset(), List.of());
    }
    DecodedPart decoded = last.get();
    if (decoded == null
        || batch.recordCount() != lastRecordCount
        || offset < decoded.baseOffset()
        || offset >= decoded.nextOffset()) {
      BatchPart part = batch.partAt(offset);
      decoded = new DecodedPart(part.baseOffset(), part.nextOffset(), part.records());
      last = new WeakReference<>(decoded);
      lastRecordCount = batch.recordCount();
    }
    return decoded;
  }
}
