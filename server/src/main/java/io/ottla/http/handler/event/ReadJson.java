package io.ottla.http.handler.event;

import io.ottla.http.codec.EventJson;
import io.ottla.http.json.JsonBuffer;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollEvents.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollEvents.PollResult.Skipped;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.fetch.FetchResult;
import io.ottla.service.fetch.reader.ScanSummary;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;

/** Encodes fetch and poll results as JSON documents. */
final class ReadJson {
  private static final int RESPONSE_OVERHEAD_BYTES = 512;
  private static final int EVENT_OVERHEAD_BYTES = 176;

  private ReadJson() {}

  static JsonBuffer encodeFetch(FetchResult result, boolean asText) {
    JsonBuffer out = new JsonBuffer(RESPONSE_OVERHEAD_BYTES + estimateSize(result.records()));
    out.raw("{\"topic\":").string(result.topic().name());
    out.raw(",\"cluster\":").string(result.cluster());
    out.raw(",\"partition\":").number(result.partition());
    out.raw(",\"events\":[");
    writeEvents(out, result.topic(), result.partition(), result.records(), false, asText);
    out.raw("],\"next_offset\":").number(result.nextOffset());
    out.raw(",\"end_offset\":").number(result.offsets().logEndOffset());
    out.raw(",\"last_stable_offset\":").number(result.offsets().lastStableOffset());
    out.raw(",\"topic_id\":").string(result.topic().id().toString());
    writeScan(out, result.scan());
    return out.raw(result.fromLeader() ? "}" : ",\"from_leader\":false}");
  }

  static JsonBuffer encodePoll(PollResult result, boolean asText) {
    JsonBuffer out = newBuffer(result.records());
    out.raw("{\"consumer_id\":").number(result.consumerId());
    out.raw(",\"group\":").string(result.group());
    out.raw(",\"cluster\":").string(result.cluster());
    out.raw(",\"generation\":").number(result.generation());
    out.raw(",\"assignment\":");
    writePartitions(out, result.assignment());
    out.raw(",\"revoking\":");
    writePartitions(out, result.revoking());
    writeEventsAndCursor(out, result.records(), result.cursor(), result.skipped(), asText);
    writeScan(out, result.scan());
    return out.raw('}');
  }

  static JsonBuffer encodeTopic(TopicEvents result, boolean asText) {
    JsonBuffer out = newBuffer(result.records());
    out.raw("{\"topic\":").string(result.topic());
    out.raw(",\"cluster\":").string(result.cluster());
    writeEventsAndCursor(out, result.records(), result.cursor().encode(), result.skipped(), asText);
    writeScan(out, result.scan());
    return out.raw('}');
  }

  private static JsonBuffer newBuffer(List<PartitionRecords> partitions) {
    int size = RESPONSE_OVERHEAD_BYTES;
    for (PartitionRecords records : partitions) {
      size += estimateSize(records.records());
    }
    return new JsonBuffer(size);
  }

  private static void writeEventsAndCursor(
      JsonBuffer out,
      List<PartitionRecords> partitions,
      String cursor,
      List<Skipped> skipped,
      boolean asText) {
    out.raw(",\"events\":[");
    boolean needsComma = false;
    for (PartitionRecords records : partitions) {
      needsComma =
          writeEvents(
              out, records.topic(), records.partition(), records.records(), needsComma, asText);
    }
    out.raw("],\"cursor\":").string(cursor);
    if (!skipped.isEmpty()) {
      writeSkipped(out.raw(','), skipped);
    }
  }

  private static void writeScan(JsonBuffer out, ScanSummary scan) {
    if (scan.errors() > 0) {
      out.raw(",\"filter_errors\":").number(scan.errors());
    }
    if (scan.limitReached()) {
      out.raw(",\"scan_limit_reached\":true");
    }
  }

  private static boolean writeEvents(
      JsonBuffer out,
      Topic topic,
      int partition,
      List<StoredRecord> records,
      boolean leadingComma,
      boolean asText) {
    boolean needsComma = leadingComma;
    var source = new EventJson.Source(topic, partition);
    for (StoredRecord event : records) {
      if (needsComma) {
        out.raw(',');
      }
      EventJson.writeEvent(out, source, event, asText);
      needsComma = true;
    }
    return needsComma;
  }

  private static void writePartitions(JsonBuffer out, List<NamedPartition> partitions) {
    out.raw('[');
    for (int i = 0; i < partitions.size(); i++) {
      out.raw(i > 0 ? ",{" : "{");
      writePartitionFields(out, partitions.get(i));
      out.raw('}');
    }
    out.raw(']');
  }

  /** Writes the {@code "skipped"} field. */
  static void writeSkipped(JsonBuffer out, List<Skipped> skipped) {
    out.raw("\"skipped\":[");
    for (int i = 0; i < skipped.size(); i++) {
      out.raw(i > 0 ? ",{" : "{");
      writePartitionFields(out, skipped.get(i).partition());
      out.raw(",\"from\":").number(skipped.get(i).fromOffset());
      out.raw(",\"to\":").number(skipped.get(i).toOffset()).raw('}');
    }
    out.raw(']');
  }

  private static void writePartitionFields(JsonBuffer out, NamedPartition partition) {
    out.raw("\"topic\":").string(partition.topic());
    out.raw(",\"partition\":").number(partition.partition());
  }

  private static int estimateSize(List<StoredRecord> records) {
    int size = 0;
    for (StoredRecord event : records) {
      ByteBuffer value = event.readableValue();
      int valueBytes = value == null ? 0 : value.remaining();
      int keyBytes = event.key() == null ? 0 : event.key().remaining();
      size += EVENT_OVERHEAD_BYTES + valueBytes + keyBytes;
    }
    return size;
  }
}
