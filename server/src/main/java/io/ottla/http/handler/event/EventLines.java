package io.ottla.http.handler.event;

import io.ottla.http.codec.EventJson;
import io.ottla.http.json.JsonBuffer;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The events of a record batch, encoded as newline-delimited JSON. The encoding is cached on the
 * batch and shared by all readers. Large batches are not cached: each read encodes only the events
 * it needs. Immutable.
 *
 * <pre>{@code
 * event LF event LF …      ends[i] is the position of the LF after event firstIndex + i
 * }</pre>
 */
final class EventLines {
  private static final int EVENT_OVERHEAD_BYTES = 176;

  private final byte[] bytes;
  private final int firstIndex;
  private final int[] ends;

  private EventLines(byte[] bytes, int firstIndex, int[] ends) {
    this.bytes = bytes;
    this.firstIndex = firstIndex;
    this.ends = ends;
  }

  /**
   * Returns lines that cover the run's events, encoding them if they are not cached.
   *
   * @param asText see {@link EventJson#writeEventLine}; this variant is rarely requested and is
   *     never cached
   */
  static EventLines of(RecordRun run, PartitionRecords partition, boolean asText) {
    return asText || run.batch().isLarge()
        ? encode(run.records(), run.from(), partition, asText)
        : run.batch()
            .encoded(
                EventLines.class,
                batch -> encode(batch.records(), 0, partition, false),
                lines -> lines.end(lines.ends.length - 1));
  }

  private static EventLines encode(
      List<StoredRecord> records, int firstIndex, PartitionRecords partition, boolean asText) {
    int sizeBytes = 0;
    for (StoredRecord record : records) {
      ByteBuffer value = record.readableValue();
      sizeBytes +=
          EVENT_OVERHEAD_BYTES
              + (record.key() == null ? 0 : record.key().remaining())
              + (value == null ? 0 : value.remaining());
    }
    JsonBuffer out = new JsonBuffer(sizeBytes);
    var source = new EventJson.Source(partition.topic(), partition.partition());
    int[] ends = new int[records.size()];
    for (int i = 0; i < ends.length; i++) {
      EventJson.writeEventLine(out, source, records.get(i), asText);
      ends[i] = out.lengthBytes();
      out.raw('\n');
    }
    return new EventLines(out.array(), firstIndex, ends);
  }

  /** Returns the array that {@link #start} and {@link #end} index into. */
  byte[] bytes() {
    return bytes;
  }

  /** Returns the start position of the event with the given index in the batch. */
  int start(int index) {
    return index == firstIndex ? 0 : ends[index - firstIndex - 1] + 1;
  }

  /** Returns the position of the LF after the event with the given index in the batch. */
  int end(int index) {
    return ends[index - firstIndex];
  }
}
