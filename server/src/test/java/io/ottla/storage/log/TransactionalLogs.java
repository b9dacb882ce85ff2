package io.ottla.storage.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ottla.state.datagroup.KafkaBatches;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** Writes transactions whose values name their offsets, and reads them back. */
final class TransactionalLogs {
  private TransactionalLogs() {}

  static void appendTransaction(
      PartitionLog log, int count, int epoch, boolean commit, Map<Long, String> committed)
      throws IOException {
    Map<Long, String> values = new TreeMap<>();
    for (long offset = log.endOffset(); values.size() < count; offset++) {
      values.put(offset, valueAt(offset));
    }
    log.transactions().begin(7, log.endOffset());
    log.append(
        KafkaBatches.transactional(7, 0, 0, values.values().toArray(String[]::new)), epoch, 1000);
    log.endTransaction(7, commit);
    if (commit) {
      committed.putAll(values);
    }
  }

  static String valueAt(long offset) {
    return "<value " + offset + ">";
  }

  static Map<Long, String> readCommitted(PartitionLog log) throws IOException {
    Map<Long, String> values = new TreeMap<>();
    long offset = log.startOffset();
    while (offset < log.endOffset()) {
      var read = (ReadResult.Batches) log.reader().readCommitted(offset, 1000, ReadTarget.HEAP);
      for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
        for (StoredRecord record : TestRecords.of(batch)) {
          if (record.offset() >= offset) {
            values.put(record.offset(), ISO_8859_1.decode(record.value()).toString());
          }
        }
        offset = batch.nextOffset();
      }
    }
    return values;
  }
}
