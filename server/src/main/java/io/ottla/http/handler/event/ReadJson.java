package io.ottla.http.handler.event;

import io.ottla.http.codec.EventJson;
import io.ottla.http.json.JsonBuffer;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollEvents.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollEvents.PollResult.Skipped;
import io.ottla.service.consumer.stream.EventStream.BeyondEnd;
import io.ottla.service.fetch.FetchResult;
import io.ottla.storage.record.StoredRecord;
import java.util.List;

/** Writes the events that were read, as the contract's JSON. */
final class ReadJson {
  private static final int BYTES_AROUND = 512;
  private static final int BYTES_AROUND_EVENT = 128;

  private ReadJson() {}

  static JsonBuffer fetched(FetchResult result, boolean text) {
    JsonBuffer out = new JsonBuffer(BYTES_AROUND + sizeOf(result.records()));
    out.raw("{\"topic\":").string(result.topic());
    out.raw(",\"partition\":").number(result.partition());
    out.raw(",\"events\":[");
    writeEvents(out, result.topic(), result.partition(), result.records(), false, text);
    out.raw("],\"next_offset\":").number(result.nextOffset());
    out.raw(",\"end_offset\":").number(result.endOffset());
    out.raw(",\"topic_id\":").string(result.topicId().toString());
    out.raw(result.isBeyondEnd() ? ",\"beyond_end\":true" : "");
    return out.raw(result.fromLeader() ? "}" : ",\"leader\":false}");
  }

  static JsonBuffer polled(PollResult result, boolean text) {
    int size = BYTES_AROUND;
    for (PartitionRecords records : result.records()) {
      size += sizeOf(records.records());
    }
    JsonBuffer out = new JsonBuffer(size);
    out.raw("{\"consumer_id\":").number(result.consumerId());
    out.raw(",\"group\":").string(result.group());
    out.raw(",\"generation\":").number(result.generation());
    out.raw(",\"assignment\":");
    writePartitions(out, result.assignment());
    out.raw(",\"revoking\":");
    writePartitions(out, result.revoking());
    out.raw(",\"events\":[");
    boolean comma = false;
    for (PartitionRecords records : result.records()) {
      NamedPartition of = records.partition();
      comma = writeEvents(out, of.topic(), of.partition(), records.records(), comma, text);
    }
    out.raw("],\"cursor\":").string(result.cursor());
    if (!result.skipped().isEmpty()) {
      writeSkipped(out.raw(','), result.skipped());
    }
    return out.raw('}');
  }

  private static boolean writeEvents(
      JsonBuffer out,
      String topic,
      int partition,
      List<StoredRecord> records,
      boolean comma,
      boolean text) {
    boolean next = comma;
    byte[] start = EventJson.startOf(topic, partition);
    for (StoredRecord event : records) {
      if (next) {
        out.raw(',');
      }
      EventJson.writeEvent(out, start, event, text);
      next = true;
    }
    return next;
  }

  private static void writePartitions(JsonBuffer out, List<NamedPartition> partitions) {
    out.raw('[');
    for (int i = 0; i < partitions.size(); i++) {
      out.raw(i > 0 ? ",{" : "{");
      writeMembers(out, partitions.get(i));
      out.raw('}');
    }
    out.raw(']');
  }

  /** Writes the member {@code "skipped"}. */
  static void writeSkipped(JsonBuffer out, List<Skipped> skipped) {
    out.raw("\"skipped\":[");
    for (int i = 0; i < skipped.size(); i++) {
      out.raw(i > 0 ? ",{" : "{");
      writeMembers(out, skipped.get(i).partition());
      out.raw(",\"from\":").number(skipped.get(i).fromOffset());
      out.raw(",\"to\":").number(skipped.get(i).toOffset()).raw('}');
    }
    out.raw(']');
  }

  /** Writes an object which says that a stream was to begin behind the partition's end. */
  static void writeBeyondEnd(JsonBuffer out, BeyondEnd beyond) {
    writeMembers(out.raw('{'), beyond.partition());
    out.raw(",\"offset\":").number(beyond.offset());
    out.raw(",\"end_offset\":").number(beyond.endOffset()).raw('}');
  }

  private static void writeMembers(JsonBuffer out, NamedPartition partition) {
    out.raw("\"topic\":").string(partition.topic());
    out.raw(",\"partition\":").number(partition.partition());
  }

  private static int sizeOf(List<StoredRecord> records) {
    int size = 0;
    for (StoredRecord event : records) {
      int value = event.value() == null ? 0 : event.value().remaining();
      int key = event.key() == null ? 0 : event.key().remaining();
      size += BYTES_AROUND_EVENT + value + key;
    }
    return size;
  }
}
