package io.ottla.service.fetch;

import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.storage.record.StoredRecord;
import java.util.List;
import java.util.UUID;

/**
 * Records of one partition.
 *
 * @param topicId the id of the topic; a later topic of the same name has another id
 * @param startOffset the offset at which the read began
 * @param nextOffset the offset at which the next read continues. Do not compute it as offset + 1,
 *     as a partition may have gaps
 * @param fromLeader false if no leader was ready and the most advanced sure replica answered
 */
public record FetchResult(
    String topic,
    UUID topicId,
    int partition,
    List<RecordRun> runs,
    long startOffset,
    long nextOffset,
    long endOffset,
    boolean fromLeader) {
  /**
   * Returns whether the read was to begin beyond the partition's end, where nothing has ever been.
   * The offset then belongs to another topic or to a state that is lost.
   */
  public boolean isBeyondEnd() {
    return fromLeader && startOffset > endOffset;
  }

  /** Returns the records of all runs in one list. */
  public List<StoredRecord> records() {
    return RecordRun.records(runs);
  }
}
