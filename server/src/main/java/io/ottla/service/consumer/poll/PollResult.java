package io.ottla.service.consumer.poll;

import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.ScanSummary;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.StoredRecord;
import java.util.List;

/**
 * A consumer's next events.
 *
 * @param revoking partitions that are being revoked; this result contains no events from them
 * @param cursor the cursor after the last event of this result
 * @param ids the cursors before and after each event; not thread-safe
 * @param skipped offset ranges that were deleted before the consumer read them
 */
public record PollResult(
    String cluster,
    long consumerId,
    String group,
    int generation,
    List<NamedPartition> assignment,
    List<NamedPartition> revoking,
    List<PartitionRecords> records,
    String cursor,
    EventIds ids,
    List<Skipped> skipped,
    ScanSummary scan) {

  /** A partition identified by topic name instead of topic id. */
  public record NamedPartition(String topic, int partition) {}

  /** Records of one partition, in order. */
  public record PartitionRecords(Topic topic, int partition, List<RecordRun> runs) {
    /** Returns the records of all runs in one list. */
    public List<StoredRecord> records() {
      return RecordRun.records(runs);
    }

    /** Returns the offset after the last record. */
    public long nextOffset() {
      RecordRun last = runs.getLast();
      return last.batch().records().get(last.to() - 1).offset() + 1;
    }
  }

  /**
   * The offsets {@code [fromOffset, toOffset)}, which were deleted before they were read. If {@code
   * toOffset} is less than {@code fromOffset}, the partition lost its tail in a recovery, and
   * reading resumes with the new events at those offsets.
   */
  public record Skipped(NamedPartition partition, long fromOffset, long toOffset) {}
}
