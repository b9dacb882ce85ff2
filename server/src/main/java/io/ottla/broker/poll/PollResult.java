package io.ottla.broker.poll;

import io.ottla.broker.read.RecordRun;
import io.ottla.log.batch.StoredRecord;
import java.util.List;

/**
 * A consumer's next events.
 *
 * @param revoking partitions that are to move to another member; this answer has none of their
 *     events
 * @param cursor the cursor after all events of this answer
 * @param ids the cursors before and after each event; one owner at a time
 * @param skipped the offsets that were removed before the consumer read them
 */
public record PollResult(
    long consumerId,
    String group,
    int generation,
    List<NamedPartition> assignment,
    List<NamedPartition> revoking,
    List<PartitionRecords> records,
    String cursor,
    EventIds ids,
    List<Skipped> skipped) {

  /** A partition of a topic, by name. */
  public record NamedPartition(String topic, int partition) {}

  /** Records of one partition, in order. */
  public record PartitionRecords(NamedPartition partition, List<RecordRun> runs) {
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
   * The offsets {@code [fromOffset, toOffset)}, which were removed before they were read. If {@code
   * toOffset} is the lower one, the partition was recovered without its last events. Reading then
   * continues with the events that have their offsets now.
   */
  public record Skipped(NamedPartition partition, long fromOffset, long toOffset) {}
}
