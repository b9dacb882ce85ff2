package io.ottla.service.fetch;

import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.ScanSummary;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.storage.record.StoredRecord;
import java.util.List;

/**
 * The records fetched from one partition.
 *
 * @param startOffset the offset at which the read started
 * @param nextOffset the offset for the next fetch. Do not derive it from the last record, since
 *     offsets may have gaps
 * @param leaderEpoch the leader epoch of the record before {@code nextOffset}; -1 if unknown
 * @param offsets the partition's offsets
 * @param fromLeader false if no leader was ready, and the read was served by the most up-to-date
 *     replica with a trusted state
 */
public record FetchResult(
    String cluster,
    Topic topic,
    int partition,
    List<RecordRun> runs,
    long startOffset,
    long nextOffset,
    int leaderEpoch,
    LogOffsets offsets,
    boolean fromLeader,
    ScanSummary scan) {
  /** Returns the position for the next fetch. */
  public PartitionCursor cursor() {
    return new PartitionCursor(topic.id(), partition, nextOffset, leaderEpoch);
  }

  /** Returns the records of all runs in one list. */
  public List<StoredRecord> records() {
    return RecordRun.records(runs);
  }
}
