package io.ottla.cluster.scan;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import java.lang.ref.WeakReference;
import java.util.List;

/**
 * Decodes the committed batches of one partition. A pass often ends within a large compressed
 * batch, so the last one is kept until it is garbage collected. Not thread-safe.
 */
final class BatchDecoder {
  private long lastBaseOffset;
  private WeakReference<List<StoredRecord>> lastRecords = new WeakReference<>(null);

  /** Returns the records of a batch, or none for a control batch. */
  List<StoredRecord> recordsOf(RecordBatch batch) throws CorruptBatchException {
    List<StoredRecord> records = batch.baseOffset() == lastBaseOffset ? lastRecords.get() : null;
    if (records == null) {
      records = batch.isControl() ? List.of() : batch.records();
      lastBaseOffset = batch.baseOffset();
      lastRecords = new WeakReference<>(records);
    }
    return records;
  }
}
