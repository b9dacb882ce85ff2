package io.ottla.storage.record;

import java.util.ArrayList;
import java.util.List;

/** Decodes whole batches, which the server never does, because their size is up to its clients. */
public final class TestRecords {
  private TestRecords() {}

  public static List<StoredRecord> of(RecordBatch batch) throws CorruptBatchException {
    List<StoredRecord> records = new ArrayList<>();
    for (RecordScanner scanner = batch.scanner(); scanner.next(); ) {
      records.add(scanner.record());
    }
    return records;
  }
}
