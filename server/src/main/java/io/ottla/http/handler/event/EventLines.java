package io.ottla.http.handler.event;

import io.ottla.http.codec.EventJson;
import io.ottla.http.json.JsonBuffer;
import io.ottla.service.consumer.poll.PollEvents.PollResult.NamedPartition;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.storage.record.StoredRecord;
import java.util.List;

/**
 * The events of a batch as JSON, one per line. The lines are made once per batch and shared by all
 * who read them. Of a large batch, only the requested lines are made, each time. Immutable.
 *
 * <pre>{@code
 * event LF event LF …      ends[i] is the position of the LF behind event firstIndex + i
 * }</pre>
 */
final class EventLines {
  private static final int BYTES_AROUND_EVENT = 128;

  private final byte[] bytes;
  private final int firstIndex;
  private final int[] ends;

  private EventLines(byte[] bytes, int firstIndex, int[] ends) {
    this.bytes = bytes;
    this.firstIndex = firstIndex;
    this.ends = ends;
  }

  /**
   * Returns the lines of the run's events. Makes them now if the batch does not have them yet.
   *
   * @param text see {@link EventJson#writeEventLine}; such lines are made for each reader, as few
   *     want them
   */
  static EventLines of(RecordRun run, NamedPartition partition, boolean text) {
    return text || run.batch().isLarge()
        ? make(run.records(), run.from(), partition, text)
        : run.batch()
            .encoded(EventLines.class, batch -> make(batch.records(), 0, partition, false));
  }

  private static EventLines make(
      List<StoredRecord> records, int firstIndex, NamedPartition partition, boolean text) {
    int sizeBytes = 0;
    for (StoredRecord record : records) {
      sizeBytes +=
          BYTES_AROUND_EVENT
              + (record.key() == null ? 0 : record.key().remaining())
              + (record.value() == null ? 0 : record.value().remaining());
    }
    JsonBuffer out = new JsonBuffer(sizeBytes);
    byte[] start = EventJson.startOf(partition.topic(), partition.partition());
    int[] ends = new int[records.size()];
    for (int i = 0; i < ends.length; i++) {
      EventJson.writeEventLine(out, start, records.get(i), text);
      ends[i] = out.lengthBytes();
      out.raw('\n');
    }
    return new EventLines(out.array(), firstIndex, ends);
  }

  /** The array that {@link #start} and {@link #end} point into. */
  byte[] bytes() {
    return bytes;
  }

  /** The position at which the event with that index in the batch begins. */
  int start(int index) {
    return index == firstIndex ? 0 : ends[index - firstIndex - 1] + 1;
  }

  /** The position of the LF behind the event with that index in the batch. */
  int end(int index) {
    return ends[index - firstIndex];
  }
}
