package io.ottla.broker.read;

import io.ottla.log.batch.StoredRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive records of one batch, with the indexes {@code [from, to)}. Immutable.
 *
 * @param from the first index, inclusive
 * @param to the last index, exclusive and greater than {@code from}
 */
public record RecordRun(DecodedBatch batch, int from, int to) {
  /** Returns the records of this run. */
  public List<StoredRecord> records() {
    return batch.records().subList(from, to);
  }

  /** Returns the records of all runs in one list. */
  public static List<StoredRecord> records(List<RecordRun> runs) {
    List<StoredRecord> records = new ArrayList<>();
    for (RecordRun run : runs) {
      records.addAll(run.records());
    }
    return records;
  }
}
